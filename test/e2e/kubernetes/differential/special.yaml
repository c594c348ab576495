# Requests for the corners of the API, in order. Each has a name, a method with a path, and perhaps a body.
#
# `~` in a path is the namespace `corners`. VERSION and UID are those of the last object that the server returned.
# `as` is a kind of patch, or a media type. `until` repeats a request until it has that status. `shows` compares only
# these fields. `repeat(TEXT, N)` is a long string.
- [create the namespace, POST /api/v1/namespaces, { metadata: { name: corners } }]
- [its default account, GET /api/v1/~/serviceaccounts/default, null, { until: 200 }]
- [
    define a kind,
    POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions,
    {
      metadata: { name: widgets.example.com },
      spec:
        {
          group: example.com,
          scope: Namespaced,
          names: { plural: widgets, kind: Widget, shortNames: [wd], categories: [toys] },
          versions:
            [
              {
                name: v1,
                served: true,
                storage: true,
                subresources:
                  {
                    status: {},
                    scale: { specReplicasPath: .spec.size, statusReplicasPath: .status.size },
                  },
                additionalPrinterColumns: [{ name: Size, type: integer, jsonPath: .spec.size }],
                selectableFields: [{ jsonPath: .spec.colour }],
                schema:
                  {
                    openAPIV3Schema:
                      {
                        type: object,
                        properties:
                          {
                            spec:
                              {
                                type: object,
                                required: [size],
                                x-kubernetes-validations:
                                  [
                                    {
                                      rule: "!has(self.most) || self.size <= self.most",
                                      message: too many,
                                    },
                                  ],
                                properties:
                                  {
                                    size: { type: integer, minimum: 0 },
                                    most: { type: integer },
                                    colour: { type: string, enum: [red, blue], default: red },
                                    serial:
                                      {
                                        type: string,
                                        pattern: "^[a-z]+$",
                                        x-kubernetes-validations: [{ rule: self == oldSelf }],
                                      },
                                    free:
                                      { type: object, x-kubernetes-preserve-unknown-fields: true },
                                    port: { x-kubernetes-int-or-string: true },
                                    parts:
                                      {
                                        type: array,
                                        x-kubernetes-list-type: map,
                                        x-kubernetes-list-map-keys: [name],
                                        items:
                                          {
                                            type: object,
                                            required: [name],
                                            properties:
                                              { name: { type: string }, count: { type: integer } },
                                          },
                                      },
                                  },
                              },
                            status: { type: object, properties: { size: { type: integer } } },
                          },
                      },
                  },
              },
            ],
        },
    },
  ]
- [the new kind is served, GET /apis/example.com/v1/~/widgets, null, { until: 200 }]
- [discovery of the new kind, GET /apis/example.com/v1, null, { until: 200 }]
- [discovery of its group, GET /apis/example.com]
- [
    status of a definition,
    GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com,
    null,
    { shows: [status.acceptedNames, status.storedVersions] },
  ]
- [
    a definition with a wrong name,
    POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions,
    {
      metadata: { name: wrong },
      spec:
        {
          group: example.com,
          scope: Cluster,
          names: { plural: toys, kind: Toy },
          versions:
            [
              {
                name: v1,
                served: true,
                storage: true,
                schema: { openAPIV3Schema: { type: object } },
              },
            ],
        },
    },
  ]

- [
    defaults and pruning,
    POST /apis/example.com/v1/~/widgets,
    {
      apiVersion: example.com/v1,
      kind: Widget,
      metadata: { name: w },
      spec: { size: 1, serial: abc, odd: 1, free: { a: { b: 1 } }, port: http },
      status: { size: 9 },
    },
  ]
- [
    a missing field,
    POST /apis/example.com/v1/~/widgets,
    { apiVersion: example.com/v1, kind: Widget, metadata: { name: x }, spec: {} },
  ]
- [
    a value outside an enum,
    PATCH /apis/example.com/v1/~/widgets/w,
    { spec: { colour: green } },
    { as: merge },
  ]
- [
    a custom field of a wrong type,
    PATCH /apis/example.com/v1/~/widgets/w,
    { spec: { size: many } },
    { as: merge, shows: [reason] },
  ]
- [a CEL rule, PATCH /apis/example.com/v1/~/widgets/w, { spec: { most: 0 } }, { as: merge }]
- [
    a CEL transition rule,
    PATCH /apis/example.com/v1/~/widgets/w,
    { spec: { serial: other } },
    { as: merge },
  ]
- [
    a duplicate in a map list,
    PATCH /apis/example.com/v1/~/widgets/w,
    { spec: { parts: [{ name: a }, { name: a }] } },
    { as: merge },
  ]
- [
    a strategic patch of a custom object,
    PATCH /apis/example.com/v1/~/widgets/w,
    { spec: { size: 2 } },
    { as: strategic },
  ]
- [
    strict custom fields,
    PATCH /apis/example.com/v1/~/widgets/w?fieldValidation=Strict,
    { spec: { odd: 2 } },
    { as: merge },
  ]
- [
    write a custom status,
    PATCH /apis/example.com/v1/~/widgets/w/status,
    { spec: { size: 7 }, status: { size: 1 } },
    { as: merge, shows: [spec, status, metadata.generation] },
  ]
- [
    read a custom scale,
    GET /apis/example.com/v1/~/widgets/w/scale,
    null,
    { shows: [kind, spec, status] },
  ]
- [
    write a custom scale,
    PATCH /apis/example.com/v1/~/widgets/w/scale,
    { spec: { replicas: 3 } },
    { as: merge },
  ]
- [
    apply one item of a map list,
    PATCH /apis/example.com/v1/~/widgets/w?fieldManager=one,
    {
      apiVersion: example.com/v1,
      kind: Widget,
      metadata: { name: w },
      spec: { parts: [{ name: a, count: 1 }] },
    },
    { as: apply },
  ]
- [
    apply another item,
    PATCH /apis/example.com/v1/~/widgets/w?fieldManager=two,
    {
      apiVersion: example.com/v1,
      kind: Widget,
      metadata: { name: w },
      spec: { parts: [{ name: b }] },
    },
    { as: apply },
  ]
- [
    replace a custom object without a version,
    PUT /apis/example.com/v1/~/widgets/w,
    {
      apiVersion: example.com/v1,
      kind: Widget,
      metadata: { name: w },
      spec: { size: 1, serial: abc },
    },
  ]
- [a selectable field, GET /apis/example.com/v1/~/widgets?fieldSelector=spec.colour%3Dblue]
- [
    printer columns,
    GET /apis/example.com/v1/~/widgets,
    null,
    { accept: Table, shows: [rows.0.cells] },
  ]
- [
    watch definitions,
    GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions?watch=1&resourceVersion=0&timeoutSeconds=30,
    null,
    { shows: [event.type] },
  ]

- [
    create a map,
    POST /api/v1/~/configmaps,
    { metadata: { name: a, labels: { tier: db } }, data: { k: v } },
  ]
- [
    replace with its version,
    PUT /api/v1/~/configmaps/a,
    { metadata: { name: a, resourceVersion: VERSION, labels: { tier: db } }, data: { k: w } },
  ]
- [
    replace with an old version,
    PUT /api/v1/~/configmaps/a,
    { metadata: { name: a, resourceVersion: "1" } },
  ]
- [
    replace with another uid,
    PUT /api/v1/~/configmaps/a,
    { metadata: { name: a, uid: 11111111-1111-1111-1111-111111111111 } },
  ]
- [replace under another name, PUT /api/v1/~/configmaps/a, { metadata: { name: b } }]
- [replace what is missing, PUT /api/v1/~/configmaps/missing, { metadata: { name: missing } }]
- [
    create in another namespace,
    POST /api/v1/~/configmaps,
    { metadata: { name: b, namespace: default } },
  ]
- [
    create in a missing namespace,
    POST /api/v1/namespaces/missing/configmaps,
    { metadata: { name: b } },
  ]
- [create without a name, POST /api/v1/~/configmaps, { metadata: {} }]
- [a name in capitals, POST /api/v1/~/configmaps, { metadata: { name: Big } }]
- [a name of 140 characters, POST /api/v1/~/configmaps, { metadata: { name: "repeat(n, 140)" } }]
- [a name of 254 characters, POST /api/v1/~/configmaps, { metadata: { name: "repeat(n, 254)" } }]
- [
    a generated name,
    POST /api/v1/~/secrets,
    { metadata: { generateName: run- } },
    { shows: [metadata.generateName, type] },
  ]
- [
    a wrong label,
    POST /api/v1/~/configmaps,
    { metadata: { name: b, labels: { tier: not a label } } },
  ]
- [a wrong key, POST /api/v1/~/configmaps, { metadata: { name: b }, data: { a/b: c } }]
- [
    a key in both maps,
    POST /api/v1/~/configmaps,
    { metadata: { name: both }, data: { a: c }, binaryData: { a: AAEC } },
  ]
- [a number for a string, POST /api/v1/~/configmaps, { metadata: { name: b }, data: { a: 1 } }]
- [
    another kind in the body,
    POST /api/v1/~/configmaps,
    { apiVersion: v1, kind: Secret, metadata: { name: b } },
  ]
- [
    an unknown field,
    POST /api/v1/~/configmaps?fieldValidation=Strict,
    { metadata: { name: b }, date: {} },
  ]
- [a body that is no JSON, POST /api/v1/~/configmaps, '{"metadata":']
- [a body in YAML, POST /api/v1/~/configmaps, "metadata: {name: yaml}", { as: application/yaml }]
- [an unknown media type, POST /api/v1/~/configmaps, name, { as: text/plain }]
- [a dry run, POST /api/v1/~/configmaps?dryRun=All, { metadata: { name: dry } }]
- [a dry run stores nothing, GET /api/v1/~/configmaps/dry]
- [
    a ConfigMap of 1 MiB,
    POST /api/v1/~/configmaps,
    { metadata: { name: large }, data: { a: "repeat(x, 1048576)" } },
  ]
- [
    a Secret of 1 MiB,
    POST /api/v1/~/secrets,
    { metadata: { name: large }, stringData: { a: "repeat(x, 1048576)" } },
  ]
- [
    a Secret above 1 MiB,
    POST /api/v1/~/secrets,
    { metadata: { name: larger }, stringData: { a: "repeat(x, 1048577)" } },
  ]
- [
    a TLS Secret without a key,
    POST /api/v1/~/secrets,
    { metadata: { name: tls }, type: kubernetes.io/tls, stringData: { tls.crt: a } },
  ]
- [
    an immutable map,
    POST /api/v1/~/configmaps,
    { metadata: { name: fixed }, immutable: true, data: { k: v } },
  ]
- [change an immutable map, PATCH /api/v1/~/configmaps/fixed, { data: { k: w } }, { as: merge }]
- [
    a JSON patch,
    PATCH /api/v1/~/configmaps/a,
    [{ op: add, path: /data/x~1y, value: z }, { op: remove, path: /data/x~1y }],
    { as: json },
  ]
- [
    a JSON patch whose test fails,
    PATCH /api/v1/~/configmaps/a,
    [{ op: test, path: /data/k, value: other }],
    { as: json },
  ]
- [
    a merge patch with null,
    PATCH /api/v1/~/configmaps/a,
    { data: { k: null, l: m } },
    { as: merge },
  ]
- [patch what is missing, PATCH /api/v1/~/configmaps/missing, {}, { as: merge }]
- [
    apply without a manager,
    PATCH /api/v1/~/configmaps/a,
    { apiVersion: v1, kind: ConfigMap, metadata: { name: a } },
    { as: apply },
  ]
- [
    apply to a field of another,
    PATCH /api/v1/~/configmaps/a?fieldManager=one,
    { apiVersion: v1, kind: ConfigMap, metadata: { name: a }, data: { l: n } },
    { as: apply },
  ]
- [
    apply by force,
    PATCH /api/v1/~/configmaps/a?fieldManager=one&force=true,
    { apiVersion: v1, kind: ConfigMap, metadata: { name: a }, data: { l: n } },
    { as: apply },
  ]
- [
    apply drops what it had set,
    PATCH /api/v1/~/configmaps/a?fieldManager=one,
    { apiVersion: v1, kind: ConfigMap, metadata: { name: a } },
    { as: apply },
  ]
- [a set in a label selector, "GET /api/v1/~/configmaps?labelSelector=tier+in+(db,web)"]
- [a wrong label selector, GET /api/v1/~/configmaps?labelSelector=a+b]
- [an unknown field selector, GET /api/v1/~/configmaps?fieldSelector=data.k%3Dv]
- [a page, GET /api/v1/~/configmaps?limit=1, null, { shows: [items.length, items.0.metadata.name] }]
- [a wrong continue token, GET /api/v1/~/configmaps?limit=1&continue=x]
- [
    a list of metadata,
    GET /api/v1/~/configmaps?labelSelector=tier,
    null,
    { accept: PartialObjectMetadataList },
  ]
- [
    a table,
    GET /api/v1/~/configmaps/a,
    null,
    { accept: Table, shows: [rows.0.cells.0, rows.0.cells.1, columnDefinitions.1.name] },
  ]
- [a list of all namespaces, GET /api/v1/configmaps?labelSelector=tier]
- [a list in a missing namespace, GET /api/v1/namespaces/missing/configmaps]
- [a list to watch from, GET /api/v1/~/configmaps?labelSelector=tier]
- [
    a change after the list,
    PATCH /api/v1/~/configmaps/a,
    { data: { k: next } },
    { as: merge, isAside: true },
  ]
- [
    a watch from a list,
    GET /api/v1/~/configmaps?labelSelector=tier&watch=1&timeoutSeconds=30&resourceVersion=VERSION,
  ]
- [a write to watch from, PATCH /api/v1/~/configmaps/a, { data: { k: last } }, { as: merge }]
- [
    a change after the write,
    POST /api/v1/~/configmaps,
    { metadata: { name: b, labels: { tier: web } } },
    { isAside: true },
  ]
- [
    a watch from a write,
    GET /api/v1/~/configmaps?labelSelector=tier&watch=1&timeoutSeconds=30&resourceVersion=VERSION,
  ]
- [
    delete with a wrong precondition,
    DELETE /api/v1/~/configmaps/a,
    { preconditions: { uid: 11111111-1111-1111-1111-111111111111 } },
  ]
- [
    add a finalizer,
    PATCH /api/v1/~/configmaps/a,
    { metadata: { finalizers: [example.com/keep] } },
    { as: merge },
  ]
- [delete with a finalizer, DELETE /api/v1/~/configmaps/a]
- [
    add a finalizer after the deletion,
    PATCH /api/v1/~/configmaps/a,
    { metadata: { finalizers: [example.com/keep, example.com/late] } },
    { as: merge },
  ]
- [
    remove the finalizer,
    PATCH /api/v1/~/configmaps/a,
    { metadata: { finalizers: null } },
    { as: merge, shows: [kind] },
  ]
- [it goes with its finalizer, GET /api/v1/~/configmaps/a]
- [an unknown kind, GET /api/v1/~/unicorns]
- [an unknown subresource, GET /api/v1/~/configmaps/fixed/scale]
- [a verb that a path lacks, PUT /api/v1/~/configmaps, {}]

- [an owner, POST /api/v1/~/configmaps, { metadata: { name: owner } }]
- [
    an owned object,
    POST /api/v1/~/secrets,
    {
      metadata:
        {
          name: owned,
          ownerReferences: [{ apiVersion: v1, kind: ConfigMap, name: owner, uid: UID }],
        },
    },
  ]
- [delete the owner, DELETE /api/v1/~/configmaps/owner]
- [the owned object goes too, GET /api/v1/~/secrets/owned, null, { until: 404 }]
- [a second owner, POST /api/v1/~/configmaps, { metadata: { name: parent } }]
- [
    its child,
    POST /api/v1/~/secrets,
    {
      metadata:
        {
          name: child,
          ownerReferences: [{ apiVersion: v1, kind: ConfigMap, name: parent, uid: UID }],
        },
    },
  ]
- [
    an owner without a uid,
    POST /api/v1/~/secrets,
    { metadata: { name: x, ownerReferences: [{ apiVersion: v1, kind: ConfigMap, name: parent }] } },
  ]
- [delete with orphans, DELETE /api/v1/~/configmaps/parent, { propagationPolicy: Orphan }]
- [the orphaning ends, GET /api/v1/~/configmaps/parent, null, { until: 404 }]
- [the orphan stays, GET /api/v1/~/secrets/child]

- [
    a Deployment,
    POST /apis/apps/v1/~/deployments,
    {
      metadata: { name: web },
      spec:
        &web {
          replicas: 0,
          selector: { matchLabels: { app: web } },
          template:
            {
              metadata: { labels: { app: web } },
              spec: { containers: [{ name: main, image: web, env: [{ name: A, value: "1" }] }] },
            },
        },
    },
  ]
- [
    a strategic patch of a list,
    PATCH /apis/apps/v1/~/deployments/web,
    {
      spec:
        { template: { spec: { containers: [{ name: main, env: [{ name: B, value: "2" }] }] } } },
    },
    { as: strategic },
  ]
- [
    a strategic deletion,
    PATCH /apis/apps/v1/~/deployments/web,
    {
      spec:
        {
          template: { spec: { containers: [{ name: main, env: [{ name: A, $patch: delete }] }] } },
        },
    },
    { as: strategic },
  ]
- [
    change a selector,
    PATCH /apis/apps/v1/~/deployments/web,
    { spec: { selector: { matchLabels: { b: c } }, template: { metadata: { labels: { b: c } } } } },
    { as: merge },
  ]
- [read the scale, GET /apis/apps/v1/~/deployments/web/scale, null, { shows: [kind, spec, status] }]
- [
    write the scale,
    PUT /apis/apps/v1/~/deployments/web/scale,
    { metadata: { name: web }, spec: { replicas: 2 } },
    { shows: [kind, spec] },
  ]
- [
    a negative scale,
    PATCH /apis/apps/v1/~/deployments/web/scale,
    { spec: { replicas: -1 } },
    { as: merge },
  ]
- [
    a request above its limit,
    PATCH /apis/apps/v1/~/deployments/web,
    {
      spec:
        {
          template:
            {
              spec:
                {
                  containers:
                    [{ name: main, resources: { requests: { cpu: 2 }, limits: { cpu: 1 } } }],
                },
            },
        },
    },
    { as: strategic },
  ]
- [
    a mount without a volume,
    PATCH /apis/apps/v1/~/deployments/web,
    {
      spec:
        {
          template:
            {
              spec: { containers: [{ name: main, volumeMounts: [{ name: none, mountPath: /d }] }] },
            },
        },
    },
    { as: strategic },
  ]
- [
    a privileged container,
    PATCH /apis/apps/v1/~/deployments/web?dryRun=All,
    {
      spec:
        {
          template:
            { spec: { containers: [{ name: main, securityContext: { privileged: true } }] } },
        },
    },
    { as: strategic, shows: [kind] },
  ]
- [
    a partition,
    POST /apis/apps/v1/~/statefulsets,
    {
      metadata: { name: db },
      spec:
        {
          replicas: 0,
          updateStrategy: { rollingUpdate: { partition: 1 } },
          selector: { matchLabels: { app: db } },
          template:
            {
              metadata: { labels: { app: db } },
              spec: { containers: [{ name: main, image: db }] },
            },
        },
    },
  ]
- [
    updates on deletion,
    PATCH /apis/apps/v1/~/statefulsets/db,
    { spec: { updateStrategy: { type: OnDelete, rollingUpdate: null } } },
    { as: merge },
  ]
- [
    a wrong schedule,
    POST /apis/batch/v1/~/cronjobs,
    {
      metadata: { name: x },
      spec:
        {
          schedule: often,
          jobTemplate:
            {
              spec:
                {
                  template:
                    { spec: { restartPolicy: Never, containers: [{ name: main, image: x }] } },
                },
            },
        },
    },
  ]
- [
    a pod without containers,
    POST /api/v1/~/pods,
    { metadata: { name: x }, spec: { containers: [] } },
  ]
- [
    a bare pod,
    POST /api/v1/~/pods,
    { metadata: { name: bare }, spec: { containers: [{ name: main, image: x }] } },
    { shows: [status.phase, status.qosClass] },
  ]
- [
    change the spec of a pod,
    PATCH /api/v1/~/pods/bare,
    { spec: { hostname: other } },
    { as: merge },
  ]
- [
    a condition of a pod,
    PATCH /api/v1/~/pods/bare/status,
    { status: { conditions: [{ type: example.com/warm, status: "True" }] } },
    { as: strategic, shows: [kind] },
  ]
- [
    evict a pod,
    POST /api/v1/~/pods/bare/eviction,
    { apiVersion: policy/v1, kind: Eviction, metadata: { name: bare } },
  ]
- [
    a restricted namespace,
    POST /api/v1/namespaces,
    { metadata: { name: strict, labels: { pod-security.kubernetes.io/enforce: restricted } } },
  ]
- [
    the account of the restricted namespace,
    GET /api/v1/namespaces/strict/serviceaccounts/default,
    null,
    { until: 200 },
  ]
- [
    a pod against Pod Security,
    POST /api/v1/namespaces/strict/pods,
    { metadata: { name: x }, spec: { containers: [{ name: main, image: x }] } },
  ]
- [
    an unknown Pod Security level,
    POST /api/v1/namespaces,
    { metadata: { name: x, labels: { pod-security.kubernetes.io/enforce: tight } } },
  ]
- [delete the default namespace, DELETE /api/v1/namespaces/default]

- [
    a load balancer,
    POST /api/v1/~/services,
    {
      metadata: { name: front },
      spec: { type: LoadBalancer, ports: [{ port: 80, nodePort: 30080 }] },
    },
  ]
- [
    a node port twice,
    POST /api/v1/~/services,
    { metadata: { name: x }, spec: { type: NodePort, ports: [{ port: 80, nodePort: 30080 }] } },
  ]
- [
    the status of a Service,
    PATCH /api/v1/~/services/front/status,
    { status: { loadBalancer: { ingress: [{ hostname: example.com }] } } },
    { as: merge, shows: [status] },
  ]
- [
    a headless Service,
    POST /api/v1/~/services,
    { metadata: { name: db }, spec: { clusterIP: None, selector: { app: db } } },
  ]
- [
    an external name,
    POST /api/v1/~/services,
    { metadata: { name: far }, spec: { type: ExternalName, externalName: example.com } },
  ]
- [
    an unknown type of Service,
    POST /api/v1/~/services,
    { metadata: { name: x }, spec: { type: Magic, ports: [{ port: 80 }] } },
  ]
- [
    an endpoint on loopback,
    POST /api/v1/~/endpoints,
    { metadata: { name: x }, subsets: [{ addresses: [{ ip: 127.0.0.1 }], ports: [{ port: 1 }] }] },
  ]
- [
    the Service of the API,
    GET /api/v1/namespaces/default/services/kubernetes,
    null,
    { shows: [spec.type, spec.ports.0.port, metadata.labels] },
  ]
- [
    an Ingress,
    POST /apis/networking.k8s.io/v1/~/ingresses,
    {
      metadata: { name: shop },
      spec: { defaultBackend: { service: { name: front, port: { number: 80 } } } },
    },
  ]
- [
    the status of an Ingress,
    PATCH /apis/networking.k8s.io/v1/~/ingresses/shop/status,
    { status: { loadBalancer: { ingress: [{ ip: 192.0.2.1 }] } } },
    { as: merge, shows: [status] },
  ]
- [
    a new event,
    POST /apis/events.k8s.io/v1/~/events,
    {
      metadata: { name: e },
      eventTime: "2026-01-31T12:00:00.000000Z",
      type: Normal,
      note: hello,
      reportingController: example.com/a,
      reportingInstance: a,
      action: Test,
      reason: Tested,
      regarding: { kind: Widget, name: w, namespace: corners },
    },
  ]
- [
    it is a core event too,
    GET /api/v1/~/events?fieldSelector=involvedObject.kind%3DWidget,
    null,
    { shows: [items.0.message, items.0.involvedObject] },
  ]
- [select new events, GET /apis/events.k8s.io/v1/~/events?fieldSelector=regarding.name%3Dw]

- [create a node, POST /api/v1/nodes, { metadata: { name: n1 } }]
- [read a node, GET /api/v1/nodes/n1, null, { shows: [kind, metadata.name] }]
- [
    label a node,
    PATCH /api/v1/nodes/n1,
    { metadata: { labels: { disk: ssd } } },
    { as: strategic, shows: [metadata.labels.disk] },
  ]
- [list nodes, GET /api/v1/nodes?labelSelector=disk, null, { shows: [kind, items.length] }]
- [
    watch nodes,
    GET /api/v1/nodes?watch=1&resourceVersion=0&timeoutSeconds=30,
    null,
    { shows: [event.type, event.object.metadata.name] },
  ]
- [
    cordon a node,
    PATCH /api/v1/nodes/n1,
    { spec: { unschedulable: true } },
    { as: merge, shows: [spec.unschedulable] },
  ]
- [
    uncordon a node,
    PATCH /api/v1/nodes/n1,
    { spec: { unschedulable: null } },
    { as: merge, shows: [spec.unschedulable] },
  ]
- [delete a node, DELETE /api/v1/nodes/n1?dryRun=All]

- [an account, POST /api/v1/~/serviceaccounts, { metadata: { name: robot } }]
- [
    bind it,
    POST /apis/rbac.authorization.k8s.io/v1/~/rolebindings,
    {
      metadata: { name: robot },
      roleRef: { kind: ClusterRole, name: view },
      subjects: [{ kind: ServiceAccount, name: robot }],
    },
  ]
- [
    change a bound role,
    PATCH /apis/rbac.authorization.k8s.io/v1/~/rolebindings/robot,
    { roleRef: { name: edit } },
    { as: merge },
  ]
- [
    a role for a URL,
    POST /apis/rbac.authorization.k8s.io/v1/clusterroles,
    { metadata: { name: scraper }, rules: [{ nonResourceURLs: [/stats/*], verbs: [get] }] },
  ]
- [
    bind that role,
    POST /apis/rbac.authorization.k8s.io/v1/clusterrolebindings,
    {
      metadata: { name: scraper },
      roleRef: { kind: ClusterRole, name: scraper },
      subjects: [{ kind: Group, name: scrapers }],
    },
  ]
- [
    a token,
    POST /api/v1/~/serviceaccounts/robot/token,
    { spec: {} },
    { shows: [kind, spec.expirationSeconds] },
  ]
- [
    review the token,
    POST /apis/authentication.k8s.io/v1/tokenreviews,
    { spec: { token: TOKEN } },
    { shows: [status.authenticated, status.user.username, status.user.groups] },
  ]
- [
    a token with an audience,
    POST /api/v1/~/serviceaccounts/robot/token,
    { spec: { audiences: [vault] } },
    { shows: [spec.audiences] },
  ]
- [
    review it for its audience,
    POST /apis/authentication.k8s.io/v1/tokenreviews,
    { spec: { token: TOKEN, audiences: [vault, other] } },
    { shows: [status.authenticated, status.audiences] },
  ]
- [
    review it for the API,
    POST /apis/authentication.k8s.io/v1/tokenreviews,
    { spec: { token: TOKEN } },
    { shows: [status.authenticated] },
  ]
- [use it at the API, GET /api/v1/~/pods, null, { token: TOKEN }]
- [
    review a wrong token,
    POST /apis/authentication.k8s.io/v1/tokenreviews,
    { spec: { token: wrong } },
    { shows: [status.authenticated, status.user] },
  ]
- [
    a token for a minute,
    POST /api/v1/~/serviceaccounts/robot/token,
    { spec: { expirationSeconds: 60 } },
  ]
- [
    review what is allowed,
    POST /apis/authorization.k8s.io/v1/subjectaccessreviews,
    {
      spec:
        {
          user: "system:serviceaccount:corners:robot",
          resourceAttributes: { namespace: corners, verb: list, resource: pods },
        },
    },
    { shows: [status.allowed] },
  ]
- [
    review what is not allowed,
    POST /apis/authorization.k8s.io/v1/subjectaccessreviews,
    {
      spec:
        {
          user: "system:serviceaccount:corners:robot",
          resourceAttributes: { namespace: corners, verb: get, resource: secrets },
        },
    },
    { shows: [status.allowed] },
  ]
- [
    review a URL,
    POST /apis/authorization.k8s.io/v1/subjectaccessreviews,
    {
      spec: { user: a, groups: [scrapers], nonResourceAttributes: { path: /stats/all, verb: get } },
    },
    { shows: [status.allowed] },
  ]
- [
    review nobody,
    POST /apis/authorization.k8s.io/v1/subjectaccessreviews,
    { spec: { nonResourceAttributes: { path: /, verb: get } } },
  ]
- [
    a local review,
    POST /apis/authorization.k8s.io/v1/~/localsubjectaccessreviews,
    {
      metadata: { namespace: corners },
      spec: { user: a, resourceAttributes: { namespace: corners, verb: list, resource: pods } },
    },
    { shows: [status.allowed] },
  ]
- [
    review oneself,
    POST /apis/authorization.k8s.io/v1/selfsubjectaccessreviews,
    { spec: { resourceAttributes: { verb: delete, resource: nodes } } },
    { shows: [status.allowed] },
  ]
- [
    the rules of an account,
    POST /apis/authorization.k8s.io/v1/selfsubjectrulesreviews,
    { spec: { namespace: corners } },
    { user: "system:serviceaccount:corners:robot", shows: [kind, status.incomplete] },
  ]
- [
    who an account is,
    POST /apis/authentication.k8s.io/v1/selfsubjectreviews,
    {},
    {
      user: "system:serviceaccount:corners:robot",
      shows: [status.userInfo.username, status.userInfo.groups],
    },
  ]
- [
    a forbidden request,
    GET /api/v1/~/secrets/large,
    null,
    { user: "system:serviceaccount:corners:robot" },
  ]
- [delete the namespace, DELETE /api/v1/namespaces/strict]
- [the namespace goes, GET /api/v1/namespaces/strict, null, { until: 404 }]
