# Written anew, with the fields of the database in k8s-specifications of dockersamples/example-voting-app.
apiVersion: apps/v1
kind: Deployment
metadata: { name: db, namespace: vote }
spec:
  replicas: 1
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: postgres
          image: postgres:9.4
          env:
            [
              { name: POSTGRES_USER, value: postgres },
              { name: POSTGRES_HOST_AUTH_METHOD, value: trust },
            ]
          ports: [{ containerPort: 5432, name: postgres }]
          volumeMounts: [{ mountPath: /var/lib/postgresql/data, name: db-data }]
      volumes: [{ name: db-data, emptyDir: {} }]
---
apiVersion: v1
kind: Service
metadata: { name: db, namespace: vote }
spec:
  selector: { app: db }
  ports: [{ name: db-service, port: 5432, targetPort: 5432 }]
