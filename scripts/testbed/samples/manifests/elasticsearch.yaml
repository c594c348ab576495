# Written anew, with the fields of elasticsearch in kubernetes/examples.
apiVersion: v1
kind: ReplicationController
metadata: { name: es }
spec:
  template:
    metadata: { labels: { component: elasticsearch } }
    spec:
      serviceAccount: elasticsearch
      initContainers:
        - {
            name: init-sysctl,
            image: busybox,
            command: [sysctl, -w, vm.max_map_count=262144],
            securityContext: { privileged: true },
          }
      containers:
        - name: es
          image: quay.io/pires/docker-elasticsearch-kubernetes:5.6.2
          securityContext: { capabilities: { add: [IPC_LOCK] } }
          env: [{ name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }]
          ports: [{ containerPort: 9200, name: http }, { containerPort: 9300, name: transport }]
          volumeMounts: [{ mountPath: /data, name: storage }]
      volumes: [{ name: storage, emptyDir: {} }]
