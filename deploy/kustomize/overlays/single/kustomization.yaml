# One node that joins an existing subnet. Put these files next to this one, and keep them out of git:
#
#   net/subnet.toml     the subnet's manifest
#   net/hotkey.json     a key from `ganglion keys new --no-password`
#   net/bootnodes.env   GANGLION_BOOTNODES=/dns4/...
#
# The namespace `ganglion` must exist. Remove the monitoring component if the cluster has no Prometheus operator.
#
# The base advertises a name that resolves only inside the cluster. For peers outside it to dial this node, add
# ../../components/peers; otherwise they reach it through relays.
---
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ganglion
resources:
  - ../../base
configMapGenerator:
  - name: ganglion-manifest
    files: [net/subnet.toml]
  - name: ganglion-bootnodes
    envs: [net/bootnodes.env]
secretGenerator:
  - name: ganglion-keys
    files: [ganglion-0.json=net/hotkey.json]
components:
  - ../../components/monitoring
