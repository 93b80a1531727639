# Gives the node one NVIDIA card. Not tested with a GPU.
# With the component `competition`, first prepare the device plugin as docs/deploying/containers.md says.
---
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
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
                resources:
                  limits: {nvidia.com/gpu: 1}
