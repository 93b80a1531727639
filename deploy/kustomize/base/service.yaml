---
apiVersion: v1
kind: Service
metadata:
  name: ganglion
spec:
  # Headless, so that each pod has a DNS name. Unready pods are published because a node needs peers to become ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: ganglion}
  ports:
    - {name: p2p, port: 7800, targetPort: p2p}
    - {name: api, port: 7880, targetPort: api}
    - {name: metrics, port: 9780, targetPort: metrics}
