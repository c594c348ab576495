/** Where the instances of a job are reached, for tasks that have to know each other, such as those of a database. */
import type { JobId } from '../../../protocol/base/id.ts'
import type { MeshViews } from '../../../protocol/contract/mesh.ts'
import type { AllocationView, ClusterView } from '../../../protocol/contract/view.ts'
import { isLive } from '../../../protocol/records/allocation.ts'
import { stablePortNames } from '../../../protocol/records/job/job.ts'
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import { variableOf } from '../../../protocol/records/job/placeholder.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { nodeAddressIn } from '../../../protocol/records/mesh-range.ts'
import { formatHostPort } from '../../cluster/network/wire/address.ts'

/** An environment has room for 128 KiB in one variable: 4,000 × 22 characters are 86 KiB. */
const peersMax = 4000

type View = Pick<ClusterView, 'allocations' | 'job' | 'jobIds' | 'specs' | 'node' | 'volumes'> &
  MeshViews

/** A slot, or the node of a system job's instance. */
type InstanceKey = number | string

/** Most tasks do not ask, and then nobody looks. */
export function asksForPeers(task: TaskSpec): boolean {
  return /\{starling\.peers\.|PEERS_/.test(JSON.stringify(task))
}

/**
 * Returns, for each port of the job, the addresses of its instances, healthy or not, in the order of their slots. A
 * slot that does not run now is among them by its stable ports, if it has a volume and so comes back to the same node.
 * Those who start meanwhile know it then, too. A system job has the same slot on each node, so it is listed by node.
 */
export function peersOf(view: View, job: JobId): { readonly [port: string]: string } {
  const isSystem = view.specs(job)?.spec.type === 'system'
  const keyOf = (slot: number, member: string): InstanceKey => (isSystem ? member : slot)
  const peers = new Map<string, Map<InstanceKey, string>>()
  const add = (
    key: InstanceKey,
    host: string | undefined,
    ports: { readonly [name: string]: number },
  ) => {
    if (host === undefined) return
    for (const [name, port] of Object.entries(ports)) {
      const bySlot = peers.get(name) ?? new Map<InstanceKey, string>()
      peers.set(name, bySlot.set(key, formatHostPort({ host, port })))
    }
  }
  const allocations = view.allocations({ job }).slice(0, peersMax)
  for (const { slot, member, ports } of restingPlaces(view, job, allocations))
    add(keyOf(slot, member), nextHostOf(view, member), ports)
  // While a slot gets a new instance, the newer one counts.
  for (const { body, member } of allocations)
    if (isLive(body.state)) add(keyOf(body.slot, member), view.hostOf({ member, body }), body.ports)
  return Object.fromEntries([...peers].map(([name, bySlot]) => [name, listed(bySlot)]))
}

/** Where the ports of the next instance on the member will be reached. */
function nextHostOf(view: View, member: string): string | undefined {
  const block = view.meshSetting()?.isOn ? view.blockOf(member) : undefined
  return block === undefined ? view.node(member)?.body?.host : nodeAddressIn(block)
}

function listed(bySlot: ReadonlyMap<InstanceKey, string>): string {
  const inOrder = [...bySlot].sort(([a], [b]) => (a < b ? -1 : 1))
  return inOrder.map(([, address]) => address).join(',')
}

/** The volumes of the job to which its slots come back. A volume gets the stable ports only when its user has ended. */
function restingPlaces(view: View, job: JobId, allocations: readonly AllocationView[]) {
  const found = view.job(job)
  if (found === undefined) return []
  const { count, activeSpec } = found
  const names = stablePortNames(activeSpec)
  const portsById = new Map(allocations.map(({ body }) => [body.id, body.ports]))
  const stablePortsOf = (user: string | null) =>
    Object.entries(portsById.get(user ?? '') ?? {}).filter(([name]) => names.includes(name))
  return view
    .volumes(job)
    .filter(
      (each) =>
        each.slot < count &&
        !each.isOfNode &&
        each.state !== 'left-behind' &&
        each.state !== 'deleted',
    )
    .map(({ slot, member, ports, allocation }) => ({
      slot,
      member,
      ports: { ...ports, ...Object.fromEntries(stablePortsOf(allocation)) },
    }))
}

/**
 * Returns, for each service of which the task asks that, where the instances are reached that can offer it, healthy or
 * not. Only the first port of a job counts that it offers by that name.
 */
export function endpointsFor(
  view: View,
  job: JobId,
  task: TaskSpec,
): { readonly [service: string]: string } {
  const found = new Map<string, string[]>()
  for (const { id, name, port } of askedOffers(view, job, task))
    found.set(name, (found.get(name) ?? []).concat(peersOf(view, id)[port] ?? []))
  const entries = [...found].filter(([, addresses]) => addresses.length > 0)
  return Object.fromEntries(entries.map(([name, addresses]) => [name, addresses.join(',')]))
}

interface Offer {
  readonly id: JobId
  readonly name: string
  readonly port: string
}

/** Returns the jobs that offer a service whose endpoints the task asks for. */
export function askedOffers(view: View, job: JobId, task: TaskSpec): Offer[] {
  const text = JSON.stringify(task)
  if (!/\{starling\.endpoints\.|ENDPOINTS_/.test(text)) return []
  const isWanted = (service: string): boolean =>
    text.includes(`{starling.endpoints.${service}}`) ||
    text.includes(variableOf(`endpoints.${service}`))
  const folder = folderOf(job)
  const near = view.jobIds(folder && `${folder}/`).filter((each) => folderOf(each) === folder)
  return near.flatMap((id) =>
    [...Map.groupBy(view.specs(id)!.spec.services, ({ name }) => name)]
      .filter(([name]) => isWanted(name))
      .map(([name, [first]]) => ({ id, name, port: first!.port })),
  )
}
