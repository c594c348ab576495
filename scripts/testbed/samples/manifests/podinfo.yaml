# Written anew, with the fields of kustomize/deployment.yaml in stefanprodan/podinfo.
apiVersion: apps/v1
kind: Deployment
metadata: { name: podinfo }
spec:
  minReadySeconds: 3
  revisionHistoryLimit: 5
  progressDeadlineSeconds: 60
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0 } }
  selector: { matchLabels: { app: podinfo } }
  template:
    metadata: { labels: { app: podinfo }, annotations: { prometheus.io/scrape: "true" } }
    spec:
      containers:
        - name: podinfod
          image: ghcr.io/stefanprodan/podinfo:6.1.1
          imagePullPolicy: IfNotPresent
          ports:
            [
              { name: http, containerPort: 9898, protocol: TCP },
              { name: grpc, containerPort: 9999, protocol: TCP },
            ]
          command: [./podinfo, --port=9898, --grpc-port=9999]
          env: [{ name: PODINFO_UI_COLOR, value: "#34577c" }]
          livenessProbe:
            {
              exec: { command: [podcli, check, http, "localhost:9898/healthz"] },
              initialDelaySeconds: 5,
              timeoutSeconds: 5,
            }
          readinessProbe:
            {
              exec: { command: [podcli, check, http, "localhost:9898/readyz"] },
              initialDelaySeconds: 5,
              timeoutSeconds: 5,
            }
          resources:
            { limits: { cpu: 2000m, memory: 512Mi }, requests: { cpu: 100m, memory: 64Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: podinfo }
spec:
  selector: { app: podinfo }
  ports:
    [{ name: http, port: 9898, targetPort: http }, { name: grpc, port: 9999, targetPort: grpc }]
