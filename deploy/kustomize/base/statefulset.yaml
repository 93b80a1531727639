# One or more nodes of the same role. An overlay supplies the image, manifest, keys and bootnodes.
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ganglion
spec:
  replicas: 1
  serviceName: ganglion
  # Nodes need each other to become ready, so they must start in parallel.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  # Keep the data, including slashing-protection data, when the set is deleted or scaled down.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {app.kubernetes.io/name: ganglion}
  template:
    metadata:
      labels: {app.kubernetes.io/name: ganglion}
    spec:
      serviceAccountName: ganglion
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: ganglion}
      containers:
        - name: node
          image: ganglion:local
          imagePullPolicy: IfNotPresent
          args: [run, --init]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: GANGLION_API, value: "0.0.0.0:7880"}
            - name: GANGLION_EXTERNAL
              value: /dns4/$(POD_NAME).ganglion/tcp/7800
            # The API rejects other host names. These are the Service's, in the namespace `ganglion`.
            - name: GANGLION_API_HOSTS
              value: ganglion,$(POD_NAME).ganglion,ganglion.ganglion,ganglion.ganglion.svc,ganglion.ganglion.svc.cluster.local
            - {name: GANGLION_METRICS, value: "0.0.0.0:9780"}
          envFrom:
            - configMapRef: {name: ganglion-bootnodes}
          ports:
            - {name: p2p, containerPort: 7800}
            - {name: api, containerPort: 7880}
            - {name: metrics, containerPort: 9780}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {cpu: "2", memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          startupProbe:
            httpGet: {path: /healthz, port: api}
            periodSeconds: 2
            # 30 minutes: a node serves nothing while it migrates a large state database.
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /healthz, port: api}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: api}
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /var/lib/ganglion}
            - {name: tmp, mountPath: /tmp}
            - {name: manifest, mountPath: /etc/ganglion, readOnly: true}
            # Mount only this pod's key.
            - name: keys
              mountPath: /run/secrets/hotkey.json
              subPathExpr: $(POD_NAME).json
              readOnly: true
      volumes:
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        - name: manifest
          configMap: {name: ganglion-manifest}
        - name: keys
          secret: {secretName: ganglion-keys, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        # The certificate log grows unless it is pruned: see "Sizing" in docs/MEASUREMENTS.md.
        resources: {requests: {storage: 10Gi}}
