/** Decides whether a node is well with its new agent, by comparing what the API says before and after. */
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Allocation } from '../../api/allocations.ts'
import type { Cluster } from '../../api/cluster.ts'
import type { Node } from '../../api/nodes.ts'

type Task = Pick<
  Allocation['tasks'][number],
  'name' | 'restarts' | 'pid' | 'containerId' | 'role' | 'reason'
>

/** An agent of any version has to tell this much, or nobody can upgrade to it. */
export interface Sight {
  readonly cluster: Pick<Cluster, 'members' | 'storageFailed' | 'servicePath'>
  readonly node: Pick<Node, 'runtimes' | 'address' | 'addresses'>
  /** These are the names of the nodes that have the new version and are down. */
  readonly downWithVersion: readonly string[]
  readonly unreadableJobs: readonly string[]
  readonly allocations: readonly (Pick<Allocation, 'id' | 'job' | 'slot' | 'state' | 'healthy'> & {
    readonly tasks: readonly Task[]
  })[]
}

export interface Fault {
  readonly reason: string
  /** A fault that is not final may pass by itself, as when the agent has not found the others yet. */
  readonly isFinal: boolean
}

/** A task that was restarted within this time may well end again, whatever the agent does. */
const calmMs = 600_000

/** Returns the allocations of this node by which a new agent is judged. Batches are not, since they end anyway. */
export function steadyAllocations(view: ClusterView): string[] {
  const calmSince = view.time() - calmMs
  return view
    .allocations({ member: view.self })
    .map(({ body }) => body)
    .filter(({ state, healthy }) => state === 'running' && healthy)
    .filter(({ job }) => (view.job(job)?.spec.type ?? 'batch') !== 'batch')
    .filter(({ tasks }) => tasks.every((each) => !each.restarts || each.startedAt! < calmSince))
    .map(({ id }) => id)
}

/** `before` has only the steady allocations. Returns the worst fault, or undefined if the node is well. */
export function faultIn(before: Sight, now: Sight): Fault | undefined {
  const [final] = [...endedTasks(before, now), ...unreadableJobs(before, now)]
  if (final !== undefined) return { reason: final, isFinal: true }
  const [passing] = [...lostAbilities(before, now), ...sickAllocations(before, now)]
  return passing === undefined ? undefined : { reason: passing, isFinal: false }
}

/** An allocation that has gone or is being stopped was scaled down, moved or replaced, which the cluster may do. */
function pairs(before: Sight, now: Sight) {
  return before.allocations.flatMap((was) => {
    const is = now.allocations.find(({ id }) => id === was.id)
    const isWanted = is !== undefined && is.state !== 'stopping' && is.state !== 'complete'
    return isWanted ? [{ was, is, name: `${was.job}/${was.slot}` }] : []
  })
}

function endedTasks(before: Sight, now: Sight): string[] {
  const lifeOf = (task?: Task) => `${task?.restarts} ${task?.containerId ?? task?.pid}`
  return pairs(before, now).flatMap(({ was, is, name }) => {
    const isSame = (task: Task) =>
      lifeOf(task) === lifeOf(is.tasks.find((each) => each.name === task.name))
    const ended = was.tasks.find((task) => task.role === undefined && !isSame(task))
    if (ended !== undefined) {
      const { reason = 'unknown reason' } = is.tasks.find((each) => each.name === ended.name) ?? {}
      return [
        `the task ${ended.name} of ${name} did not keep running (${reason}), perhaps for an unrelated reason`,
      ]
    }
    return is.state === 'failed' ? [`${name} has failed`] : []
  })
}

function sickAllocations(before: Sight, now: Sight): string[] {
  const sick = pairs(before, now).filter(({ is }) => !is.healthy)
  return sick.map(({ name }) => `${name} was no longer healthy`)
}

function unreadableJobs(before: Sight, now: Sight): string[] {
  const added = now.unreadableJobs.filter((job) => !before.unreadableJobs.includes(job))
  const advice = 'remove the fields that only the later version knows'
  return added.length === 0
    ? []
    : [`the agent could not read the jobs ${added.join(', ')}: ${advice}`]
}

function lostAbilities(before: Sight, now: Sight): string[] {
  const othersOf = ({ cluster: { members } }: Sight) => members.alive + members.suspect - 1
  const [knew, knows] = [othersOf(before), othersOf(now)]
  const hasAddresses = ({ cluster }: Sight) => cluster.servicePath !== 'host-ports'
  const lost = before.node.runtimes.filter((runtime) => !now.node.runtimes.includes(runtime))
  // A version may get on with the old one, and not with itself.
  const missed = now.downWithVersion.filter((name) => !before.downWithVersion.includes(name))
  const [address = ''] = before.node.addresses
  const faults: [boolean, string][] = [
    [2 * knows < knew, `the agent reached only ${knows} of the ${knew} other nodes`],
    [missed.length > 0, `the agent did not reach ${missed.join(', ')}, which has the same version`],
    [!now.node.addresses.includes(address), `the agent was unreachable at ${before.node.address}`],
    [now.cluster.storageFailed, 'the agent could not write to its disk'],
    [
      hasAddresses(before) && !hasAddresses(now),
      'the agent did not serve the virtual IPs of services',
    ],
    [lost.length > 0, `the agent lacked the runtime ${lost.join(' and ')}`],
  ]
  return faults.flatMap(([isSo, reason]) => (isSo ? [reason] : []))
}
