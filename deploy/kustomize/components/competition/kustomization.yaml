# For validators of a competition, with the image of deploy/competition.Dockerfile.
# Bubblewrap needs namespaces and an unmasked /proc, which the baseline Pod Security level forbids.
# With containerd 1.7, the pod stays in ContainerCreating: its user namespace needs containerd 2.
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
            hostUsers: false
            # The pause container then reaps the sandbox's orphans.
            shareProcessNamespace: true
            containers:
              - name: node
                image: ganglion:competition
                # The node's own needs plus the subnet's memory and scratch space, with room to spare:
                # at this limit, Kubernetes kills the whole container. With a CPU limit below the
                # subnet's `cores`, the node does not score.
                resources:
                  requests: {cpu: "2", memory: 4Gi}
                  limits: {cpu: "2", memory: 4Gi}
                securityContext:
                  procMount: Unmasked
                  seccompProfile: {type: Unconfined}
                  appArmorProfile: {type: Unconfined}
