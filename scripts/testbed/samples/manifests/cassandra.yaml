# Written anew, with the fields of databases/cassandra in kubernetes/examples.
apiVersion: v1
kind: Service
metadata: { name: cassandra }
spec:
  clusterIP: None
  selector: { app: cassandra }
  ports: [{ port: 9042 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: cassandra }
spec:
  serviceName: cassandra
  replicas: 3
  volumeClaimTemplates:
    - metadata: { name: cassandra-data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  selector: { matchLabels: { app: cassandra } }
  template:
    metadata: { labels: { app: cassandra } }
    spec:
      terminationGracePeriodSeconds: 1800
      containers:
        - name: cassandra
          image: gcr.io/google-samples/cassandra:v14
          imagePullPolicy: Always
          ports:
            [
              { containerPort: 7000, name: intra-node },
              { containerPort: 7199, name: jmx },
              { containerPort: 9042, name: cql },
            ]
          resources: { limits: { cpu: 500m, memory: 1Gi }, requests: { cpu: 500m, memory: 1Gi } }
          securityContext: { capabilities: { add: [IPC_LOCK] } }
          lifecycle: { preStop: { exec: { command: [/bin/sh, -c, nodetool drain] } } }
          env:
            - { name: CASSANDRA_SEEDS, value: cassandra-0.cassandra.default.svc.cluster.local }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          readinessProbe:
            {
              exec: { command: [/bin/bash, -c, /ready-probe.sh] },
              initialDelaySeconds: 15,
              timeoutSeconds: 5,
            }
          volumeMounts: [{ name: cassandra-data, mountPath: /var/lib/cassandra }]
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: fast }
provisioner: k8s.io/minikube-hostpath
