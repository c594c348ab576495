# Written anew, with the fields of controllers/daemonset.yaml in the examples of kubernetes/website.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: fluentd, namespace: kube-system }
spec:
  selector: { matchLabels: { name: fluentd } }
  template:
    metadata: { labels: { name: fluentd } }
    spec:
      tolerations:
        [{ key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }]
      containers:
        - name: fluentd
          image: quay.io/fluentd_elasticsearch/fluentd:v2.5.2
          resources: { limits: { memory: 200Mi }, requests: { cpu: 100m, memory: 200Mi } }
          volumeMounts: [{ name: varlog, mountPath: /var/log }]
      terminationGracePeriodSeconds: 30
      volumes: [{ name: varlog, hostPath: { path: /var/log } }]
