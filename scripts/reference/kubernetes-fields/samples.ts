/** The inputs of probe.ts. A field without an entry here gets a value by its type. */
import type { Json, JsonObject } from '../../../node/compat/shared/json.ts'

type ByName<T> = { readonly [name: string]: T }

const mount = { name: 'data', mountPath: '/data' }
const container = {
  name: 'main',
  image: 'web:1',
  volumeMounts: [mount],
  resources: { limits: { cpu: '1', memory: '1Gi' } },
}
const second = { name: 'second', image: 'web:1' }
const labels = { app: 'web', tier: 'front' }
const selector = { matchLabels: { app: 'web' } }
const podSpec = { containers: [container], volumes: [{ name: 'data' }, { name: 'sample' }] }
const template = { metadata: { labels }, spec: podSpec }
const exec = { command: ['true'] }
const fieldRef = { fieldPath: 'metadata.name' }
const requirement = { key: 'disk', operator: 'In', values: ['ssd'] }
const nodeTerm = { matchExpressions: [requirement] }
const podTerm = {
  labelSelector: { matchLabels: { app: 'db' } },
  topologyKey: 'kubernetes.io/hostname',
}
const claim = { resources: { requests: { storage: '1Gi' } } }
const named = { name: 'settings' }

export const objects: JsonObject[] = [
  { kind: 'PriorityClass', metadata: { name: 'sample' }, value: 1_000_000 },
  ...['data', 'sample'].map((name) => ({
    kind: 'PersistentVolumeClaim',
    metadata: { name },
    spec: claim,
  })),
]

/** A small valid value of each struct that needs one. */
export const bases: ByName<JsonObject> = {
  DeploymentSpec: { template, replicas: 100 },
  ReplicaSetSpec: { template },
  ReplicationControllerSpec: { template },
  StatefulSetSpec: { template },
  DaemonSetSpec: { template },
  JobSpec: { template },
  JobTemplateSpec: { spec: { template } },
  CronJobSpec: { schedule: '0 * * * *', jobTemplate: { spec: { template } } },
  PodTemplateSpec: template,
  PodSpec: podSpec,
  Container: container,
  ContainerPort: { containerPort: 80 },
  Volume: { name: 'data' },
  VolumeMount: mount,
  HostPathVolumeSource: { path: '/srv' },
  SecretVolumeSource: { secretName: 'settings' },
  ConfigMapVolumeSource: named,
  ConfigMapProjection: named,
  SecretProjection: named,
  ConfigMapEnvSource: named,
  SecretEnvSource: named,
  ConfigMapKeySelector: { ...named, key: 'key' },
  SecretKeySelector: { ...named, key: 'key' },
  KeyToPath: { key: 'key', path: 'file' },
  ProjectedVolumeSource: { sources: [{ configMap: named }] },
  ServiceAccountTokenProjection: { path: 'token' },
  DownwardAPIVolumeSource: { items: [{ path: 'file', fieldRef }] },
  DownwardAPIVolumeFile: { path: 'file', fieldRef },
  ObjectFieldSelector: fieldRef,
  ResourceFieldSelector: { resource: 'limits.memory' },
  PersistentVolumeClaimVolumeSource: { claimName: 'data' },
  PersistentVolumeClaim: { metadata: { name: 'data' }, spec: claim },
  PersistentVolumeClaimTemplate: { spec: claim },
  PersistentVolumeClaimSpec: claim,
  VolumeResourceRequirements: claim.resources,
  EnvVar: { name: 'NAME' },
  EnvFromSource: { configMapRef: named },
  Probe: { grpc: { port: 81 } },
  ExecAction: exec,
  HTTPGetAction: { port: 80 },
  TCPSocketAction: { port: 80 },
  GRPCAction: { port: 80 },
  HTTPHeader: { name: 'accept' },
  HostAlias: { ip: '192.0.2.1', hostnames: ['db'] },
  Capabilities: { add: ['CHOWN'] },
  SeccompProfile: { type: 'RuntimeDefault' },
  AppArmorProfile: { type: 'RuntimeDefault' },
  SecurityContext: { runAsUser: 1 },
  PodSecurityContext: { runAsUser: 1 },
  Sysctl: { name: 'net.ipv4.tcp_syncookies', value: '1' },
  NodeSelectorRequirement: requirement,
  PreferredSchedulingTerm: { weight: 1, preference: nodeTerm },
  LabelSelector: selector,
  LabelSelectorRequirement: requirement,
  PodAffinityTerm: podTerm,
  WeightedPodAffinityTerm: { weight: 1, podAffinityTerm: podTerm },
  TopologySpreadConstraint: { ...podTerm, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' },
}

/** The rest of the struct, for a field that has no effect in its base. */
export const contexts: ByName<JsonObject> = {
  'Volume.name': { name: 'other' },
  'DownwardAPIVolumeFile.resourceFieldRef': { path: 'file' },
  'ResourceFieldSelector.containerName': { resource: 'limits.memory', containerName: 'other' },
  'EnvFromSource.secretRef': {},
  'Probe.exec': {},
  'Probe.httpGet': {},
  'Probe.tcpSocket': {},
  'Container.stdinOnce': { ...container, stdin: true },
  'PodSpec.shareProcessNamespace': { ...podSpec, containers: [container, second] },
}

const profiles = ['RuntimeDefault', 'Unconfined', 'Localhost'].map((type) => ({ type }))

/** A field has several samples if their outcomes differ. */
export const samples: ByName<Json[]> = {
  'ObjectMeta.annotations': [{ 'descheduler.alpha.kubernetes.io/prefer-no-eviction': '' }],
  'Volume.name': ['data'],
  'HostPathVolumeSource.path': ['/opt'],
  'HostPathVolumeSource.type': ['Directory', 'FileOrCreate', 'CharDevice'],
  'EmptyDirVolumeSource.medium': ['Memory', 'HugePages'],
  'ObjectFieldSelector.fieldPath': ['spec.nodeName'],
  'ResourceFieldSelector.containerName': ['main'],
  'ResourceFieldSelector.resource': ['limits.cpu'],
  'VolumeResourceRequirements.requests': [{ storage: '2Gi' }],
  'ResourceRequirements.limits': [{ memory: '2Gi' }],
  'ResourceRequirements.requests': [{ memory: '1Mi' }],
  'Container.workingDir': ['/srv'],
  'Container.imagePullPolicy': ['Always'],
  'ContainerPort.protocol': ['UDP', 'SCTP'],
  'HTTPGetAction.path': ['/health'],
  'HTTPGetAction.scheme': ['HTTPS'],
  'Lifecycle.postStart': [{ exec }],
  'Lifecycle.stopSignal': ['SIGINT', 'SIGKILL'],
  'SleepAction.seconds': [5],
  'Capabilities.add': ['NET_ADMIN'],
  'Capabilities.drop': ['ALL'],
  'SecurityContext.allowPrivilegeEscalation': [false],
  'SecurityContext.seccompProfile': profiles,
  'SecurityContext.appArmorProfile': profiles,
  'PodSecurityContext.seccompProfile': profiles,
  'PodSecurityContext.appArmorProfile': profiles,
  'PodSpec.initContainers': [second],
  'PodSpec.restartPolicy': ['Always'],
  'PodSpec.automountServiceAccountToken': [false],
  'PodSpec.enableServiceLinks': [false],
  'PodSpec.preemptionPolicy': ['Never'],
  'PodSpec.hostUsers': [false],
  'PodOS.name': ['linux', 'windows'],
  'NodeSelectorRequirement.operator': ['NotIn', 'Gt'],
  'LabelSelectorRequirement.operator': ['NotIn'],
  'PodAffinityTerm.matchLabelKeys': ['tier'],
  'PodAffinityTerm.mismatchLabelKeys': ['tier'],
  'TopologySpreadConstraint.matchLabelKeys': ['tier'],
  'TopologySpreadConstraint.whenUnsatisfiable': ['ScheduleAnyway'],
  'DeploymentStrategy.type': ['Recreate'],
  'StatefulSetSpec.podManagementPolicy': ['Parallel'],
  'StatefulSetUpdateStrategy.type': ['OnDelete'],
  'DaemonSetUpdateStrategy.type': ['OnDelete'],
  'JobSpec.completionMode': ['Indexed'],
  'CronJobSpec.schedule': ['5 * * * *'],
  'CronJobSpec.timeZone': ['Europe/Berlin'],
  'CronJobSpec.concurrencyPolicy': ['Forbid'],
}

/** Fields that change no job and get no warning, each with its reason. */
export const withoutEffect: { readonly [reason: string]: readonly string[] } = {
  'Pods belong to their workload, whatever it selects': [
    'DeploymentSpec.selector',
    'ReplicaSetSpec.selector',
    'StatefulSetSpec.selector',
    'DaemonSetSpec.selector',
    'ReplicationControllerSpec.selector',
    'JobSpec.selector',
    'JobSpec.manualSelector',
  ],
  'The API applies it': [
    'DeploymentSpec.revisionHistoryLimit',
    'StatefulSetSpec.revisionHistoryLimit',
    'DaemonSetSpec.revisionHistoryLimit',
    'CronJobSpec.successfulJobsHistoryLimit',
    'CronJobSpec.failedJobsHistoryLimit',
    'JobTemplateSpec.metadata',
  ],
  'It has no effect in Kubernetes either': [
    'ObjectMeta.name',
    'ObjectMeta.namespace',
    'ObjectMeta.creationTimestamp',
    'ObjectFieldSelector.apiVersion',
    'PersistentVolumeClaim.kind',
    'PersistentVolumeClaim.apiVersion',
    'PersistentVolumeClaim.status',
  ],
  'All nodes run Linux': [
    'SecurityContext.windowsOptions',
    'PodSecurityContext.windowsOptions',
    'PodOS.name',
  ],
  "Docker's default profile applies": [
    'SecurityContext.seccompProfile',
    'SecurityContext.appArmorProfile',
    'PodSecurityContext.seccompProfile',
    'PodSecurityContext.appArmorProfile',
  ],
  'It only tunes how Kubernetes prepares volumes': [
    'PodSecurityContext.fsGroupChangePolicy',
    'PodSecurityContext.seLinuxChangePolicy',
  ],
  'A claim is a directory on one node, without a size limit': [
    'PersistentVolumeClaimSpec.accessModes',
    'VolumeResourceRequirements.requests',
    'PersistentVolumeClaim.spec',
  ],
  'A Deployment has `Always`. Pods and Jobs honour the other values': ['PodSpec.restartPolicy'],
}
