# Peers may connect from anywhere. Most API routes need no token, so only this namespace and the `monitoring`
# namespace may reach the API.
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ganglion
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: ganglion}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{protocol: TCP, port: p2p}]
    - ports: [{protocol: TCP, port: api}]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
  egress:
    # Other operators' nodes may listen on any unprivileged port.
    - ports: [{protocol: TCP, port: 1024, endPort: 65535}]
    - ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
