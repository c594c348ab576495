# Written anew, with the fields of carts-db in microservices-demo/microservices-demo.
apiVersion: apps/v1
kind: Deployment
metadata: { name: carts-db, namespace: sock-shop }
spec:
  replicas: 1
  selector: { matchLabels: { name: carts-db } }
  template:
    metadata: { labels: { name: carts-db } }
    spec:
      containers:
        - name: carts-db
          image: mongo:5
          ports: [{ name: mongo, containerPort: 27017 }]
          securityContext:
            {
              capabilities: { drop: [all], add: [CHOWN, SETGID, SETUID] },
              readOnlyRootFilesystem: true,
            }
          volumeMounts: [{ mountPath: /tmp, name: tmp-volume }]
      volumes: [{ name: tmp-volume, emptyDir: { medium: Memory } }]
      nodeSelector: { beta.kubernetes.io/os: linux }
