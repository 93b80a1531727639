---
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../base
labels:
  - pairs: {app.kubernetes.io/component: miner}
    includeSelectors: true
patches:
  - target: {kind: StatefulSet}
    options: {allowNameChange: true}
    patch: |-
      - {op: replace, path: /metadata/name, value: miner}
      - {op: replace, path: /spec/serviceName, value: miner}
      - {op: replace, path: /spec/replicas, value: 3}
      - {op: add, path: /spec/ordinals, value: {start: 1}}
      - {op: replace, path: /spec/template/spec/serviceAccountName, value: miner}
      - op: replace
        path: /spec/template/spec/containers/0/env/2/value
        value: /dns4/$(POD_NAME).miner/tcp/7800
      - op: replace
        path: /spec/template/spec/containers/0/env/3/value
        value: miner,$(POD_NAME).miner,miner.ganglion,miner.ganglion.svc,miner.ganglion.svc.cluster.local
  - target: {kind: Service}
    options: {allowNameChange: true}
    patch: |-
      - {op: replace, path: /metadata/name, value: miner}
  - target: {kind: ServiceAccount|PodDisruptionBudget|NetworkPolicy}
    options: {allowNameChange: true}
    patch: |-
      - {op: replace, path: /metadata/name, value: miner}
  - target: {kind: StatefulSet}
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: GANGLION_WORKER, value: digits-knn}
