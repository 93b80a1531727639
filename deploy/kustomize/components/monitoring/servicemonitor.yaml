---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: ganglion
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: ganglion}
  endpoints:
    - port: metrics
      path: /metrics
      interval: 15s
      relabelings:
        # The alerts and dashboards in deploy/ expect these labels. The operator adds `namespace`, by which they
        # distinguish pods of the same name.
        - {targetLabel: job, replacement: ganglion}
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
