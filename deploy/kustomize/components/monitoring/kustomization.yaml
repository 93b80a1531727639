# For clusters with the Prometheus operator. Its `serviceMonitorSelector` and `ruleSelector` must match these
# resources: add the labels that they require in your overlay.
---
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - servicemonitor.yaml
  - prometheusrule.yaml
