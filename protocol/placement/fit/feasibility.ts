/**
 * Whether a node may take a slot of a job, and if not, what is missing. The steward checks each candidate with it, and
 * each member checks its own node for system jobs.
 *
 * A refusal is a constant, or the constraint or wish itself. It becomes a `Reason` only when it is reported. Otherwise
 * each waiting slot would format 10,000 sentences on a full cluster of 10,000 nodes.
 */

import type { MemberId, Millis } from '../../base/id.ts'
import { unreachable } from '../../base/invariant.ts'
import type { MemberState } from '../../base/member-state.ts'
import type { Constraint } from '../../records/job/constraint.ts'
import { ownCores } from '../../records/job/device-amounts.ts'
import { type JobSpec, slotResources } from '../../records/job/job.ts'
import { add, type Dimension, type Resources, shortage } from '../../records/job/resources.ts'
import { keptVolumes, spaceOf } from '../../records/job/volume.ts'
import type { NodeBody } from '../../records/node.ts'
import type { Shortage } from '../../records/reason-facts.ts'
import type { Reason } from '../../records/reasons.ts'
import type { NetworkNeeds } from '../state/networking.ts'
import { attributeOf } from './attribute.ts'
import { deviceShortage, deviceShortages } from './devices.ts'
import type { GpuKind } from './fragmentation.ts'
import { countsSlots, type Occupancy } from './occupancy.ts'
import { matchesGlob } from './policy/glob.ts'
import { describeForbidden, forbiddenBy, type Wish } from './policy/rules.ts'
import { wishesOfJob } from './policy/wishes.ts'

/** What one slot of a job requires. It is computed once and then compared with many candidates. */
export interface SlotRequirements {
  readonly spec: JobSpec
  readonly need: Resources
  readonly runtimes: readonly Runtime[]
  /** What the policy of a node has to allow. */
  readonly wishes: readonly Wish[]
  /** For each `group-by`, all values of its attribute that present nodes have. */
  readonly groups: ReadonlyMap<string, ReadonlySet<string>>
  /** What a free GPU may be wanted for. */
  readonly gpuKinds: readonly GpuKind[]
  /** Undefined if the network of any node will do. */
  readonly network?: NetworkNeeds | undefined
  /** Undefined if no rule of `neighbours` concerns the job. */
  readonly neighbours?: NeighbourNeeds | undefined
}

export interface NeighbourNeeds {
  refusalOf(member: MemberId, own: Occupancy): Reason | undefined
  /** The weights of the preferences that the member does not meet. */
  penaltyOf(member: MemberId, own: Occupancy): number
}

export interface Candidate {
  readonly member: MemberId
  readonly state: MemberState | undefined
  readonly node: NodeBody | undefined
  readonly draining: boolean
  readonly cordoned?: boolean
  readonly free: Resources
}

/** The slot has a volume, and can only be where that is. */
export const volumeIsElsewhere = {
  code: 'volume-elsewhere',
  message: 'volume: the volume of the instance is on another node',
} as const

export const volumeIsNotCreated = {
  code: 'volume-unknown',
  message: 'volume: instance 0 of the job that owns the shared volume has to create it first',
} as const

export const volumeIsRolledBack = {
  code: 'volume-rolled-back',
  message: 'volume: its data is older than the cluster knows',
} as const
/** That of the slot is here, with more in it than its size, and the disk is full. */
export const volumeIsTooFull = {
  code: 'volume-full',
  message: 'volume: the disk is full, and the volume exceeds its size',
} as const

/** Each node has one volume of the job, and only one slot uses it at a time. */
export const volumeIsTaken = {
  code: 'volume-in-use',
  message: 'volume: another instance of the job uses the volume of the node',
} as const

type Runtime = NodeBody['runtimes'][number]
export type Refusal =
  | 'unknown'
  | 'suspect'
  | 'down'
  | 'left'
  | 'draining'
  | 'cordoned'
  | 'away'
  | Runtime
  | Dimension
  | 'devices'
  | Reason
  | Constraint
  | Wish

export type GroupedNode = Pick<Candidate, 'member' | 'node' | 'draining'>

/** Collects the groups of `group-by`, which needs to know the values of all nodes. */
export function groupsOf(
  { constraints }: JobSpec,
  nodes: () => Iterable<GroupedNode>,
): SlotRequirements['groups'] {
  const groups = new Map<string, Set<string>>()
  for (const { operator, attribute } of constraints) {
    if (operator !== 'group-by') continue
    const values = new Set<string>()
    for (const { member, node, draining } of nodes()) {
      const value = node && attributeOf(attribute, member, node)
      if (value !== undefined && !draining) values.add(value)
    }
    groups.set(attribute, values)
  }
  return groups
}

const noGroups: SlotRequirements['groups'] = new Map()

export function requirementsOf(
  spec: JobSpec,
  groups: SlotRequirements['groups'] = noGroups,
  gpuKinds: SlotRequirements['gpuKinds'] = [],
  network?: NetworkNeeds,
  neighbours?: NeighbourNeeds,
): SlotRequirements {
  const runtimes: Runtime[] = []
  if (spec.tasks.some((task) => task.process !== undefined)) runtimes.push('process')
  if (spec.tasks.some((task) => task.docker !== undefined)) runtimes.push('docker')
  return {
    spec,
    need: needOf(spec),
    runtimes,
    wishes: wishesOfJob(spec),
    groups,
    gpuKinds,
    network,
    neighbours,
  }
}

/** Returns why the candidate cannot take a slot now, or undefined when it can. */
export function refusalOf(
  requirements: SlotRequirements,
  candidate: Candidate,
  occupancy: Occupancy,
  now: Millis,
): Refusal | undefined {
  const unfit = unfitness(requirements, candidate, now)
  if (unfit !== undefined) return unfit
  const broken =
    requirements.spec.constraints.length === 0
      ? undefined
      : brokenBy(requirements, candidate, occupancy)
  return (
    broken ??
    requirements.neighbours?.refusalOf(candidate.member, occupancy) ??
    forbiddenBy(candidate.node?.policy, requirements.wishes) ??
    requirements.network?.refusalOf(candidate.member) ??
    shortage(requirements.need, candidate.free) ??
    deviceShortage(requirements.need, candidate.free, candidate.node?.devices)
  )
}

function needOf(spec: JobSpec): Resources {
  return add(slotResources(spec), spaceOf(keptVolumes(spec)))
}

export function lacksRoom(spec: JobSpec, free: Resources, node: NodeBody): boolean {
  const need = needOf(spec)
  return (shortage(need, free) ?? deviceShortage(need, free, node.devices)) !== undefined
}

/** Whether an instance would not fit even if the node were empty. */
export function isTooSmallFor(spec: JobSpec, node: NodeBody | undefined): boolean {
  return node !== undefined && lacksRoom(spec, node.capacity, node)
}

/** Whether the node meets the job's constraints, but is too small for it. */
export function isOutgrown(spec: JobSpec, member: MemberId, node: NodeBody | undefined): boolean {
  return isTooSmallFor(spec, node) && !isMisplaced(spec, member, node)
}

/** Returns the first constraint that forbids the candidate. */
export function brokenBy(
  { spec, groups }: Pick<SlotRequirements, 'spec' | 'groups'>,
  { member, node }: Pick<Candidate, 'member' | 'node'>,
  occupancy: Occupancy,
): Constraint | undefined {
  if (node === undefined) return undefined
  const facts = { occupancy, groups }
  return spec.constraints.find(
    (constraint) =>
      !isSatisfied(constraint, attributeOf(constraint.attribute, member, node), facts),
  )
}

/**
 * Whether the node is none for this job, whatever its other slots are. Constraints about the other slots are for new
 * allocations only. Otherwise a node that comes could move half of a job.
 */
export function isMisplaced(
  { constraints }: JobSpec,
  member: MemberId,
  node: NodeBody | undefined,
): boolean {
  if (constraints.length === 0 || node === undefined) return false
  const facts = { occupancy: none, groups: noGroups }
  return constraints.some(
    (each) =>
      isAboutNode(each) && !isSatisfied(each, attributeOf(each.attribute, member, node), facts),
  )
}

/** `cluster` with a value says where all slots have to be. */
function isAboutNode(constraint: Constraint): boolean {
  return !countsSlots(constraint) || (constraint.operator === 'cluster' && !!constraint.value)
}

const none: Pick<Occupancy, 'at' | 'valuesOf'> = { at: () => 0, valuesOf: () => new Map() }

function unfitness(
  requirements: SlotRequirements,
  candidate: Candidate,
  now: Millis,
): Refusal | undefined {
  const { state, node, draining, cordoned } = candidate
  if (state === undefined || (node === undefined && state === 'alive')) return 'unknown'
  if (state !== 'alive') return state
  if (node === undefined) return 'unknown'
  if (draining) return 'draining'
  if (cordoned) return 'cordoned'
  if (node.awayUntil !== null && node.awayUntil > now) return 'away'
  for (const runtime of requirements.runtimes) if (!node.runtimes.includes(runtime)) return runtime
  return undefined
}

interface ConstraintFacts {
  readonly occupancy: Pick<Occupancy, 'at' | 'valuesOf'>
  readonly groups: SlotRequirements['groups']
}

/** `value` is what the node has. Some operators look at where the job's other slots are. */
function isSatisfied(
  { attribute, operator, value: wanted = '' }: Constraint,
  value: string | undefined,
  { occupancy, groups }: ConstraintFacts,
): boolean {
  switch (operator) {
    case '=':
      return value === wanted
    case '!=':
      return value !== wanted
    case 'like':
      return value !== undefined && matchesGlob(wanted, value)
    case 'unlike':
      return value === undefined || !matchesGlob(wanted, value)
    case 'unique':
      return value !== undefined && occupancy.at(attribute, value) === 0
    case 'max-per':
      return value !== undefined && occupancy.at(attribute, value) < Number(wanted)
    case 'cluster':
      return value !== undefined && isTogether(occupancy.valuesOf(attribute), value, wanted)
    case 'group-by':
      return value !== undefined && isLeastFilled({ attribute, value, wanted }, occupancy, groups)
    default:
      return unreachable(operator)
  }
}

/**
 * `cluster`: all slots go where the attribute has the named value. Without a name, it is the value of the first slot.
 */
function isTogether(taken: ReadonlyMap<string, number>, value: string, wanted: string): boolean {
  if (wanted !== '') return value === wanted
  return taken.size === 0 || taken.has(value)
}

/** `group-by`: no group gets its second slot before each has its first. The value says how many groups there are. */
function isLeastFilled(
  { attribute, value, wanted }: { attribute: string; value: string; wanted: string },
  occupancy: ConstraintFacts['occupancy'],
  groups: SlotRequirements['groups'],
): boolean {
  const here = occupancy.at(attribute, value)
  if (here === 0) return true
  const expected = Math.max(1, Number(wanted) || 0)
  const taken = occupancy.valuesOf(attribute)
  if (taken.size < expected) return false
  for (const other of groups.get(attribute) ?? taken.keys())
    if (occupancy.at(attribute, other) < here) return false
  return true
}

/** Names all that is short, or somebody who asks for less of the first hears of the next. */
function describeShortages(first: Refusal, { free, node }: Candidate, need: Resources): Reason {
  const amounts = (['cpu', 'memory', 'disk'] as const)
    .filter((each) => each === first || need[each] > free[each])
    .map((resource) => ({ resource, needs: need[resource], free: Math.max(0, free[resource]) }))
  const shortages = [...amounts, ...deviceShortages(need, free, node?.devices)]
  const message = shortages.map(describeShortage).join(', ')
  return { code: 'insufficient-resources', shortages, message }
}

/** Returns `gpu: needs 0.5, 0.25 free`. */
function describeShortage({ resource, needs, free, isOffered = true }: Shortage): string {
  const setting = resource === ownCores ? '--cores' : '--devices'
  const hint = isOffered ? '' : ` (its agent offers none with ${setting})`
  return `${resource}: needs ${needs}, ${free} free${hint}`
}

const nodeRefusals = {
  unknown: { code: 'node-unknown', message: 'not known yet' },
  suspect: { code: 'node-suspect', message: 'suspect' },
  down: { code: 'node-down', message: 'down' },
  left: { code: 'node-left', message: 'left' },
  draining: { code: 'node-draining', message: 'draining' },
  cordoned: { code: 'node-cordoned', message: 'cordoned' },
  away: { code: 'node-away', message: 'away' },
} as const satisfies { readonly [refusal: string]: Reason }

/** Gives the refusal its code, its facts and a message such as `cpu: needs 2000, 500 free` or `draining`. */
export function describeRefusal(refusal: Refusal, candidate: Candidate, need: Resources): Reason {
  if (typeof refusal === 'object') {
    if ('code' in refusal) return refusal
    return 'rule' in refusal
      ? describeForbidden(refusal, candidate.node!.name, candidate.node!.policy!)
      : describeConstraint(refusal, candidate)
  }
  switch (refusal) {
    case 'cpu':
    case 'memory':
    case 'disk':
    case 'gpu':
    case 'devices':
      return describeShortages(refusal, candidate, need)
    case 'process':
    case 'docker':
      return { code: 'runtime-missing', runtime: refusal, message: `runtime: has no ${refusal}` }
    default:
      return nodeRefusals[refusal]
  }
}

export function portIsTaken(port: number): Reason {
  return { code: 'port-taken', port, message: `port ${port}: is taken by another allocation` }
}

function describeConstraint(constraint: Constraint, { member, node }: Candidate): Reason {
  const { attribute, operator, value } = constraint
  const actual = node && attributeOf(attribute, member, node)
  const rule = value === undefined ? operator : `${operator} ${value}`
  return {
    code: 'constraint-unmet',
    attribute,
    operator,
    ...(value !== undefined && { value }),
    ...(actual !== undefined && { actual }),
    message: `${attribute} ${rule}: is ${actual ?? 'not set'}`,
  }
}

export const noStateRoom: Reason = {
  code: 'no-state-room',
  message: 'no room in the replicated state: delete jobs or variables',
}
