# Written anew, with the fields of application/wordpress in the examples of kubernetes/website.
apiVersion: v1
kind: Service
metadata: { name: wordpress }
spec:
  type: LoadBalancer
  selector: { app: wordpress, tier: frontend }
  ports: [{ port: 80 }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: wp-pv-claim }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 20Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: wordpress }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: wordpress, tier: frontend } }
  template:
    metadata: { labels: { app: wordpress, tier: frontend } }
    spec:
      containers:
        - name: wordpress
          image: wordpress:6.2.1-apache
          env:
            - { name: WORDPRESS_DB_HOST, value: wordpress-mysql }
            - {
                name: WORDPRESS_DB_PASSWORD,
                valueFrom: { secretKeyRef: { name: mysql-pass, key: password } },
              }
          ports: [{ containerPort: 80, name: wordpress }]
          volumeMounts: [{ name: pages, mountPath: /var/www/html }]
      volumes: [{ name: pages, persistentVolumeClaim: { claimName: wp-pv-claim } }]
