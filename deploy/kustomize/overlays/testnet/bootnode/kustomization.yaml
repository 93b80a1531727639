---
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../base
labels:
  - pairs: {app.kubernetes.io/component: bootnode}
    includeSelectors: true
patches:
  - target: {kind: StatefulSet}
    options: {allowNameChange: true}
    patch: |-
      - {op: replace, path: /metadata/name, value: bootnode}
      - {op: replace, path: /spec/serviceName, value: bootnodes}
      - {op: replace, path: /spec/replicas, value: 1}
      - {op: add, path: /spec/ordinals, value: {start: 0}}
      - {op: replace, path: /spec/template/spec/serviceAccountName, value: bootnode}
      - op: replace
        path: /spec/template/spec/containers/0/env/2/value
        value: /dns4/$(POD_NAME).bootnodes/tcp/7800
      - op: replace
        path: /spec/template/spec/containers/0/env/3/value
        value: bootnodes,$(POD_NAME).bootnodes,bootnodes.ganglion,bootnodes.ganglion.svc,bootnodes.ganglion.svc.cluster.local
  - target: {kind: Service}
    options: {allowNameChange: true}
    patch: |-
      - {op: replace, path: /metadata/name, value: bootnodes}
  - target: {kind: ServiceAccount|PodDisruptionBudget|NetworkPolicy}
    options: {allowNameChange: true}
    patch: |-
      - {op: replace, path: /metadata/name, value: bootnode}
