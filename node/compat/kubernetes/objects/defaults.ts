/**
 * The values that Kubernetes gives to fields that are left out. Clients count on them: `kubectl describe` crashes on a
 * Deployment without `replicas`. The source is `pkg/apis/<group>/v1/defaults.go` of Kubernetes 1.32.
 */
import { templateGeneration } from './generation.ts'
import { builtInKind } from './groups.ts'
import { type Fields, type KubeObject, without } from './object.ts'

/** Returns a copy of the object that has all defaults. */
export function withDefaults(object: KubeObject): KubeObject {
  return withChoices(withOwnedDefaults(object))
}

/** Returns a copy with the defaults that `managedFields` attributes to the client. */
export function withOwnedDefaults(object: KubeObject, isNew = false): KubeObject {
  const copy = structuredClone(object)
  ofKinds[builtInKind(copy)]?.(copy, isNew)
  return copy
}

/** Adds what the server chooses after it has noted the owners of the fields. */
export function withChoices(object: KubeObject): KubeObject {
  const choose = choicesOfKinds[builtInKind(object)]
  if (choose === undefined) return object
  const copy = structuredClone(object)
  choose(copy)
  return copy
}

const choicesOfKinds: { readonly [kind: string]: (object: KubeObject) => void } = {
  Event(event) {
    if (event.apiVersion === 'v1') fill(event, { reportingComponent: '', reportingInstance: '' })
  },
  Job: chooseSelector,
  StatefulSet: (set) => specOf(set, { serviceName: '' }),
  Namespace: (namespace) => specOf(namespace, { finalizers: ['kubernetes'] }),
  Service({ spec }) {
    if (spec.type !== 'ExternalName')
      fill(spec, { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' })
  },
}

/** Changes `fields`, and returns them. */
function fill(fields: Fields, defaults: Fields): Fields {
  for (const [name, value] of Object.entries(defaults)) fields[name] ??= value
  return fields
}

function specOf(object: Fields, defaults: Fields = {}): Fields {
  return fill(fill(object, { spec: {} }).spec, defaults)
}

function fillBinding({ roleRef = {}, subjects = [] }: KubeObject): void {
  const others = subjects.filter(({ kind }: Fields) => kind !== 'ServiceAccount')
  for (const each of [roleRef, ...others]) each.apiGroup ||= 'rbac.authorization.k8s.io'
}

const ofKinds: { readonly [kind: string]: (object: KubeObject, isNew: boolean) => void } = {
  RoleBinding: fillBinding,
  ClusterRoleBinding: fillBinding,
  Pod: (pod) => fillPod(specOf(pod)),
  Deployment(deployment) {
    const history = { revisionHistoryLimit: 10, progressDeadlineSeconds: 600 }
    const spec = specOf(deployment, { replicas: 1, strategy: {}, ...history })
    fillStrategy(spec.strategy, { maxSurge: '25%', maxUnavailable: '25%' })
    fillTemplate(spec)
  },
  ReplicaSet: (set) => fillTemplate(specOf(set, { replicas: 1 })),
  ReplicationController(controller) {
    const labels = controller.spec?.template?.metadata?.labels
    if (labels !== undefined) fill(controller.metadata, { labels })
    fillTemplate(specOf(controller, { replicas: 1, ...(labels && { selector: labels }) }))
  },
  StatefulSet(set) {
    const spec = specOf(set, {
      replicas: 1,
      revisionHistoryLimit: 10,
      podManagementPolicy: 'OrderedReady',
      updateStrategy: {},
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    })
    fillStrategy(spec.updateStrategy, { partition: 0 })
    fillTemplate(spec)
  },
  DaemonSet(set) {
    const spec = specOf(set, { revisionHistoryLimit: 10, updateStrategy: {} })
    fillStrategy(spec.updateStrategy, { maxSurge: 0, maxUnavailable: 1 })
    fill(fill(set.metadata, { annotations: {} }).annotations, { [templateGeneration]: '1' })
    fillTemplate(spec)
  },
  Job: fillJob,
  CronJob(cronJob) {
    const history = { successfulJobsHistoryLimit: 3, failedJobsHistoryLimit: 1 }
    const defaults = { concurrencyPolicy: 'Allow', suspend: false, jobTemplate: {}, ...history }
    fillTemplate(specOf(specOf(cronJob, defaults).jobTemplate))
  },
  Service: fillService,
  Endpoints({ subsets = [] }) {
    for (const { ports = [] } of subsets) for (const port of ports) fill(port, { protocol: 'TCP' })
  },
  EndpointSlice({ ports }) {
    for (const port of ports ?? []) fill(port, { name: '', protocol: 'TCP' })
  },
  Secret(secret) {
    const texts = Object.entries<string>(secret.stringData ?? {})
    const encoded = texts.map(([key, text]) => [key, Buffer.from(text).toString('base64')])
    if (texts.length > 0) secret.data = { ...secret.data, ...Object.fromEntries(encoded) }
    delete secret.stringData
    fill(secret, { type: 'Opaque' })
  },
  Namespace(namespace) {
    const { metadata } = namespace
    metadata.labels = { ...metadata.labels, 'kubernetes.io/metadata.name': metadata.name }
  },
  PersistentVolumeClaim: (claim) => specOf(claim, { volumeMode: 'Filesystem' }),
  PersistentVolume(volume) {
    const spec = specOf(volume, {
      volumeMode: 'Filesystem',
      persistentVolumeReclaimPolicy: 'Retain',
    })
    if (spec.hostPath) fill(spec.hostPath, { type: '' })
  },
  StorageClass: (it) => fill(it, { reclaimPolicy: 'Delete', volumeBindingMode: 'Immediate' }),
  PriorityClass: (it) => fill(it, { preemptionPolicy: 'PreemptLowerPriority' }),
  PodTemplate: fillTemplate,
  LimitRange: fillLimits,
  HorizontalPodAutoscaler: fillAutoscaler,
  NetworkPolicy(policy) {
    const policyTypes = policy.spec?.egress?.length > 0 ? ['Ingress', 'Egress'] : ['Ingress']
    const { ingress = [], egress = [] } = specOf(policy, { podSelector: {}, policyTypes })
    for (const { ports = [] } of [...ingress, ...egress])
      for (const port of ports) fill(port, { protocol: 'TCP' })
  },
  PodDisruptionBudget: (budget) => specOf(budget),
}

function fillStrategy(strategy: Fields, rollingUpdate: Fields): void {
  if (fill(strategy, { type: 'RollingUpdate' }).type !== 'RollingUpdate') return
  fill(fill(strategy, { rollingUpdate: {} }).rollingUpdate, rollingUpdate)
}

function fillLimits(range: KubeObject): void {
  for (const limit of specOf(range).limits ?? []) {
    if (limit.type !== 'Container') continue
    if (limit.max) limit.default = { ...limit.max, ...limit.default }
    if (limit.default ?? limit.min)
      limit.defaultRequest = { ...limit.min, ...limit.default, ...limit.defaultRequest }
  }
}

function fillAutoscaler(autoscaler: KubeObject, isNew: boolean): void {
  const spec = specOf(autoscaler, { minReplicas: 1 })
  const resource = { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } }
  if (autoscaler.apiVersion === 'autoscaling/v2')
    fill(spec, { metrics: [{ type: 'Resource', resource }] })
  // The first version cannot show the other metrics that an existing one may have.
  else if (isNew) fill(spec, { targetCPUUtilizationPercentage: 80 })
}

function fillJob(job: KubeObject): void {
  if (job.spec?.parallelism === undefined) specOf(job, { completions: 1 })
  const defaults = { parallelism: 1, backoffLimit: 6, completionMode: 'NonIndexed', suspend: false }
  const spec = specOf(job, defaults)
  const podReplacementPolicy = spec.podFailurePolicy ? 'Failed' : 'TerminatingOrFailed'
  fill(spec, { manualSelector: false, podReplacementPolicy })
  fillTemplate(spec)
}

function chooseSelector(job: KubeObject): void {
  const {
    metadata: { name, uid },
    spec,
  } = job
  if (spec.manualSelector) return
  const matchLabels = { 'batch.kubernetes.io/controller-uid': uid }
  if (spec.selector === undefined) {
    const names = { 'batch.kubernetes.io/job-name': name, 'job-name': name, 'controller-uid': uid }
    const { metadata } = spec.template
    metadata.labels = { ...metadata.labels, ...names, ...matchLabels }
  }
  fill(spec, { selector: { matchLabels } })
  fill(job.metadata, { labels: spec.template.metadata.labels })
}

function fillService(service: KubeObject): void {
  const spec = specOf(service, { type: 'ClusterIP', sessionAffinity: 'None' })
  for (const port of spec.ports ?? []) {
    fill(port, { protocol: 'TCP' })
    port.targetPort ||= port.port
  }
  if (spec.type === 'ExternalName') return
  fill(spec, { internalTrafficPolicy: 'Cluster' })
  if (spec.type !== 'ClusterIP') fill(spec, { externalTrafficPolicy: 'Cluster' })
  else if (spec.externalTrafficPolicy === 'Cluster') delete spec.externalTrafficPolicy
  if (spec.type === 'LoadBalancer') fill(spec, { allocateLoadBalancerNodePorts: true })
  else delete spec.allocateLoadBalancerNodePorts
}

function fillTemplate(spec: Fields): void {
  fillPod(specOf(fill(fill(spec, { template: {} }).template, { metadata: {} })))
}

function fillPod(spec: Fields): void {
  fill(spec, {
    ...{ containers: [], restartPolicy: 'Always', terminationGracePeriodSeconds: 30 },
    ...{ dnsPolicy: 'ClusterFirst', schedulerName: 'default-scheduler', securityContext: {} },
  })
  for (const container of [...(spec.initContainers ?? []), ...spec.containers])
    fillContainer(container)
  for (const volume of spec.volumes ?? []) {
    if (Object.keys(without(volume, 'name')).length === 0) volume.emptyDir = {}
    const files = volume.configMap ?? volume.secret ?? volume.downwardAPI ?? volume.projected
    if (files !== undefined) fill(files, { defaultMode: 0o644 })
  }
}

function fillContainer(container: Fields): void {
  const hasVersion = /[:@][^/:@]*$/.test(container.image) && !/:latest$/.test(container.image)
  fill(container, {
    resources: {},
    imagePullPolicy: hasVersion ? 'IfNotPresent' : 'Always',
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'File',
  })
  for (const port of container.ports ?? []) fill(port, { protocol: 'TCP' })
  for (const { valueFrom } of container.env ?? [])
    if (valueFrom?.fieldRef) fill(valueFrom.fieldRef, { apiVersion: 'v1' })
  const { livenessProbe, readinessProbe, startupProbe } = container
  for (const probe of [livenessProbe, readinessProbe, startupProbe].filter(Boolean)) {
    fill(probe, { timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 })
    if (probe.httpGet) fill(probe.httpGet, { path: '/', scheme: 'HTTP' })
  }
}
