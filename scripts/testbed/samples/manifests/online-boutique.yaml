# Written anew, with the fields of release/kubernetes-manifests.yaml in GoogleCloudPlatform/microservices-demo.
apiVersion: apps/v1
kind: Deployment
metadata: { name: frontend }
spec:
  selector: { matchLabels: { app: frontend } }
  template:
    metadata:
      { labels: { app: frontend }, annotations: { sidecar.istio.io/rewriteAppHTTPProbers: "true" } }
    spec:
      serviceAccountName: frontend
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/frontend:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 8080 }]
          readinessProbe:
            initialDelaySeconds: 10
            httpGet:
              {
                path: /_healthz,
                port: 8080,
                httpHeaders: [{ name: Cookie, value: shop_session-id=x-readiness-probe }],
              }
          livenessProbe:
            initialDelaySeconds: 10
            httpGet:
              {
                path: /_healthz,
                port: 8080,
                httpHeaders: [{ name: Cookie, value: shop_session-id=x-liveness-probe }],
              }
          env:
            - { name: PORT, value: "8080" }
            - { name: PRODUCT_CATALOG_SERVICE_ADDR, value: "productcatalogservice:3550" }
            - { name: CURRENCY_SERVICE_ADDR, value: "currencyservice:7000" }
            - { name: CART_SERVICE_ADDR, value: "cartservice:7070" }
            - { name: RECOMMENDATION_SERVICE_ADDR, value: "recommendationservice:8080" }
            - { name: SHIPPING_SERVICE_ADDR, value: "shippingservice:50051" }
            - { name: CHECKOUT_SERVICE_ADDR, value: "checkoutservice:5050" }
            - { name: AD_SERVICE_ADDR, value: "adservice:9555" }
            - { name: SHOPPING_ASSISTANT_SERVICE_ADDR, value: "shoppingassistantservice:80" }
            - { name: ENABLE_PROFILER, value: "0" }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { cpu: 200m, memory: 128Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: frontend }
spec:
  type: ClusterIP
  selector: { app: frontend }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: frontend-external }
spec:
  type: LoadBalancer
  selector: { app: frontend }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: frontend }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: adservice }
spec:
  selector: { matchLabels: { app: adservice } }
  template:
    metadata: { labels: { app: adservice } }
    spec:
      serviceAccountName: adservice
      terminationGracePeriodSeconds: 5
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/adservice:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 9555 }]
          env:
            - { name: PORT, value: "9555" }
          readinessProbe: { initialDelaySeconds: 20, periodSeconds: 15, grpc: { port: 9555 } }
          livenessProbe: { initialDelaySeconds: 20, periodSeconds: 15, grpc: { port: 9555 } }
          resources:
            { requests: { cpu: 200m, memory: 180Mi }, limits: { cpu: 300m, memory: 300Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: adservice }
spec:
  type: ClusterIP
  selector: { app: adservice }
  ports: [{ name: grpc, port: 9555, targetPort: 9555 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: adservice }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: currencyservice }
spec:
  selector: { matchLabels: { app: currencyservice } }
  template:
    metadata: { labels: { app: currencyservice } }
    spec:
      serviceAccountName: currencyservice
      terminationGracePeriodSeconds: 5
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/currencyservice:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ name: grpc, containerPort: 7000 }]
          env:
            - { name: PORT, value: "7000" }
            - { name: DISABLE_PROFILER, value: "1" }
          readinessProbe: { grpc: { port: 7000 } }
          livenessProbe: { grpc: { port: 7000 } }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { cpu: 200m, memory: 128Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: currencyservice }
spec:
  type: ClusterIP
  selector: { app: currencyservice }
  ports: [{ name: grpc, port: 7000, targetPort: 7000 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: currencyservice }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: cartservice }
spec:
  selector: { matchLabels: { app: cartservice } }
  template:
    metadata: { labels: { app: cartservice } }
    spec:
      serviceAccountName: cartservice
      terminationGracePeriodSeconds: 5
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/cartservice:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 7070 }]
          env:
            - { name: REDIS_ADDR, value: "redis-cart:6379" }
          readinessProbe: { initialDelaySeconds: 15, grpc: { port: 7070 } }
          livenessProbe: { initialDelaySeconds: 15, grpc: { port: 7070 } }
          resources: { requests: { cpu: 200m, memory: 64Mi }, limits: { cpu: 300m, memory: 128Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: cartservice }
spec:
  type: ClusterIP
  selector: { app: cartservice }
  ports: [{ name: grpc, port: 7070, targetPort: 7070 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: cartservice }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: redis-cart }
spec:
  selector: { matchLabels: { app: redis-cart } }
  template:
    metadata: { labels: { app: redis-cart } }
    spec:
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: redis
          image: redis:alpine
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 6379 }]
          readinessProbe: { periodSeconds: 5, tcpSocket: { port: 6379 } }
          livenessProbe: { periodSeconds: 5, tcpSocket: { port: 6379 } }
          volumeMounts: [{ mountPath: /data, name: redis-data }]
          resources: { requests: { cpu: 70m, memory: 200Mi }, limits: { cpu: 125m, memory: 256Mi } }
      volumes: [{ name: redis-data, emptyDir: {} }]
---
apiVersion: v1
kind: Service
metadata: { name: redis-cart }
spec:
  type: ClusterIP
  selector: { app: redis-cart }
  ports: [{ name: tcp-redis, port: 6379, targetPort: 6379 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: loadgenerator }
spec:
  replicas: 1
  selector: { matchLabels: { app: loadgenerator } }
  template:
    metadata:
      {
        labels: { app: loadgenerator },
        annotations: { sidecar.istio.io/rewriteAppHTTPProbers: "true" },
      }
    spec:
      serviceAccountName: loadgenerator
      terminationGracePeriodSeconds: 5
      restartPolicy: Always
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      initContainers:
        - name: frontend-check
          image: busybox:latest
          command:
            - /bin/sh
            - -exc
            - |
              for try in $(seq 1 60); do
                code=$(/bin/wget --server-response http://${FRONTEND_ADDR} 2>&1 | awk '/^  HTTP/{print $2}')
                if [ "$code" = 200 ]; then exit 0; fi
                sleep 3
              done
              exit 1
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          env: [{ name: FRONTEND_ADDR, value: "frontend:80" }]
      containers:
        - name: main
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/loadgenerator:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          env:
            - { name: FRONTEND_ADDR, value: "frontend:80" }
            - { name: USERS, value: "10" }
            - { name: RATE, value: "1" }
          resources:
            { requests: { cpu: 300m, memory: 256Mi }, limits: { cpu: 500m, memory: 512Mi } }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: loadgenerator }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: recommendationservice }
spec:
  selector: { matchLabels: { app: recommendationservice } }
  template:
    metadata: { labels: { app: recommendationservice } }
    spec:
      serviceAccountName: recommendationservice
      terminationGracePeriodSeconds: 5
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/recommendationservice:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 8080 }]
          env:
            - { name: PORT, value: "8080" }
            - { name: PRODUCT_CATALOG_SERVICE_ADDR, value: "productcatalogservice:3550" }
            - { name: DISABLE_PROFILER, value: "1" }
          readinessProbe: { periodSeconds: 5, grpc: { port: 8080 } }
          livenessProbe: { periodSeconds: 5, grpc: { port: 8080 } }
          resources:
            { requests: { cpu: 100m, memory: 220Mi }, limits: { cpu: 200m, memory: 450Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: recommendationservice }
spec:
  type: ClusterIP
  selector: { app: recommendationservice }
  ports: [{ name: grpc, port: 8080, targetPort: 8080 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: recommendationservice }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: checkoutservice }
spec:
  selector: { matchLabels: { app: checkoutservice } }
  template:
    metadata: { labels: { app: checkoutservice } }
    spec:
      serviceAccountName: checkoutservice
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/checkoutservice:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 5050 }]
          env:
            - { name: PORT, value: "5050" }
            - { name: PRODUCT_CATALOG_SERVICE_ADDR, value: "productcatalogservice:3550" }
            - { name: SHIPPING_SERVICE_ADDR, value: "shippingservice:50051" }
            - { name: PAYMENT_SERVICE_ADDR, value: "paymentservice:50051" }
            - { name: EMAIL_SERVICE_ADDR, value: "emailservice:5000" }
            - { name: CURRENCY_SERVICE_ADDR, value: "currencyservice:7000" }
            - { name: CART_SERVICE_ADDR, value: "cartservice:7070" }
          readinessProbe: { grpc: { port: 5050 } }
          livenessProbe: { grpc: { port: 5050 } }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { cpu: 200m, memory: 128Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: checkoutservice }
spec:
  type: ClusterIP
  selector: { app: checkoutservice }
  ports: [{ name: grpc, port: 5050, targetPort: 5050 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: checkoutservice }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: emailservice }
spec:
  selector: { matchLabels: { app: emailservice } }
  template:
    metadata: { labels: { app: emailservice } }
    spec:
      serviceAccountName: emailservice
      terminationGracePeriodSeconds: 5
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/emailservice:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 8080 }]
          env:
            - { name: PORT, value: "8080" }
            - { name: DISABLE_PROFILER, value: "1" }
          readinessProbe: { periodSeconds: 5, grpc: { port: 8080 } }
          livenessProbe: { periodSeconds: 5, grpc: { port: 8080 } }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { cpu: 200m, memory: 128Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: emailservice }
spec:
  type: ClusterIP
  selector: { app: emailservice }
  ports: [{ name: grpc, port: 5000, targetPort: 8080 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: emailservice }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: paymentservice }
spec:
  selector: { matchLabels: { app: paymentservice } }
  template:
    metadata: { labels: { app: paymentservice } }
    spec:
      serviceAccountName: paymentservice
      terminationGracePeriodSeconds: 5
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/paymentservice:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 50051 }]
          env:
            - { name: PORT, value: "50051" }
            - { name: DISABLE_PROFILER, value: "1" }
          readinessProbe: { grpc: { port: 50051 } }
          livenessProbe: { grpc: { port: 50051 } }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { cpu: 200m, memory: 128Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: paymentservice }
spec:
  type: ClusterIP
  selector: { app: paymentservice }
  ports: [{ name: grpc, port: 50051, targetPort: 50051 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: paymentservice }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shippingservice }
spec:
  selector: { matchLabels: { app: shippingservice } }
  template:
    metadata: { labels: { app: shippingservice } }
    spec:
      serviceAccountName: shippingservice
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/shippingservice:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 50051 }]
          env:
            - { name: PORT, value: "50051" }
            - { name: DISABLE_PROFILER, value: "1" }
          readinessProbe: { periodSeconds: 5, grpc: { port: 50051 } }
          livenessProbe: { periodSeconds: 5, grpc: { port: 50051 } }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { cpu: 200m, memory: 128Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: shippingservice }
spec:
  type: ClusterIP
  selector: { app: shippingservice }
  ports: [{ name: grpc, port: 50051, targetPort: 50051 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: shippingservice }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: productcatalogservice }
spec:
  selector: { matchLabels: { app: productcatalogservice } }
  template:
    metadata: { labels: { app: productcatalogservice } }
    spec:
      serviceAccountName: productcatalogservice
      terminationGracePeriodSeconds: 5
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: us-central1-docker.pkg.dev/online-boutique-ci/microservices-demo/productcatalogservice:v0.10.6
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { drop: [ALL] },
              privileged: false,
              readOnlyRootFilesystem: true,
            }
          ports: [{ containerPort: 3550 }]
          env:
            - { name: PORT, value: "3550" }
            - { name: DISABLE_PROFILER, value: "1" }
          readinessProbe: { grpc: { port: 3550 } }
          livenessProbe: { grpc: { port: 3550 } }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { cpu: 200m, memory: 128Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: productcatalogservice }
spec:
  type: ClusterIP
  selector: { app: productcatalogservice }
  ports: [{ name: grpc, port: 3550, targetPort: 3550 }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: productcatalogservice }
