# The kopf operator of greetings.py, with its definition and its rights.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: greetings.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Greeting, plural: greetings, shortNames: [hi] }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns: [{ name: Written, type: string, jsonPath: .status.written }]
      schema:
        openAPIV3Schema:
          type: object
          properties:
            status: { type: object, x-kubernetes-preserve-unknown-fields: true }
            spec:
              type: object
              required: [text]
              properties:
                text: { type: string, description: What the greeting says. }
                times: { type: integer, default: 2 }
                author:
                  type: string
                  x-kubernetes-validations: [{ rule: self == oldSelf, message: the author stays }]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: greetings }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: greetings }
rules:
  - {
      apiGroups: [apiextensions.k8s.io],
      resources: [customresourcedefinitions],
      verbs: [list, watch],
    }
  - { apiGroups: [admissionregistration.k8s.io], resources: ["*"], verbs: [create, patch] }
  - {
      apiGroups: [example.com],
      resources: [greetings, greetings/status],
      verbs: [list, watch, patch],
    }
  - {
      apiGroups: [""],
      resources: [configmaps, events, namespaces],
      verbs: [get, list, watch, create, patch],
    }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: greetings }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: greetings }
subjects: [{ kind: ServiceAccount, name: greetings, namespace: default }]
---
apiVersion: v1
kind: Service
metadata: { name: greetings }
spec: { selector: { app: greetings }, ports: [{ port: 9443 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: greetings }
spec:
  selector: { matchLabels: { app: greetings } }
  template:
    metadata: { labels: { app: greetings } }
    spec:
      serviceAccountName: greetings
      containers:
        - name: kopf
          image: local/operators:1
          command: [kopf, run, --standalone, --all-namespaces, /code/greetings.py]
          ports: [{ containerPort: 9443 }]
          readinessProbe: { tcpSocket: { port: 9443 }, periodSeconds: 1 }
          volumeMounts: [{ name: code, mountPath: /code }, { name: tls, mountPath: /tls }]
      volumes:
        - { name: code, configMap: { name: greetings-code } }
        - { name: tls, secret: { secretName: greetings-tls } }
