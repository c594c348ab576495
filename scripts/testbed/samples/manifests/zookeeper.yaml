# Written anew, with the fields of application/zookeeper in the examples of kubernetes/website.
apiVersion: v1
kind: Service
metadata: { name: zk-hs }
spec:
  clusterIP: None
  selector: { app: zk }
  ports: [{ port: 2888, name: server }, { port: 3888, name: leader-election }]
---
apiVersion: v1
kind: Service
metadata: { name: zk-cs }
spec:
  selector: { app: zk }
  ports: [{ port: 2181, name: client }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: zk-pdb }
spec: { selector: { matchLabels: { app: zk } }, maxUnavailable: 1 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: zk }
spec:
  serviceName: zk-hs
  replicas: 3
  updateStrategy: { type: RollingUpdate }
  podManagementPolicy: OrderedReady
  volumeClaimTemplates:
    - metadata: { name: datadir }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
  selector: { matchLabels: { app: zk } }
  template:
    metadata: { labels: { app: zk } }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector: { matchExpressions: [{ key: app, operator: In, values: [zk] }] }
              topologyKey: kubernetes.io/hostname
      securityContext: { runAsUser: 1000, fsGroup: 1000 }
      containers:
        - name: kubernetes-zookeeper
          imagePullPolicy: Always
          image: registry.k8s.io/kubernetes-zookeeper:1.0-3.4.10
          resources: { requests: { memory: 1Gi, cpu: "0.5" } }
          ports:
            [
              { containerPort: 2181, name: client },
              { containerPort: 2888, name: server },
              { containerPort: 3888, name: leader-election },
            ]
          command: [sh, -c, start-zookeeper --servers=3]
          readinessProbe:
            {
              exec: { command: [sh, -c, zookeeper-ready 2181] },
              initialDelaySeconds: 10,
              timeoutSeconds: 5,
            }
          livenessProbe:
            {
              exec: { command: [sh, -c, zookeeper-ready 2181] },
              initialDelaySeconds: 10,
              timeoutSeconds: 5,
            }
          volumeMounts: [{ name: datadir, mountPath: /var/lib/zookeeper }]
