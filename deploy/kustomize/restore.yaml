# A node's new volume, and an idle pod in which to restore it: see "Restore in a container" in docs/deploying/containers.md.
#
# * If the node's StatefulSet still exists, first scale it to 0 and delete the lost volume's claim.
# * Name your build of deploy/join as the image. For another pod than ganglion-0, change the claim's name twice.
# * If a Secret supplies the hotkey, there are no keys to copy, and the warning about the hotkey does not apply.
# * For a node with the minimal image, add `--data-dir /var/lib/ganglion/node` to `ganglion restore`.
# * Afterwards delete only the pod. `kubectl delete -f` would delete the volume too.
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-ganglion-0
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}
---
apiVersion: v1
kind: Pod
metadata:
  name: restore
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: restore
      image: ganglion:python
      args: [sleep, infinity]
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/ganglion}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-ganglion-0}
