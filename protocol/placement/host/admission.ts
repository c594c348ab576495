/**
 * The rules by which a member takes a slot or declines it. They keep every node within its capacity, whatever the
 * steward believed when it asked: what the node's allocations take that have not ended, plus the new slot, must fit.
 * Everybody else only guesses how much room the node has.
 *
 * Only this node is checked. Constraints about the job's other slots, such as `unique` and `spread`, are left to the
 * steward, which sees all of them.
 */

import type { JobId, MemberId, Millis, Stamp } from '../../base/id.ts'
import { remembered } from '../../base/remembered.ts'
import { type AllocationBody, isEnded } from '../../records/allocation.ts'
import { fixedPorts, type JobSpec, slotResources, stablePortNames } from '../../records/job/job.ts'
import { allocationIdOf } from '../../records/job/job-id.ts'
import { add, noResources, type Resources } from '../../records/job/resources.ts'
import { hasVolumesOf, sharedVolumes } from '../../records/job/volume.ts'
import type { NodeBody } from '../../records/node.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Succession } from '../../records/rebalance.ts'
import type { WriteClass } from '../../records/write-class.ts'
import { withChosenGpu } from '../fit/devices.ts'
import {
  describeRefusal,
  lacksRoom,
  noStateRoom,
  portIsTaken,
  refusalOf,
  requirementsOf,
  type SlotRequirements,
} from '../fit/feasibility.ts'
import { countsSlots, Occupancy } from '../fit/occupancy.ts'
import { cancelledReason } from '../job/batch-end.ts'
import type { Job } from '../job/job.ts'
import { type JobVersion, versionOf } from '../job/proven-version.ts'
import { isStrict } from '../job/strict.ts'
import { stablePorts } from '../state/numbered-ports.ts'
import type { Placed } from '../state/placed.ts'
import { newStatus } from '../tasks/task-state.ts'
import type { OwnVolumes, TakenVolumes } from '../volumes/own-volumes.ts'
import type { OwnAddresses } from './mesh-addresses.ts'
import type { Reservations } from './reservations.ts'

/** What this member knows of itself when it decides. */
export interface OwnState {
  readonly member: MemberId
  readonly node: NodeBody
  readonly isLeaving: boolean
  readonly isDraining: boolean
  /** It takes no slot that a steward places. System jobs, which each node places itself, are not affected. */
  readonly isCordoned: boolean
  /** True once it is known which tasks run here, and all that nobody wants have ended. */
  readonly isSettled: boolean
  /** Whether older records of the job may still be on their way to this node. */
  mayLackRecordsOf(job: Job, now: Millis): boolean
  readonly canPersist: boolean
  lacksRoomFor(kind: WriteClass): boolean
  /** The capacity of the node without what its allocations take that have not ended. */
  readonly free: Resources
  /** The host ports of those allocations. */
  hostPorts(): ReadonlySet<number>
  /** Whether the member is another agent of this machine. The two share its ports. */
  isOnThisMachine(member: MemberId): boolean
  /** On all members, by slot and age. */
  allocationsOf(job: JobId): readonly Placed[]
  /** Returns why the job cannot begin, if it names a secret that is not set. */
  missingDocument(version: JobVersion): Reason | undefined
  /** Returns why the version may not begin here, if it is quarantined. */
  quarantineOf(job: JobId, version: JobVersion, now: Millis): Reason | undefined
  refusalOfNeighbours(spec: JobSpec, slot: Pick<WantedSlot, 'job' | 'slot'>): Reason | undefined
  readonly volumes: Pick<OwnVolumes, 'refusal' | 'holds' | 'heldBy' | 'portsOf'>
  readonly addresses: Pick<OwnAddresses, 'refusal'>
  readonly reservations: Pick<Reservations, 'refusal' | 'portsFor'>
}

interface WantedSlot {
  readonly job: string
  readonly slot: number
  readonly version: string
  readonly specHash: string
  readonly allocation: string
}

export interface NewSlot extends WantedSlot {
  readonly failures: number
  readonly tries?: number | undefined
  readonly succeeds?: Succession | undefined
  readonly hasMoved?: boolean | undefined
  readonly ended: readonly string[]
}

/** Returns why this member declines the slot, or undefined when it takes it. */
export function refusalToHost(
  wanted: WantedSlot,
  job: Job | undefined,
  own: OwnState,
  now: Millis,
): Reason | undefined {
  const asked = versionOf(job, wanted.specHash)
  return (
    refusalNow(own) ??
    (own.isCordoned ? { code: 'node-cordoned', message: 'cordoned' } : undefined) ??
    refusalOfRequest(wanted, asked) ??
    (asked && refusalWhileCatchingUp(asked, wanted, own, now)) ??
    (asked && refusalToBegin(asked, wanted, own, now))
  )
}

/** Without the earlier records of the slot, it would get an empty volume or new stable ports. */
function refusalWhileCatchingUp(
  job: Job,
  slot: WantedSlot,
  own: OwnState,
  now: Millis,
): Reason | undefined {
  const { spec } = job
  const hasState =
    hasVolumesOf('slot', spec) || sharedVolumes(spec).length > 0 || stablePortNames(spec).length > 0
  if (!hasState || !own.mayLackRecordsOf(job, now) || own.volumes.holds(spec, slot))
    return undefined
  return {
    code: 'node-starting',
    message:
      'the node is still catching up with the cluster; if nodes are lost, run `starling nodes forget`',
  }
}

/** Returns why this member takes no slot of any job now. */
export function refusalNow(own: OwnState): Reason | undefined {
  if (own.isLeaving) return { code: 'node-leaving', message: 'leaving' }
  if (own.isDraining) return { code: 'node-draining', message: 'draining' }
  if (!own.isSettled)
    return { code: 'node-starting', message: 'the agent is still recovering its tasks' }
  if (!own.canPersist) return { code: 'storage-failed', message: 'cannot write to its disk' }
  return undefined
}

/** Returns what is wrong with the request, as far as this member knows the job. */
function refusalOfRequest(wanted: WantedSlot, job: Job | undefined): Reason | undefined {
  if (job === undefined) return outdated('job is not known here yet')
  if (job.spec.type === 'system') return outdated('a system job is placed by each node for itself')
  if (job.scheduled?.end !== undefined) return outdated('that run has ended')
  if (job.isCancelled) return cancelledReason
  if (wanted.slot >= job.count)
    return outdated(`instance ${wanted.slot} is over the count of ${job.count}`)
  if (!isAllocationId(wanted)) return outdated('the allocation has the name of another instance')
  return undefined
}

function outdated(message: string): Reason {
  return { code: 'request-outdated', message }
}

/** Returns why an allocation of the slot cannot begin here now. */
export function refusalToBegin(
  version: JobVersion,
  slot: Pick<WantedSlot, 'job' | 'slot'>,
  own: OwnState,
  now: Millis,
): Reason | undefined {
  const { spec } = version
  const { free, volumes } = own
  const instances = own.allocationsOf(slot.job)
  const ports = { hostPorts: () => portsOfMachine(spec, instances, own) }
  const stable = stablePorts(spec, slot.slot, instances, volumes.portsOf(spec, slot))
  const withVolumes = { ...own, ...ports, free: add(free, volumes.heldBy(spec, slot)) }
  return (
    own.missingDocument(version) ??
    own.quarantineOf(slot.job, version, now) ??
    volumes.refusal(spec, slot, now) ??
    own.reservations.refusal(spec) ??
    own.refusalOfNeighbours(spec, slot) ??
    refusalOfSpec(spec, withVolumes, now) ??
    own.addresses.refusal(spec) ??
    refusalOfPorts(Object.values(stable), ports) ??
    refusalOfState(slot.slot, instances, own)
  )
}

/** Other nodes must have room for the records of the instance. */
function refusalOfState(
  slot: number,
  instances: readonly Placed[],
  own: OwnState,
): Reason | undefined {
  if (!own.lacksRoomFor('instance')) return undefined
  const wasHere = instances.some(({ member, body }) => member === own.member && body.slot === slot)
  if (wasHere && !own.lacksRoomFor('replacement')) return undefined
  return noStateRoom
}

/** The ports that are taken here, and those that other agents of this machine have given to instances of the job. */
function portsOfMachine(
  spec: JobSpec,
  instances: readonly Placed[],
  own: OwnState,
): ReadonlySet<number> {
  const beside = instances.filter(
    ({ member, body }) => !isEnded(body.state) && own.isOnThisMachine(member),
  )
  const kept = own.reservations.portsFor(spec)
  const here = [...own.hostPorts()].filter((port) => !kept.has(port))
  return new Set([...here, ...beside.flatMap(({ body }) => Object.values(body.ports))])
}

/** Returns why the job cannot run on this node, or why there is no room for it now. */
export function refusalOfSpec(
  spec: JobSpec,
  own: Pick<OwnState, 'member' | 'node' | 'free' | 'isDraining' | 'hostPorts'>,
  now: Millis,
): Reason | undefined {
  const requirements = ownRequirements(spec)
  const { member, node, free, isDraining: draining } = own
  const candidate = { member, state: 'alive', node, draining, free } as const
  const refusal = refusalOf(
    requirements,
    candidate,
    new Occupancy(requirements.spec, () => undefined),
    now,
  )
  if (refusal !== undefined) return describeRefusal(refusal, candidate, requirements.need)
  return refusalOfPorts(fixedPorts(spec), own)
}

function refusalOfPorts(
  wanted: readonly number[],
  own: Pick<OwnState, 'hostPorts'>,
): Reason | undefined {
  const held = wanted.length === 0 ? noPorts : own.hostPorts()
  const taken = wanted.find((port) => held.has(port))
  return taken === undefined ? undefined : portIsTaken(taken)
}

/**
 * Returns why a system job that runs here has to stop. A lack of room does not count, because the job has its room
 * already. Neither does an engine that is away for a moment, nor a policy, which only decides what starts.
 */
export function ineligibility(spec: JobSpec, own: OwnState, now: Millis): Reason | undefined {
  if (own.isDraining) return { code: 'node-draining', message: 'the node is draining' }
  const node: NodeBody = { ...own.node, runtimes: ['process', 'docker'], policy: undefined }
  const free = own.node.capacity
  return refusalOfSpec(spec, { ...own, node, free, hostPorts: () => noPorts }, now)
}

/** A healthy instance of a system job is not stopped for a version that would find no room. */
export function fitsInstead(
  spec: JobSpec,
  old: AllocationBody,
  { free, volumes, node }: OwnState,
): boolean {
  const room = add(add(free, old.resources), volumes.heldBy(spec, old))
  return !old.healthy || !lacksRoom(spec, room, node)
}

/** Whether a system job is meant to run on the node. The node need not have room for it now. */
export function isMeantFor(spec: JobSpec, member: MemberId, node: NodeBody, now: Millis): boolean {
  const requirements = ownRequirements(spec)
  const empty = { member, state: 'alive', node, draining: false, free: node.capacity } as const
  return (
    refusalOf(requirements, empty, new Occupancy(requirements.spec, () => undefined), now) ===
    undefined
  )
}

/** What an allocation has from the beginning. */
interface HeldBefore {
  readonly ports?: AllocationBody['ports'] | undefined
  readonly volumes?: TakenVolumes | undefined
  /** What the node has free, which decides the GPU that gives a share. */
  readonly free?: Resources
}

/**
 * The record of a new allocation. What its tasks take never changes, even if a later version asks for less. `ports`
 * are those whose numbers the slot keeps.
 */
export function newAllocation(
  wanted: Omit<NewSlot, 'ended'>,
  spec: JobSpec,
  createdStamp: Stamp,
  { ports = {}, volumes, free = noResources }: HeldBefore = {},
): AllocationBody {
  const { job, slot, version, specHash, allocation: id, failures, tries = 0 } = wanted
  const revision = spec.tasks[0]?.revision
  const progress = spec.type === 'batch' ? { tries } : { proven: false }
  return {
    id,
    job,
    slot,
    version,
    specHash,
    ...(revision !== undefined && { revision }),
    state: 'pending',
    healthy: false,
    ...(isStrict(spec) && { isStrict: true }),
    ...(wanted.succeeds && { succeeds: wanted.succeeds }),
    ...(wanted.hasMoved && { hasMoved: true }),
    resources: withChosenGpu(slotResources(spec), free),
    ports,
    ...(volumes && { volumes: volumes.ids }),
    tasks: spec.tasks.map((task) => newStatus(task, volumes?.arePrepared)),
    createdStamp,
    runningSince: null,
    reason: null,
    failures,
    ...progress,
  }
}

/** Whether the steward has named the allocation after its slot. Any other name could be that of another allocation. */
function isAllocationId({ job, slot, allocation }: WantedSlot): boolean {
  const digits = allocation.slice(-8)
  return /^[0-9a-f]{8}$/.test(digits) && allocation === allocationIdOf(job, slot, digits)
}

const noPorts: ReadonlySet<number> = new Set()

/** What a slot requires of its own node, whatever the job's other slots are. */
const ownRequirements = remembered((spec: JobSpec): SlotRequirements => {
  const constraints = spec.constraints.filter((constraint) => !countsSlots(constraint))
  return requirementsOf({ ...spec, constraints })
})
