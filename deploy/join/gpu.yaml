# Gives the worker all NVIDIA GPUs, through the NVIDIA Container Toolkit. Not tested with a GPU.
# A competition's sandbox does not start with this file, and needs competition-gpu.yaml instead.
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
