# Gives one NVIDIA card to a competition's validator or host, in place of gpu.yaml. Not tested with a GPU.
# GPU_INDEX in .env selects the card. First prepare the machine as docs/deploying/containers.md says.
#
#   docker compose -f compose.yaml -f competition.yaml -f competition-gpu.yaml up -d
---
services:
  node:
    deploy:
      resources:
        reservations:
          devices:
            # The driver `nvidia` mounts over parts of /proc, and the kernel then refuses the sandbox a new one.
            - {driver: cdi, device_ids: ["nvidia.com/gpu=${GPU_INDEX:-0}"], capabilities: [gpu]}
