# One node that joins a subnet by invitation, with the image of deploy/join. It creates its keys in its volume.
# Write net/join.env next to this file, without quotes; deploy/join/entrypoint.sh lists further variables:
#
#   GANGLION_INVITATION=ganglion:...
#   GANGLION_ROLE=miner
#   GANGLION_ALLOW_CODE=DIGEST
#   GANGLION_COLDKEY=5...
#
# To create an encrypted coldkey in the volume instead, set GANGLION_PASSWORD_FILE=/run/ganglion/password, and run:
#
#   kubectl -n ganglion create secret generic ganglion-password --from-file=password=FILE
#
# The namespace `ganglion` must exist. Peers reach the node through relays, unless you add the component `peers`.
---
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ganglion
resources:
  - ../../base
images:
  # Add newName with your registry.
  - {name: ganglion, newTag: python}
secretGenerator:
  - name: ganglion-join
    envs: [net/join.env]
patches:
  - path: join.yaml
# For outside peers, for a competition's validator, for an NVIDIA card, and for the Prometheus operator:
# components:
#   - ../../components/peers
#   - ../../components/competition
#   - ../../components/gpu
#   - ../../components/monitoring
#   - ../../components/heartbeat
