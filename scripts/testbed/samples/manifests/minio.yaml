# Written anew, with the fields of storage/minio in kubernetes/examples.
apiVersion: v1
kind: Service
metadata: { name: minio }
spec:
  clusterIP: None
  selector: { app: minio }
  ports: [{ port: 9000, name: minio }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: minio }
spec:
  serviceName: minio
  replicas: 4
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        {
          accessModes: [ReadWriteOnce],
          storageClassName: standard,
          resources: { requests: { storage: 10Gi } },
        }
  selector: { matchLabels: { app: minio } }
  template:
    metadata: { labels: { app: minio } }
    spec:
      containers:
        - name: minio
          image: minio/minio:latest
          env: [{ name: MINIO_ACCESS_KEY, value: minio }]
          args:
            [
              server,
              "http://minio-0.minio.default.svc.cluster.local/data",
              "http://minio-1.minio.default.svc.cluster.local/data",
            ]
          ports: [{ containerPort: 9000, hostPort: 9000 }]
          volumeMounts: [{ name: data, mountPath: /data }]
