# A complete testnet: a bootnode, four validators and three miners. Run from the repository root:
#
#   ganglion testnet keys --out deploy/kustomize/overlays/testnet/net --miners 3 --genesis-in 5m
#   kubectl create namespace ganglion
#   kubectl apply -k deploy/kustomize/overlays/testnet
---
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ganglion
resources:
  - namespace.yaml
  - bootnode
  - validator
  - miner
  - bootnode-service.yaml
configMapGenerator:
  - name: ganglion-manifest
    files: [net/subnet.toml]
  - name: ganglion-bootnodes
    envs: [net/bootnodes.env]
secretGenerator:
  - name: ganglion-keys
    files:
      - bootnode-0.json=net/keys/hotkeys/bootnode.json
      - validator-1.json=net/keys/hotkeys/validator-1.json
      - validator-2.json=net/keys/hotkeys/validator-2.json
      - validator-3.json=net/keys/hotkeys/validator-3.json
      - validator-4.json=net/keys/hotkeys/validator-4.json
      - miner-1.json=net/keys/hotkeys/miner-1.json
      - miner-2.json=net/keys/hotkeys/miner-2.json
      - miner-3.json=net/keys/hotkeys/miner-3.json
