# Provides the host name that `ganglion testnet keys` puts in the bootnode's address.
---
apiVersion: v1
kind: Service
metadata:
  name: bootnode
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: ganglion, app.kubernetes.io/component: bootnode}
  ports:
    - {name: p2p, port: 7800, targetPort: p2p}
