---
apiVersion: 1
datasources:
  - name: Prometheus
    # The dashboards select the data source with this uid by default.
    uid: ganglion-prometheus
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    isDefault: true
    editable: false
    jsonData:
      # Must match scrape_interval in deploy/prometheus, because Grafana derives $__rate_interval from it.
      timeInterval: 5s
      httpMethod: POST
