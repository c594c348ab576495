/**
 * Finds out which machines the slots need that wait for room, and which nodes of pools are empty. The slots are packed
 * into machines that do not exist yet, the largest first, by the rules by which stewards choose nodes.
 */

import type { JobId, MemberId } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import type { Scope } from '../../contract/shards.ts'
import type { ClusterView, JobView, NodeView } from '../../contract/view.ts'
import { isEnded } from '../../records/allocation.ts'
import { wholeGpu } from '../../records/job/device-amounts.ts'
import { fixedPorts, type JobSpec, slotResources } from '../../records/job/job.ts'
import { isWithin } from '../../records/job/job-id.ts'
import { type Resources, subtract } from '../../records/job/resources.ts'
import type { NodeBody } from '../../records/node.ts'
import { excessOf, plus, useOf } from '../contention/use.ts'
import { describeRefusal, refusalOf, requirementsOf } from '../fit/feasibility.ts'
import { Occupancy } from '../fit/occupancy.ts'
import { isMeantFor } from '../host/admission.ts'
import { type PoolCordon, poolCordonOf, setAsideByPeople } from './cordon.ts'
import { type Pool, poolLabel } from './pool.ts'

export interface PoolsPlan {
  readonly pools: readonly PoolPlan[]
  /** Also those of nodes that have left their pools. */
  readonly cordons: readonly PoolCordon[]
  /** No new machine would help these slots. */
  readonly stuck: readonly {
    readonly job: JobId
    readonly slots: number
    readonly reason: string
  }[]
}

export interface PoolPlan {
  readonly pool: Pool
  /** How many nodes it has, and how many it should have. */
  readonly nodes: number
  readonly size: number
  /** How many of its nodes are down. Their machines may still be there. */
  readonly down: number
  /** The jobs whose slots would run on the new ones. */
  readonly jobs: readonly JobId[]
  /** These run nothing but system jobs, and have no volume. */
  readonly empty: readonly NodeView[]
  /** The empty nodes that a person has cordoned or drained, the earliest first. */
  readonly setAside: readonly NodeView[]
  /** Its nodes that an agent has cordoned to remove them. */
  readonly cordons: readonly PoolCordon[]
}

interface Waiting {
  readonly id: JobId
  readonly spec: JobSpec
  readonly slots: number
}

interface NewMachine {
  readonly member: MemberId
  readonly node: NodeBody
  free: Resources
  readonly ports: Set<number>
}

interface Growth {
  readonly pool: Pool
  readonly nodes: readonly NodeView[]
  readonly machines: NewMachine[]
  readonly jobs: Set<JobId>
}

/** With shards, a plan covers these jobs only after they have been loaded. */
export function scopesOfPlan(view: ClusterView): Scope[] {
  const waiting = view.shardedJobs({ prefix: '' }).filter((id) => view.job(id)?.waiting)
  return waiting.map((job) => ({ job }))
}

export function planPools(view: ClusterView, pools: readonly Pool[]): PoolsPlan {
  const jobs = view.jobs()
  const systemJobs = jobs.flatMap(({ activeSpec }) =>
    activeSpec.type === 'system' ? activeSpec : [],
  )
  const present = view.nodes().filter(({ state }) => isPresent(state))
  // The machines of nodes that have been missing for long are no longer in their pools.
  const down = view.nodes().filter(({ id, state }) => state === 'down' && view.memberState(id))
  const growths = pools.map((pool): Growth => {
    const nodes = present.filter(({ body }) => body?.labels[poolLabel] === pool.name)
    return { pool, nodes, machines: [], jobs: new Set() }
  })
  const stuck = withinLimits(waitingIn(view, jobs), view).flatMap((job) =>
    pack(job, growths, systemJobs, view),
  )
  const withVolumes = new Set(view.volumes().map(({ member }) => member))
  const isEmpty = ({ id: member }: NodeView) =>
    !withVolumes.has(member) &&
    !view.mayRunSharded(member) &&
    view
      .allocations({ member })
      .every(({ body }) => isEnded(body.state) || systemJobs.some(({ id }) => id === body.job))
  const cordons = present.flatMap((node) => poolCordonOf(node, view) ?? [])
  return {
    stuck,
    cordons,
    pools: growths.map(({ pool, nodes, machines, jobs }) => {
      const empty = nodes.filter(isEmpty)
      return {
        pool,
        nodes: nodes.length,
        jobs: [...jobs],
        size: Math.max(pool.min, nodes.length + machines.length),
        down: down.filter(({ body }) => body?.labels[poolLabel] === pool.name).length,
        empty,
        setAside: setAsideByPeople(empty, view),
        cordons: cordons.filter(({ node }) => nodes.includes(node)),
      }
    }),
  }
}

/** A slot that has a reason to wait, such as a secret, or that has a volume, is not helped by another machine. */
function waitingIn(view: ClusterView, jobs: readonly JobView[]): Waiting[] {
  const runsOf = ({ id, schedule }: JobView) =>
    schedule?.active
      ? view.runs(id).flatMap((run) => (run.scheduledAt && view.job(run.id)) || [])
      : []
  const bound = new Set(
    view.volumes().flatMap(({ job, slot, isOfNode }) => (isOfNode ? [] : `${job} ${slot}`)),
  )
  const waiting = [...jobs, ...jobs.flatMap(runsOf)].flatMap(
    ({ id, activeSpec: spec, waiting }) => {
      if (waiting === 0 || spec.type === 'system' || view.knowledgeOf(id) === 'unknown') return []
      const slots = view
        .why(id, 0)!
        .slots.filter(
          ({ slot, state, reason }) =>
            state === 'waiting' && !reason && !bound.has(`${id} ${slot}`),
        )
      return slots.length === 0
        ? []
        : [{ id, spec, slots: slots.length, need: slotResources(spec) }]
    },
  )
  return waiting.sort(
    ({ need: a }, { need: b }) => b.gpu - a.gpu || b.cpu - a.cpu || b.memory - a.memory,
  )
}

/** No machine is bought for slots that the limit of their folder would keep from it. */
function withinLimits(waiting: readonly Waiting[], view: ClusterView): Waiting[] {
  const folders = view.quotas().quotas.map(({ folder, limit = {}, used }) => {
    return { folder, limit, held: { ...used, gpu: Math.round(used.gpu * wholeGpu) } }
  })
  return waiting.flatMap((job) => {
    const own = folders.filter(({ folder }) => isWithin(folder, job.id))
    const use = useOf(slotResources(job.spec))
    let slots = 0
    for (; slots < job.slots && !own.some(({ limit, held }) => excessOf(use, limit, held)); slots++)
      for (const each of own) each.held = plus(each.held, use)
    return slots === 0 ? [] : [{ ...job, slots }]
  })
}

/** Gives the slots of the job to new machines. Returns those that are left. */
function pack(
  { id, spec, slots }: Waiting,
  growths: readonly Growth[],
  systemJobs: readonly JobSpec[],
  view: ClusterView,
): PoolsPlan['stuck'] {
  const requirements = requirementsOf(spec)
  const made = new Map<MemberId, NodeBody>()
  const occupancy = new Occupancy(spec, (member) => made.get(member) ?? view.node(member)?.body)
  for (const { member, state } of view.allocations({ job: id }))
    if (state !== 'lost' && !isEnded(state)) occupancy.add(member)
  const ports = fixedPorts(spec)
  let left = slots
  /** Returns why the machine takes no more. */
  const fill = (machine: NewMachine): string | undefined => {
    made.set(machine.member, machine.node)
    for (; left > 0; left--) {
      const candidate = { ...machine, state: 'alive', draining: false } as const
      const refusal = refusalOf(requirements, candidate, occupancy, 0)
      if (refusal !== undefined)
        return describeRefusal(refusal, candidate, requirements.need).message
      if (ports.some((port) => machine.ports.has(port))) return 'its port is taken'
      for (const port of ports) machine.ports.add(port)
      machine.free = subtract(machine.free, requirements.need)
      occupancy.add(machine.member)
    }
    return undefined
  }
  const reasons = growths.map((growth) => {
    const { pool, nodes, machines, jobs } = growth
    const before = left
    for (const machine of machines) fill(machine)
    let reason = `it may have only ${pool.max} machines`
    while (left > 0 && nodes.length + machines.length < pool.max) {
      const [machine, without] = [newMachine(growth, systemJobs), left]
      const refusal = fill(machine)
      if (left < without) machines.push(machine)
      else {
        reason = refusal!
        break
      }
    }
    if (left < before) jobs.add(id)
    return `${pool.name}: ${reason}`
  })
  return left === 0 ? [] : [{ job: id, slots: left, reason: reasons.join('; ') }]
}

/** The system jobs come first on it. The file may promise more than the real machines offer, and then those count. */
function newMachine({ pool, nodes, machines }: Growth, systemJobs: readonly JobSpec[]): NewMachine {
  const { name, disk, devices, runtimes } = pool
  const real = (of: 'cpu' | 'memory' | 'gpu') => nodes.map(({ body }) => body!.capacity[of])
  const [cpu, memory, gpu] = (['cpu', 'memory', 'gpu'] as const).map((of) =>
    nodes.length === 0 ? pool[of] : Math.min(pool[of], Math.max(...real(of))),
  ) as [number, number, number]
  const member = `a new node ${machines.length + 1} of ${name}`
  const node: NodeBody = {
    ...{ name: member, addresses: [], host: '', version: '', awayUntil: null, runtimes, devices },
    labels: { ...pool.labels, [poolLabel]: name },
    capacity: { cpu, memory, disk, gpu },
  }
  const own = systemJobs.filter((spec) => isMeantFor(spec, member, node, 0))
  const free = own.map((spec) => slotResources(spec)).reduce(subtract, node.capacity)
  return { member, node, free, ports: new Set(own.flatMap(fixedPorts)) }
}
