/**
 * Collects what restricts the connections of a job: its isolated folders, the network policies that select it, and its
 * own `network`. Each of these is a layer, and a connection needs a rule in every layer. So no policy can open an
 * isolated folder. The policies of a folder are one layer together, because they add up as in Kubernetes.
 */
import type { Value } from '../base/value.ts'
import type { JobSpec } from '../records/job/job.ts'
import { folderOf, foldersOf } from '../records/job/job-id.ts'
import { meets, policyLabelsOf } from '../records/job/label-match.ts'
import type { NetworkRules, PortRange, Rule } from '../records/job/network.ts'
import { isPublished } from '../records/job/task.ts'
import { kinds } from '../records/kinds.ts'
import { type NetworkPolicy, topFolder, unreadablePolicy } from '../records/network-policy.ts'

export interface PolicyRecords {
  record(key: string): { readonly body: Value } | undefined
  /** The keys with this prefix. Those of deleted records may be among them. */
  keys(prefix: string): Iterable<string>
}

/** A layer allows what one of its rules allows. */
export type Layer = readonly Rule[]

export interface Restrictions {
  readonly ingress: readonly Layer[]
  readonly egress: readonly Layer[]
}

export type RestrictedSpec = Pick<JobSpec, 'id' | 'labels' | 'tasks' | 'services' | 'network'>

/** With `areLabelsUnknown`, each policy of the folder counts as selecting the job. */
export function restrictionsOf(
  spec: RestrictedSpec,
  records: PolicyRecords,
  areLabelsUnknown = false,
): Restrictions {
  const policies = policiesIn(folderOf(spec.id), records).filter(
    ({ match }) => areLabelsUnknown || meets(policyLabelsOf(spec), match),
  )
  const layersOf = (direction: keyof NetworkRules): Layer[] => {
    const added = policies.filter((policy) => policy[direction] !== undefined)
    const own = spec.network?.[direction]
    return [
      ...(added.length > 0 ? [added.flatMap((policy) => policy[direction]!)] : []),
      ...(own ? [own] : []),
    ]
  }
  return {
    ingress: [...isolationLayers(spec, records), ...layersOf('ingress')],
    egress: layersOf('egress'),
  }
}

/** Whether the job may run only where its connections can be restricted. */
export function isUnderPolicy(spec: RestrictedSpec, records: PolicyRecords): boolean {
  if (spec.tasks.every(({ docker }) => docker?.network === 'none')) return false
  const { ingress, egress } = restrictionsOf(spec, records)
  return ingress.length + egress.length > 0
}

/** What the keys of the folder's policies begin with. */
export function policyPrefixOf(folder: string): string {
  return kinds.networkPolicy.key(folder || topFolder, '')
}

function policiesIn(folder: string, records: PolicyRecords): NetworkPolicy[] {
  return [...records.keys(policyPrefixOf(folder))].flatMap((key) => {
    const body = records.record(key)?.body ?? null
    return body === null ? [] : [kinds.networkPolicy.read(body) ?? unreadablePolicy]
  })
}

function isolationLayers(spec: RestrictedSpec, records: PolicyRecords): Layer[] {
  return foldersOf(spec.id).flatMap((folder) => {
    const body = records.record(kinds.isolation.key(folder))?.body ?? null
    if (body === null) return []
    const allowed = [folder, ...(kinds.isolation.read(body)?.allow ?? [])]
    const inside: Rule = { peers: allowed.map((each) => ({ folder: each })) }
    const ports = publishedPorts(spec)
    return [ports.length > 0 ? [inside, { ports }] : [inside]]
  })
}

function publishedPorts({ tasks, services }: RestrictedSpec): PortRange[] {
  const hasNodePort = (name: string) =>
    services.some(({ port, nodePort }) => port === name && nodePort !== undefined)
  return tasks
    .flatMap(({ ports }) => ports)
    .filter((port) => isPublished(port) || hasNodePort(port.name))
    .map(({ name, protocol = 'tcp' }) => ({ name, protocol }))
}
