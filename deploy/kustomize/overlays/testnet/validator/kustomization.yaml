---
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../base
labels:
  - pairs: {app.kubernetes.io/component: validator}
    includeSelectors: true
patches:
  - target: {kind: StatefulSet}
    options: {allowNameChange: true}
    patch: |-
      - {op: replace, path: /metadata/name, value: validator}
      - {op: replace, path: /spec/serviceName, value: validator}
      - {op: replace, path: /spec/replicas, value: 4}
      - {op: add, path: /spec/ordinals, value: {start: 1}}
      - {op: replace, path: /spec/template/spec/serviceAccountName, value: validator}
      - op: replace
        path: /spec/template/spec/containers/0/env/2/value
        value: /dns4/$(POD_NAME).validator/tcp/7800
      - op: replace
        path: /spec/template/spec/containers/0/env/3/value
        value: validator,$(POD_NAME).validator,validator.ganglion,validator.ganglion.svc,validator.ganglion.svc.cluster.local
  - target: {kind: Service}
    options: {allowNameChange: true}
    patch: |-
      - {op: replace, path: /metadata/name, value: validator}
  - target: {kind: ServiceAccount|PodDisruptionBudget|NetworkPolicy}
    options: {allowNameChange: true}
    patch: |-
      - {op: replace, path: /metadata/name, value: validator}
