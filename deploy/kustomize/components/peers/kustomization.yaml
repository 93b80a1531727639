# Lets peers outside the cluster dial the node of the overlay `join` or `single`. Once
# `kubectl -n ganglion get service ganglion-peers` shows an address, set GANGLION_EXTERNAL=/ip4/ADDRESS/tcp/7800 in
# the overlay's env file, and apply it again. Without a load balancer, use the pod's machine and the node port.
---
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - service.yaml
patches:
  # The base's value would override the env file.
  - patch: |-
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: ganglion
      spec:
        template:
          spec:
            containers:
              - name: node
                env:
                  - {name: GANGLION_EXTERNAL, $patch: delete}
