# An alert that always fires, for an outside heartbeat service. Add it beside the component `monitoring`, once your
# Alertmanager has the route `heartbeat` of deploy/alertmanager/alertmanager.yml.
---
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - prometheusrule.yaml
