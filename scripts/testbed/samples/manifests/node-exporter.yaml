# Written anew, with the fields of manifests/nodeExporter-daemonset.yaml in prometheus-operator/kube-prometheus.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: node-exporter, namespace: monitoring }
spec:
  updateStrategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 10% } }
  selector: { matchLabels: { app.kubernetes.io/name: node-exporter } }
  template:
    metadata: { labels: { app.kubernetes.io/name: node-exporter } }
    spec:
      automountServiceAccountToken: true
      containers:
        - name: node-exporter
          image: quay.io/prometheus/node-exporter:v1.6.1
          args:
            [
              "--web.listen-address=127.0.0.1:9100",
              "--collector.filesystem.mount-points-exclude=^/(dev|proc|sys)($|/)",
            ]
          securityContext:
            {
              allowPrivilegeEscalation: false,
              capabilities: { add: [SYS_TIME], drop: [ALL] },
              readOnlyRootFilesystem: true,
            }
          volumeMounts:
            [
              {
                mountPath: /host/root,
                mountPropagation: HostToContainer,
                name: root,
                readOnly: true,
              },
            ]
        - name: kube-rbac-proxy
          image: quay.io/brancz/kube-rbac-proxy:v0.14.2
          args: ["--secure-listen-address=[$(IP)]:9100"]
          env: [{ name: IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }]
          ports: [{ containerPort: 9100, hostPort: 9100, name: https }]
          securityContext: { runAsGroup: 65532, runAsNonRoot: true, runAsUser: 65532 }
      hostNetwork: true
      hostPID: true
      nodeSelector: { kubernetes.io/os: linux }
      priorityClassName: system-cluster-critical
      securityContext: { runAsNonRoot: true, runAsUser: 65534 }
      serviceAccountName: node-exporter
      tolerations: [{ operator: Exists }]
      volumes: [{ name: root, hostPath: { path: / } }]
