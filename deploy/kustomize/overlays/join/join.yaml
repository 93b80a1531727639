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
          # Set these for the subnet's worker. For a GPU, add the limit nvidia.com/gpu.
          resources:
            limits: {memory: 4Gi}
          volumeMounts:
            - {mountPath: /etc/ganglion, $patch: delete}
            - {mountPath: /run/secrets/hotkey.json, $patch: delete}
      volumes:
        - {name: manifest, $patch: delete}
        - {name: keys, $patch: delete}
