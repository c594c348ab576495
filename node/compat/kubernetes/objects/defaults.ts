/**
 * The values that Kubernetes gives to fields that are left out. Clients count on them: `kubectl describe` crashes on a
 * Deployment without `replicas`. The source is `pkg/apis/<group>/v1/defaults.go` of Kubernetes 1.32.
 */
import { type Fields, type KubeObject, without } from './object.ts'

/** Returns a copy of the object that has all defaults. */
export function withDefaults(object: KubeObject): KubeObject {
  const copy = structuredClone(object)
  ofKinds[copy.kind]?.(copy)
  return copy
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

const ofKinds: { readonly [kind: string]: (object: KubeObject) => void } = {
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
      ...{ replicas: 1, revisionHistoryLimit: 10, serviceName: '' },
      ...{ podManagementPolicy: 'OrderedReady', updateStrategy: {} },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    })
    fillStrategy(spec.updateStrategy, { partition: 0 })
    fillTemplate(spec)
  },
  DaemonSet(set) {
    const spec = specOf(set, { revisionHistoryLimit: 10, updateStrategy: {} })
    fillStrategy(spec.updateStrategy, { maxSurge: 0, maxUnavailable: 1 })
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
    specOf(namespace, { finalizers: ['kubernetes'] })
  },
  PersistentVolumeClaim: (claim) => specOf(claim, { volumeMode: 'Filesystem' }),
  HorizontalPodAutoscaler: (autoscaler) => specOf(autoscaler, { minReplicas: 1 }),
  NetworkPolicy(policy) {
    const policyTypes = policy.spec?.egress?.length > 0 ? ['Ingress', 'Egress'] : ['Ingress']
    specOf(policy, { podSelector: {}, policyTypes })
  },
  PodDisruptionBudget: (budget) => specOf(budget),
}

function fillStrategy(strategy: Fields, rollingUpdate: Fields): void {
  if (fill(strategy, { type: 'RollingUpdate' }).type !== 'RollingUpdate') return
  fill(fill(strategy, { rollingUpdate: {} }).rollingUpdate, rollingUpdate)
}

function fillJob(job: KubeObject): void {
  const { name, uid } = job.metadata
  if (job.spec?.parallelism === undefined) specOf(job, { completions: 1 })
  const defaults = { parallelism: 1, backoffLimit: 6, completionMode: 'NonIndexed', suspend: false }
  const spec = specOf(job, defaults)
  fillTemplate(spec)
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
  const families = { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' }
  fill(spec, { internalTrafficPolicy: 'Cluster', ...families })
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
