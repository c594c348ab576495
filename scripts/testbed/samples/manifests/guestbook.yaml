# Written anew, with the fields of web/guestbook/all-in-one in kubernetes/examples.
apiVersion: v1
kind: Service
metadata: { name: redis-master }
spec:
  selector: { app: redis, role: master, tier: backend }
  ports: [{ port: 6379, targetPort: 6379 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: redis-master }
spec:
  replicas: 1
  selector: { matchLabels: { app: redis, role: master, tier: backend } }
  template:
    metadata: { labels: { app: redis, role: master, tier: backend } }
    spec:
      containers:
        - name: master
          image: registry.k8s.io/redis:e2e
          resources: { requests: { cpu: 100m, memory: 100Mi } }
          ports: [{ containerPort: 6379 }]
---
apiVersion: v1
kind: Service
metadata: { name: redis-replica }
spec:
  selector: { app: redis, role: replica, tier: backend }
  ports: [{ port: 6379 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: redis-replica }
spec:
  replicas: 2
  selector: { matchLabels: { app: redis, role: replica, tier: backend } }
  template:
    metadata: { labels: { app: redis, role: replica, tier: backend } }
    spec:
      containers:
        - name: replica
          image: gcr.io/google_samples/gb-redisslave:v1
          resources: { requests: { cpu: 100m, memory: 100Mi } }
          env: [{ name: GET_HOSTS_FROM, value: dns }]
          ports: [{ containerPort: 6379 }]
---
apiVersion: v1
kind: Service
metadata: { name: frontend }
spec:
  type: NodePort
  selector: { app: guestbook, tier: frontend }
  ports: [{ port: 80 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: frontend }
spec:
  replicas: 3
  selector: { matchLabels: { app: guestbook, tier: frontend } }
  template:
    metadata: { labels: { app: guestbook, tier: frontend } }
    spec:
      containers:
        - name: php-redis
          image: gcr.io/google-samples/gb-frontend:v5
          resources: { requests: { cpu: 100m, memory: 100Mi } }
          env: [{ name: GET_HOSTS_FROM, value: dns }]
          ports: [{ containerPort: 80 }]
