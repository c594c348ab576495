# Written anew, with the fields of AI/model-serving-tensorflow in kubernetes/examples.
apiVersion: v1
kind: PersistentVolume
metadata: { name: model }
spec: { capacity: { storage: 1Gi }, accessModes: [ReadOnlyMany], hostPath: { path: /mnt/models } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: model }
spec: { accessModes: [ReadWriteOnce], volumeName: model, resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: tf-serving }
spec:
  selector: { matchLabels: { app: tf } }
  template:
    metadata: { labels: { app: tf } }
    spec:
      containers:
        - name: tensorflow-serving
          image: tensorflow/serving:2.19.0
          args: [--model_name=my_model, --model_base_path=/models/my_model]
          ports: [{ containerPort: 8500 }, { containerPort: 8501 }]
          volumeMounts: [{ name: model-volume, mountPath: /models/my_model }]
      volumes: [{ name: model-volume, persistentVolumeClaim: { claimName: model } }]
---
apiVersion: v1
kind: Service
metadata: { name: tf-serving }
spec:
  selector: { app: tf }
  ports: [{ name: grpc, port: 8500 }, { name: rest, port: 8501 }]
