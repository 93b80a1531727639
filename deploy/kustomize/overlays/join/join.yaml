# The node fetches its manifest and creates its key, so neither is mounted.
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ganglion
spec:
  template:
    spec:
      containers:
        - name: node
          args: []
          env:
            - {name: GANGLION_EXTERNAL, $patch: delete}
          envFrom:
            - secretRef: {name: ganglion-join}
          # Set these for the subnet's worker. For an AMD GPU, add the limit amd.com/gpu.
          # Keep the memory request equal to the limit: when a machine runs short of memory, Kubernetes first evicts
          # the pods that use more than they request.
          resources:
            requests: {memory: 4Gi}
            limits: {memory: 4Gi}
          volumeMounts:
            - {mountPath: /etc/ganglion, $patch: delete}
            - {mountPath: /run/secrets/hotkey.json, $patch: delete}
            - {mountPath: /dev/shm, name: shm}
            - {mountPath: /run/ganglion, name: password, readOnly: true}
      volumes:
        # PyTorch's processes share tensors here, and the default is 64 MiB. What they use counts as the pod's memory.
        - name: shm
          emptyDir: {medium: Memory, sizeLimit: 2Gi}
        - name: password
          secret: {secretName: ganglion-password, optional: true, defaultMode: 0440}
        - {name: manifest, $patch: delete}
        - {name: keys, $patch: delete}
