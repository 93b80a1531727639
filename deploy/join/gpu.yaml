# Gives the worker all NVIDIA GPUs, through the NVIDIA Container Toolkit. Not tested with a GPU.
#
#   docker compose -f compose.yaml -f gpu.yaml up -d
---
services:
  node:
    shm_size: 2g
    deploy:
      resources:
        reservations:
          devices:
            - {driver: nvidia, count: all, capabilities: [gpu]}
