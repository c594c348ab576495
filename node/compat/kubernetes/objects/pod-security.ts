/**
 * Checks a pod against the Pod Security Standards, with the names that Kubernetes gives to the checks. The core
 * enforces a level on jobs (protocol/placement/job/security-level.ts), and this tells a client at once.
 */
import {
  baselineCapabilities,
  baselineSysctls,
  type SecurityLevel,
} from '../../../../protocol/placement/job/security-level.ts'
import type { Remark } from '../translate/fields.ts'
import type { Fields, Labels } from './object.ts'

export const securityLabel = 'pod-security.kubernetes.io/'

type Mode = 'enforce' | 'warn' | 'audit'

export function checkSecurityLabels(labels: Labels = {}): Remark[] {
  return Object.entries(labels).flatMap(([key, value]): Remark[] => {
    if (!key.startsWith(securityLabel)) return []
    const [, mode, isVersion] = /\/(enforce|warn|audit)(-version)?$/.exec(key) ?? []
    const wrong = (hint: string): Remark[] => [
      { path: `metadata.labels[${key}]`, message: `Invalid value: "${value}": ${hint}` },
    ]
    if (mode === undefined) return wrong('must be a label for enforce, warn or audit')
    if (isVersion)
      return /^(latest|v1\.\d+)$/.test(value) ? [] : wrong('must be "latest" or "v1.x"')
    return /^(privileged|baseline|restricted)$/.test(value)
      ? []
      : wrong('must be one of privileged, baseline, restricted')
  })
}

/** Returns undefined for `privileged`. A value that an earlier release has stored unchecked counts as the strictest. */
export function levelIn(labels: Labels | undefined, mode: Mode): SecurityLevel | undefined {
  const level = labels?.[securityLabel + mode] ?? 'privileged'
  if (level === 'privileged') return undefined
  return level === 'baseline' ? level : 'restricted'
}

/** Returns a text such as `PodSecurity "baseline:latest": hostPort (…)`, or undefined if the pod complies. */
export function violationOf(template: Fields, level: SecurityLevel): string | undefined {
  const { spec, metadata } = template
  const pod: Pod = {
    spec,
    context: spec.securityContext ?? {},
    annotations: metadata?.annotations ?? {},
    containers: ['initContainers', 'containers'].flatMap((list) => spec[list] ?? []),
  }
  const checks = level === 'baseline' ? baseline : { ...baseline, ...restricted }
  const faults = Object.values(checks).flatMap(([name, find]) => {
    const found = [...new Set(find(pod))]
    return found.length === 0 ? [] : [`${name} (${found.slice(0, 5).join('; ')})`]
  })
  return faults.length === 0 ? undefined : `PodSecurity "${level}:latest": ${faults.join(', ')}`
}

interface Pod {
  readonly spec: Fields
  readonly context: Fields
  readonly annotations: Labels
  readonly containers: readonly Fields[]
}

/** A restricted check takes the place of the baseline check with its key. */
type Checks = { readonly [key: string]: readonly [name: string, find: (pod: Pod) => string[]] }

/** Says `rule` of each container whose security context is wrong. */
function ofContainers(rule: string, isWrong: (context: Fields, pod: Pod) => unknown) {
  return (pod: Pod): string[] =>
    pod.containers
      .filter(({ securityContext = {} }) => isWrong(securityContext, pod))
      .map(({ name }) => `container "${name}" ${rule}`)
}

/** The same for a field that the pod has, too. */
function ofAll(rule: string, isWrong: (context: Fields) => unknown) {
  return (pod: Pod): string[] => [
    ...(isWrong(pod.context) ? [`pod ${rule}`] : []),
    ...ofContainers(rule, isWrong)(pod),
  ]
}

function addsBeyond({ capabilities }: Fields, allowed: readonly string[]): boolean {
  return (capabilities?.add ?? []).some((each: string) => !allowed.includes(each))
}

function volumesBeyond({ spec }: Pod, isAllowed: (type: string) => boolean): string[] {
  return ((spec.volumes ?? []) as Fields[]).flatMap(({ name, ...source }) =>
    Object.keys(source).flatMap((type) => (isAllowed(type) ? [] : `volume "${name}" uses ${type}`)),
  )
}

const selinuxTypes = [
  '',
  'container_t',
  'container_init_t',
  'container_kvm_t',
  'container_engine_t',
]
const restrictedVolumes =
  'configMap csi downwardAPI emptyDir ephemeral image persistentVolumeClaim projected secret'.split(
    ' ',
  )

const baseline: Checks = {
  appArmor: [
    'forbidden AppArmor profile',
    (pod) => [
      ...ofAll('must not be Unconfined', (it) => it.appArmorProfile?.type === 'Unconfined')(pod),
      ...Object.entries(pod.annotations)
        .filter(([key]) => key.startsWith('container.apparmor.security.beta.kubernetes.io/'))
        .flatMap(([key, value]) => (/^$|^runtime\/default$|^localhost\//.test(value) ? [] : key)),
    ],
  ],
  capabilities: [
    'non-default capabilities',
    ofContainers('must add only default ones in securityContext.capabilities.add', (it) =>
      addsBeyond(it, baselineCapabilities),
    ),
  ],
  namespaces: [
    'host namespaces',
    ({ spec }) =>
      ['hostNetwork', 'hostPID', 'hostIPC'].flatMap((it) => (spec[it] ? `${it}=true` : [])),
  ],
  volumes: ['hostPath volumes', (pod) => volumesBeyond(pod, (type) => type !== 'hostPath')],
  hostPorts: [
    'hostPort',
    ({ containers }) =>
      containers.flatMap(({ name, ports = [] }) =>
        (ports as Fields[]).flatMap(({ hostPort }) =>
          hostPort ? `container "${name}" uses hostPort ${hostPort}` : [],
        ),
      ),
  ],
  privileged: [
    'privileged',
    ofContainers('must not set securityContext.privileged=true', (it) => it.privileged),
  ],
  procMount: [
    'procMount',
    ofContainers(
      'must not set securityContext.procMount',
      (it) => (it.procMount ?? 'Default') !== 'Default',
    ),
  ],
  selinux: [
    'seLinuxOptions',
    ofAll(
      'set forbidden securityContext.seLinuxOptions',
      ({ seLinuxOptions: { type = '', user, role } = {} }) =>
        Boolean(user || role || !selinuxTypes.includes(type)),
    ),
  ],
  seccomp: [
    'seccompProfile',
    ofAll(
      'must not set securityContext.seccompProfile.type to "Unconfined"',
      (it) => it.seccompProfile?.type === 'Unconfined',
    ),
  ],
  sysctls: [
    'forbidden sysctls',
    ({ context: { sysctls = [] } }) =>
      (sysctls as Fields[]).flatMap(({ name }) => (baselineSysctls.includes(name) ? [] : name)),
  ],
  hostProcess: [
    'hostProcess',
    ofAll(
      'must not set securityContext.windowsOptions.hostProcess=true',
      (it) => it.windowsOptions?.hostProcess,
    ),
  ],
}

const restricted: Checks = {
  escalation: [
    'allowPrivilegeEscalation != false',
    ofContainers(
      'must set securityContext.allowPrivilegeEscalation=false',
      (it) => it.allowPrivilegeEscalation !== false,
    ),
  ],
  capabilities: [
    'unrestricted capabilities',
    (pod) => [
      ...ofContainers(
        'must set securityContext.capabilities.drop=["ALL"]',
        (it) => !it.capabilities?.drop?.includes('ALL'),
      )(pod),
      ...ofContainers('may add only NET_BIND_SERVICE', (it) =>
        addsBeyond(it, ['NET_BIND_SERVICE']),
      )(pod),
    ],
  ],
  volumes: [
    'restricted volume types',
    (pod) => volumesBeyond(pod, (type) => restrictedVolumes.includes(type)),
  ],
  nonRoot: [
    'runAsNonRoot != true',
    ofContainers(
      'or its pod must set securityContext.runAsNonRoot=true',
      (it, { context }) =>
        context.runAsNonRoot === false || (it.runAsNonRoot ?? context.runAsNonRoot) !== true,
    ),
  ],
  user: ['runAsUser=0', ofAll('must not set runAsUser=0', (it) => it.runAsUser === 0)],
  seccomp: [
    'seccompProfile',
    ofContainers(
      'or its pod must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"',
      (it, { context }) =>
        context.seccompProfile?.type === 'Unconfined' ||
        !['RuntimeDefault', 'Localhost'].includes(
          (it.seccompProfile ?? context.seccompProfile)?.type,
        ),
    ),
  ],
}
