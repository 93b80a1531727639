# Gives the worker all AMD GPUs. Not tested with a GPU.
#
#   echo "RENDER_GID=$(stat -c %g /dev/kfd)" >>.env
#   docker compose -f compose.yaml -f gpu-amd.yaml up -d
---
services:
  node:
    shm_size: 2g
    devices: ["/dev/kfd:/dev/kfd", "/dev/dri:/dev/dri"]
    # A number, because Docker would look up the name `render` in the image.
    group_add: ["${RENDER_GID:?set it to the id of the group that owns /dev/kfd}"]
