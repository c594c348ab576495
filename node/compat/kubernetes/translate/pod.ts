/** What the parts of a pod have to know of the whole, and the fields that are about all of its containers. */
import type { DockerSpec } from '../../../../protocol/records/job/docker.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { JsonObject } from '../../shared/json.ts'
import { selects as matches } from '../objects/selectors.ts'
import { type DockerDraft, unlessEmpty } from './draft.ts'
import { Fields, type Labels } from './fields.ts'

/** What a workload is translated with. */
export interface Surroundings {
  /** The Services, claims, budgets, ServiceAccounts and workloads of its namespace, and the PriorityClasses. */
  readonly objects: readonly JsonObject[]
  /** This map tells for the name of each claim which job has its volume now. */
  readonly holders?: ReadonlyMap<string, Holder>
  /** Whether a job has no pods and wants none. */
  readonly isIdle?: (job: string) => boolean
  /** The volumes of another job. */
  readonly volumesOf?: (job: string) => JobSpec['volumes']
  /** The caller sees to it that the job gets the volumes of its claims from the jobs that had them. */
  readonly mayTake?: boolean
  /** The mesh is on, so each pod has its own address. */
  readonly hasMesh?: boolean
  /** Whether all running pods of the workload have their own addresses. */
  readonly hasPodAddresses?: () => boolean
  /** Returns the name of a node whose agent could not read a job with a newer field. */
  readonly olderNode?: (feature?: 'hasNeighbours') => string | undefined
  /** What the workload was last translated to. */
  readonly previous?: JobSpec | undefined
  /** The templates that it has had. Their pods may still run, and Services may select them by other labels. */
  readonly revisions?: readonly LabelledRevision[] | undefined
}

export interface Holder {
  readonly job: string
  readonly isInUse: boolean
  /** Says which volumes the claim has, if it has several. */
  readonly split?: string | undefined
  /** The claim comes from the `volumeClaimTemplates` of that job. */
  readonly isOfSet: boolean
  readonly isShared?: boolean
}

export interface LabelledRevision {
  readonly hash: string
  readonly labels: Labels
}

export interface Pod {
  /** These three are those of the workload. */
  readonly kind: string
  readonly name: string
  readonly namespace: string
  /** The name of each pod, with placeholders. */
  readonly podName: string
  readonly hash: string
  /** They include the labels that Kubernetes adds. Their values may have placeholders. */
  readonly labels: Labels
  readonly annotations: Labels
  /** The same labels for each earlier template. */
  readonly earlier: readonly LabelledRevision[]
  readonly metadata: Fields
  readonly spec: Fields
  /** The spec of the workload. For a bare pod it is the same as `spec`. */
  readonly owner: Fields
  readonly type: JobSpec['type']
  readonly count: number
  readonly around: Surroundings
  /** What the parts have found out that the job needs. */
  readonly needs: {
    readonly values: Map<string, string>
    hasSlotAddresses: boolean
    hasOwnAddress: boolean
    readonly awaited: string[]
  }
}

/** Returns the objects of a kind in the order of their names, so that the job does not depend on who lists them. */
export function objectsOf({ around }: Pick<Pod, 'around'>, kind: string): Fields[] {
  const all = around.objects.filter((each) => each.kind === kind).map((each) => new Fields(each))
  return all.sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
}

/** False outside a cluster, as for `starling convert`. */
export function hasNewAgents({ around: { olderNode } }: Pod, feature?: 'hasNeighbours'): boolean {
  return olderNode !== undefined && olderNode(feature) === undefined
}

/** Returns the job that this template was translated to before. Its pods may be running. */
export function runningJob({ around: { previous }, hash }: Pod): JobSpec | undefined {
  return previous?.tasks[0]?.revision === hash ? previous : undefined
}

/** Whether `hostname` and `subdomain` make a DNS name. */
export function mayHaveDnsName(pod: Pod): boolean {
  return pod.kind === 'Pod' && pod.type === 'service' && hasNewAgents(pod, 'hasNeighbours')
}

/** Whether an earlier release has translated this template without the field. Its pods are not replaced for that. */
export function runsWithout({ around, hash }: Pod, field: keyof DockerSpec): boolean {
  const tasks = around.previous?.tasks.filter(({ revision }) => revision === hash) ?? []
  return tasks.length > 0 && tasks.every(({ docker }) => docker?.[field] === undefined)
}

/** A template keeps what it began with. A new one gets the field once all agents know it. */
export function mayUse(pod: Pod, field: 'inPlace' | 'resultFile'): boolean {
  return runningJob(pod) ? !runsWithout(pod, field) : hasNewAgents(pod, 'hasNeighbours')
}

/** Refuses a field that becomes one of the job which an agent of the cluster does not know. */
export function requireNewAgents({ around }: Pod, fields: Fields, name: string): void {
  const older = around.olderNode?.()
  if (older !== undefined)
    fields.refuse(
      name,
      `needs a newer agent than that of the node ${older}: upgrade all nodes first`,
    )
}

export function nameOf(object: Fields): string {
  return object.child('metadata').text('name') ?? ''
}

/**
 * Whether a selector picks pods with these labels. It is read field by field, because that of a file may have any form.
 */
export function selects(selector: Fields, labels: Labels): boolean {
  const matchExpressions = selector.list('matchExpressions').map((each) => ({
    ...{ key: each.required('key'), values: each.texts('values') },
    operator: each.oneOf('operator', 'In', 'NotIn', 'Exists', 'DoesNotExist'),
  }))
  return (
    selector.isThere &&
    matches({ matchLabels: selector.labels('matchLabels'), matchExpressions }, labels)
  )
}

/** The init containers come first. */
export function containersOf(spec: Fields): Fields[] {
  return [...spec.list('initContainers'), ...spec.list('containers')]
}

/** A single container needs no second one that holds its network. */
export function readNetwork(pod: Pod): DockerDraft {
  const { spec } = pod
  const hosts = spec.list('hostAliases').flatMap((alias) => {
    const address = alias.required('ip')
    return alias.texts('hostnames').map((name) => ({ name, address }))
  })
  const hostname = hostnameOf(pod)
  if (spec.flag('hostNetwork')) return { network: 'host', hosts: unlessEmpty(hosts) }
  const network = containersOf(spec).length > 1 ? 'group' : undefined
  const sharesProcesses = (network && wantsSharedProcesses(pod)) || undefined
  return { network, sharesProcesses, hostname, hosts: unlessEmpty(hosts) }
}

function wantsSharedProcesses(pod: Pod): boolean {
  return pod.spec.flag('shareProcessNamespace') === true && !runsWithout(pod, 'sharesProcesses')
}

function hostnameOf({ kind, namespace, podName, spec, owner }: Pod): string {
  const written = spec.text('hostname')
  const service = kind === 'StatefulSet' ? owner.text('serviceName') : undefined
  if (service !== undefined) return `${podName}.${service}.${namespace}.svc.cluster.local`
  return kind === 'StatefulSet' ? podName : (written ?? podName)
}

const dns = 'each pod finds the services of the cluster first, and then what its node finds'
const namespaces = 'no container sees the processes or the shared memory of its node'

/** Tells of the fields of a pod that ask for something that Starling does not have. */
export function checkPod(pod: Pod): void {
  const { spec } = pod
  spec.ignore('dnsPolicy', dns, 'ClusterFirst', 'ClusterFirstWithHostNet')
  spec.ignore('dnsConfig', dns)
  if (mayHaveDnsName(pod)) spec.accept('subdomain')
  else spec.ignore('subdomain', 'only StatefulSets, and Pods that always restart, have DNS names')
  spec.ignore('setHostnameAsFQDN', '`hostname -f` prints the whole name', false)
  for (const name of ['hostPID', 'hostIPC']) spec.ignore(name, namespaces, false)
  if (wantsSharedProcesses(pod) && containersOf(spec).length > 1) {
    if (spec.flag('hostNetwork'))
      spec.refuse(
        'shareProcessNamespace',
        'is not possible with hostNetwork: remove one of the two',
      )
    else requireNewAgents(pod, spec, 'shareProcessNamespace')
  }
  spec.ignore('schedulerName', 'Starling places all pods itself', 'default-scheduler')
  spec.ignore('readinessGates', 'a pod is ready when its containers are')
  spec.ignore('tolerations', 'taints do not affect scheduling')
  spec.forbid('hostUsers', 'containers have the users of their node; remove it', true)
  spec.forbid(
    'runtimeClassName',
    "containers run with Docker's default runtime; remove it",
    'nvidia',
    'runc',
  )
  spec.forbid('schedulingGates', 'a pod is placed at once; remove the gates')
  spec.forbid('resourceClaims', 'devices are allocated by kind; request one such as nvidia.com/gpu')
  spec.child('os').forbid('name', 'all nodes run Linux', 'linux')
}
