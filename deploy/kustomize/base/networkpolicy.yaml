# Peers may connect from anywhere. Most API routes need no token, so only this namespace and the `monitoring`
# namespace may reach the API and the metrics.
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
    # Applies once an overlay sets GANGLION_GATEWAY and names that container port `gateway`. Calls need an API key.
    - ports: [{protocol: TCP, port: gateway}]
    - ports: [{protocol: TCP, port: api}, {protocol: TCP, port: metrics}]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
  egress:
    # Peers, chain nodes and model servers may listen on any unprivileged port.
    - ports: [{protocol: TCP, port: 1024, endPort: 65535}]
    # https:// and wss:// URLs of chain endpoints, model servers and audit gateways.
    - ports: [{protocol: TCP, port: 443}]
    # http:// and ws:// URLs. Link-local addresses stay closed, because clouds serve credentials there.
    - ports: [{protocol: TCP, port: 80}]
      to:
        - namespaceSelector: {}
        - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}
    - ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
