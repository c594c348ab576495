# Written anew, with the fields of cockroachdb in kubernetes/examples.
apiVersion: v1
kind: Service
metadata: { name: cockroachdb-public }
spec:
  selector: { app: cockroachdb }
  ports: [{ port: 26257, name: grpc }, { port: 8080, name: http }]
---
apiVersion: v1
kind: Service
metadata: { name: cockroachdb }
spec:
  clusterIP: None
  selector: { app: cockroachdb }
  ports: [{ port: 26257, name: grpc }, { port: 8080, name: http }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: budget }
spec: { selector: { matchLabels: { app: cockroachdb } }, minAvailable: 67% }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: cockroachdb }
spec:
  serviceName: cockroachdb
  replicas: 3
  volumeClaimTemplates:
    - metadata: { name: datadir }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  selector: { matchLabels: { app: cockroachdb } }
  template:
    metadata: { labels: { app: cockroachdb } }
    spec:
      initContainers:
        - name: bootstrap
          image: cockroachdb/cockroach-k8s-init:0.2
          args: [-on-start=/on-start.sh, -service=cockroachdb]
          env: [{ name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }]
          volumeMounts: [{ name: datadir, mountPath: /cockroach/cockroach-data }]
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  { matchExpressions: [{ key: app, operator: In, values: [cockroachdb] }] }
                topologyKey: kubernetes.io/hostname
      containers:
        - name: cockroachdb
          image: cockroachdb/cockroach:v1.1.0
          ports: [{ containerPort: 26257, name: grpc }, { containerPort: 8080, name: http }]
          volumeMounts: [{ name: datadir, mountPath: /cockroach/cockroach-data }]
          command: [/bin/bash, -ecx, 'exec /cockroach/cockroach start --host "$(hostname -f)"']
