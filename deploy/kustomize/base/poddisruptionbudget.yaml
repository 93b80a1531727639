# Evict at most one pod at a time: with two of four validators down, no epoch is certified.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ganglion
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: ganglion}
