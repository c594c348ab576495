# Written anew, with the fields of https-nginx in kubernetes/examples.
apiVersion: v1
kind: Service
metadata: { name: nginxsvc }
spec:
  type: NodePort
  selector: { app: nginx }
  ports: [{ port: 80, name: http }, { port: 443, name: https }]
---
apiVersion: v1
kind: ReplicationController
metadata: { name: my-nginx }
spec:
  replicas: 1
  template:
    metadata: { labels: { app: nginx } }
    spec:
      volumes:
        [
          { name: keys, secret: { secretName: nginxsecret } },
          { name: settings, configMap: { name: nginxconfigmap } },
        ]
      containers:
        - name: nginxhttps
          image: ymqytw/nginxhttps:1.5
          command: [/home/auto-reload-nginx.sh]
          ports: [{ containerPort: 443 }, { containerPort: 80 }]
          livenessProbe:
            { httpGet: { path: /index.html, port: 80 }, initialDelaySeconds: 30, timeoutSeconds: 1 }
          volumeMounts:
            [
              { mountPath: /etc/nginx/ssl, name: keys },
              { mountPath: /etc/nginx/conf.d, name: settings },
            ]
