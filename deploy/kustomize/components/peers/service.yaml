---
apiVersion: v1
kind: Service
metadata:
  name: ganglion-peers
spec:
  type: LoadBalancer
  # The node must see its peers' addresses to limit each.
  externalTrafficPolicy: Local
  # A node needs peers to become ready.
  publishNotReadyAddresses: true
  # An address belongs to one hotkey, so further replicas each need their own Service.
  selector: {statefulset.kubernetes.io/pod-name: ganglion-0}
  ports:
    - {name: p2p, port: 7800, targetPort: p2p}
