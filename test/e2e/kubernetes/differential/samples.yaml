# One object of each kind that clients can create, as people write them. Each is named `sample`, and gets every verb.
- plural: configmaps
  object: { apiVersion: v1, kind: ConfigMap, data: { a: one }, binaryData: { b: AAEC } }
- plural: secrets
  object: { apiVersion: v1, kind: Secret, stringData: { password: open } }
- plural: serviceaccounts
  object: { apiVersion: v1, kind: ServiceAccount, imagePullSecrets: [{ name: registry }] }
- plural: services
  object:
    {
      apiVersion: v1,
      kind: Service,
      spec: { selector: { app: none }, ports: [{ name: http, port: 80 }] },
    }
- plural: endpoints
  object:
    {
      apiVersion: v1,
      kind: Endpoints,
      subsets: [{ addresses: [{ ip: 192.0.2.7 }], ports: [{ port: 5432 }] }],
    }
- plural: endpointslices
  object:
    apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    addressType: IPv4
    endpoints: [{ addresses: [192.0.2.7] }]
    ports: [{ port: 5432 }]
- plural: events
  object:
    {
      apiVersion: v1,
      kind: Event,
      involvedObject: { kind: Pod, name: web, namespace: NAMESPACE },
      reason: Tested,
    }
- plural: events
  object:
    apiVersion: events.k8s.io/v1
    kind: Event
    eventTime: "2026-01-31T12:00:00.000000Z"
    reportingController: example.com/operator
    reportingInstance: operator-0
    action: Reconcile
    reason: Tested
    type: Normal
    note: all is well
    regarding: { kind: Pod, name: web, namespace: NAMESPACE }
- plural: limitranges
  object:
    {
      apiVersion: v1,
      kind: LimitRange,
      spec: { limits: [{ type: Container, max: { memory: 1Gi } }] },
    }
- plural: resourcequotas
  object: { apiVersion: v1, kind: ResourceQuota, spec: { hard: { pods: 10, requests.cpu: 2000m } } }
- plural: persistentvolumeclaims
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
- plural: pods
  object:
    apiVersion: v1
    kind: Pod
    spec: &pod
      containers:
        - name: main
          image: example.com/web:1
          ports: [{ containerPort: 8080 }]
          env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
          readinessProbe: { httpGet: { port: 8080 } }
          resources: { requests: { cpu: 0.1 }, limits: { memory: 64Mi } }
      volumes: [{ name: scratch }]
- plural: podtemplates
  object:
    apiVersion: v1
    kind: PodTemplate
    template: &template { metadata: { labels: { app: web } }, spec: *pod }
- plural: replicationcontrollers
  object: { apiVersion: v1, kind: ReplicationController, spec: { template: *template } }
- plural: deployments
  object:
    apiVersion: apps/v1
    kind: Deployment
    spec: &controller { selector: { matchLabels: { app: web } }, template: *template }
- plural: replicasets
  object: { apiVersion: apps/v1, kind: ReplicaSet, spec: *controller }
- plural: statefulsets
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec:
      selector: { matchLabels: { app: web } }
      template: *template
      serviceName: web
      volumeClaimTemplates:
        - {
            metadata: { name: data },
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } },
          }
- plural: daemonsets
  object: { apiVersion: apps/v1, kind: DaemonSet, spec: *controller }
- plural: controllerrevisions
  object:
    { apiVersion: apps/v1, kind: ControllerRevision, revision: 1, data: { spec: { size: 3 } } }
- plural: jobs
  object:
    apiVersion: batch/v1
    kind: Job
    spec: &job
      template:
        { spec: { restartPolicy: Never, containers: [{ name: main, image: example.com/report }] } }
- plural: cronjobs
  object:
    {
      apiVersion: batch/v1,
      kind: CronJob,
      spec: { schedule: 0 3 1 1 *, jobTemplate: { spec: *job } },
    }
- plural: horizontalpodautoscalers
  object:
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    spec:
      &scaler {
        scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web },
        maxReplicas: 4,
      }
- plural: horizontalpodautoscalers
  object: { apiVersion: autoscaling/v1, kind: HorizontalPodAutoscaler, spec: *scaler }
- plural: poddisruptionbudgets
  object:
    {
      apiVersion: policy/v1,
      kind: PodDisruptionBudget,
      spec: { minAvailable: 1, selector: { matchLabels: { app: web } } },
    }
- plural: leases
  object:
    {
      apiVersion: coordination.k8s.io/v1,
      kind: Lease,
      spec: { holderIdentity: first, leaseDurationSeconds: 15 },
    }
- plural: ingresses
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    spec:
      rules:
        - host: shop.example.com
          http:
            {
              paths:
                [
                  {
                    path: /,
                    pathType: Prefix,
                    backend: { service: { name: web, port: { number: 80 } } },
                  },
                ],
            }
- plural: networkpolicies
  object:
    {
      apiVersion: networking.k8s.io/v1,
      kind: NetworkPolicy,
      spec: { ingress: [{ ports: [{ port: 80 }] }] },
    }
- plural: roles
  object:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: Role
    rules: &rules [{ apiGroups: [""], resources: [pods], verbs: [get] }]
- plural: rolebindings
  object:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    roleRef: { kind: ClusterRole, name: view }
    subjects: &subjects [{ kind: User, name: reader }]
- plural: widgets
  object: { apiVersion: example.com/v1, kind: Widget, spec: { size: 2 } }

- plural: namespaces
  isGlobal: true
  object: { apiVersion: v1, kind: Namespace }
- plural: clusterroles
  isGlobal: true
  object: { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, rules: *rules }
- plural: clusterrolebindings
  isGlobal: true
  object:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    roleRef: { kind: ClusterRole, name: view }
    subjects: *subjects
- plural: persistentvolumes
  isGlobal: true
  object:
    apiVersion: v1
    kind: PersistentVolume
    spec:
      {
        capacity: { storage: 1Gi },
        accessModes: [ReadWriteOnce],
        storageClassName: manual,
        hostPath: { path: /srv/data },
      }
- plural: priorityclasses
  isGlobal: true
  object: { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, value: 1000 }
- plural: storageclasses
  isGlobal: true
  object: { apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: example.com/disks }
- plural: ingressclasses
  isGlobal: true
  object:
    {
      apiVersion: networking.k8s.io/v1,
      kind: IngressClass,
      spec: { controller: example.com/proxy },
    }
- plural: customresourcedefinitions
  isGlobal: true
  name: gadgets.example.com
  object:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    spec:
      group: example.com
      scope: Cluster
      names: { plural: gadgets, kind: Gadget }
      versions:
        - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
- plural: validatingwebhookconfigurations
  isGlobal: true
  object:
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingWebhookConfiguration
    webhooks: &webhooks
      - name: check.example.com
        admissionReviewVersions: [v1]
        sideEffects: None
        clientConfig: { service: { namespace: default, name: hook } }
        rules:
          [
            {
              apiGroups: [unused.example.com],
              apiVersions: [v1],
              operations: [CREATE],
              resources: [things],
            },
          ]
- plural: mutatingwebhookconfigurations
  isGlobal: true
  object:
    {
      apiVersion: admissionregistration.k8s.io/v1,
      kind: MutatingWebhookConfiguration,
      webhooks: *webhooks,
    }
- plural: apiservices
  isGlobal: true
  name: v1.served.example.com
  object:
    apiVersion: apiregistration.k8s.io/v1
    kind: APIService
    spec:
      { group: served.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 100 }
