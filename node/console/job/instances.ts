/** The instances of a job as its page lists them: what runs, what has failed, and the slots that wait. */

import type { Allocation } from '../../api/allocations.ts'
import { duration } from '../../client/units.ts'
import type { Slot } from '../jobs/refusals.ts'
import { compareStates, type State } from '../parts/states.ts'
import type { Facts } from './facts.ts'

export interface Instance {
  /** The id of its allocation, or if there is none, its name. */
  readonly id: string
  /** The number of its slot, or for a job that has one on each node, the name of the node. */
  readonly name: string
  readonly node: string | undefined
  /** Undefined while nothing runs there. */
  readonly version: string | undefined
  readonly state: State
  /** What deviates. Empty while all is well. */
  readonly text: string
  /** When it last began to run. */
  readonly since: number | undefined
  readonly restarts: number
  readonly allocation: Allocation | undefined
  /** Why it is there, or what it waits for. */
  readonly slot: Slot | undefined
}

const liveStates = ['pending', 'starting', 'running', 'stopping']

/** `instance 3`, or for a job that has one on each node, `the instance on n1`. */
export function nameInText({ name, node }: Instance): string {
  return name === node ? `the instance on ${name}` : `instance ${name}`
}

/** Sorted by version, the newest first, and there the worst first. */
export function listInstances(facts: Facts, now = Date.now()): Instance[] {
  const { job, allocations, why } = facts
  const isSystem = job.type === 'system'
  const placeOf = (each: Allocation) => (isSystem ? each.node : String(each.slot))
  const slots = new Map(
    why.slots
      .filter((slot) => !isSystem || isMeantForNode(slot))
      .map((slot) => [isSystem ? nodeOf(slot) : `${slot.slot}`, slot]),
  )
  const live = allocations.filter(({ state }) => liveStates.includes(state))
  const held = new Set(live.map(placeOf))
  // The last that has ended tells how the work of its slot went.
  const ended = new Map(
    allocations
      .filter((each) => !held.has(placeOf(each)) && slots.has(placeOf(each)))
      .map((each) => [placeOf(each), each]),
  )
  const empty = [...slots].filter(([name]) => !held.has(name) && !ended.has(name))
  const rows = [
    ...[...live, ...ended.values()].map((each) =>
      ofAllocation(placeOf(each), each, slots.get(placeOf(each)), facts, now),
    ),
    ...empty.map(([name, slot]) =>
      ofEmptySlot(name, isSystem ? { ...slot, node: name } : slot, now),
    ),
  ]
  return rows.sort(compare)
}

/**
 * The one that somebody has chosen, or else the worst. It stays the same when another gets worse, since somebody may
 * read its log or be about to replace it. One that is replaced is followed by what takes its place.
 */
export function chooseInstance(
  instances: readonly Instance[],
  asked: string | null,
  last: Instance | undefined,
): Instance | undefined {
  const isBad = ({ state }: Instance) => state === 'failing' || state === 'waiting'
  return (
    instances.find(({ id }) => id === asked) ??
    instances.find(({ id }) => id === last?.id) ??
    instances.find(({ name }) => name === last?.name) ??
    instances.find(isBad) ??
    instances[0]
  )
}

/** What has taken the place of an instance that is gone. Undefined while it runs, and until another one does. */
export function successorOf(
  opened: Instance | undefined,
  instances: readonly Instance[],
): Instance | undefined {
  const running = instances.filter(({ allocation }) => allocation?.state === 'running')
  if (running.some(({ id }) => id === opened?.id)) return undefined
  return running.find(({ name }) => name === opened?.name) ?? running[0]
}

export const countMax = 10_000

/** Undefined for what is no number of instances. */
export function readCount(text: string): number | undefined {
  const count = /^\s*\d{1,5}\s*$/.test(text) ? Number(text) : Number.NaN
  return count <= countMax ? count : undefined
}

/** What somebody has drained or cordoned needs no instance. */
function isMeantForNode({ node, candidates }: Slot): boolean {
  const code = candidates[0]?.cause?.code
  return node !== undefined || (code !== 'node-draining' && code !== 'node-cordoned')
}

/** A slot of a system job that waits has its node as the only candidate. */
function nodeOf({ node, candidates }: Slot): string {
  return node ?? candidates[0]?.node ?? ''
}

function compare(a: Instance, b: Instance): number {
  return (
    numberOf(b.version) - numberOf(a.version) ||
    compareStates(a.state, b.state) ||
    a.name.localeCompare(b.name, 'en', { numeric: true })
  )
}

/** What waits has no version yet, and stands on top. */
function numberOf(version: string | undefined): number {
  return version === undefined ? Infinity : Number.parseInt(version, 10)
}

function ofAllocation(
  name: string,
  allocation: Allocation,
  slot: Slot | undefined,
  { job }: Facts,
  now: number,
): Instance {
  const { node, current, tasks, runningSince } = allocation
  const { state, text } = conditionOf(allocation, job.type === 'batch')
  const again = state === 'failing' && slot?.state === 'backing-off' ? againIn(slot, now) : ''
  return {
    id: allocation.id,
    name,
    node,
    // A change that needs no restart has brought the instance to the version that runs now.
    version: current ? (job.deployment?.runs ?? job.version) : allocation.version,
    state,
    text: [text, again].filter((part) => part !== '').join('; '),
    since: runningSince,
    restarts: tasks.reduce((sum, { restarts }) => sum + restarts, 0),
    allocation,
    slot,
  }
}

interface Condition {
  readonly state: State
  readonly text: string
}

function conditionOf(allocation: Allocation, isBatch: boolean): Condition {
  const { state, healthy, comingUp, trouble, stage, handoff } = allocation
  const reason = allocation.cause?.message ?? allocation.reason
  // Many programs need a while before they answer their checks.
  if (comingUp && trouble !== undefined)
    return { state: 'working', text: `not healthy yet: ${trouble}` }
  switch (state) {
    case 'complete':
      return isBatch ? { state: 'healthy', text: 'complete' } : { state: 'gone', text: 'stopped' }
    case 'failed':
      return { state: 'failing', text: reason ?? 'failed' }
    case 'lost':
      return { state: 'failing', text: 'lost: node down' }
    case 'stopping':
      return { state: 'gone', text: stage ?? 'stopping' }
    case 'running':
      if (trouble !== undefined) return { state: 'failing', text: trouble }
      if (handoff)
        return { state: handoff.state === 'refused' ? 'failing' : 'working', text: stage! }
      if (isBatch) return { state: 'working', text: '' }
      return healthy
        ? { state: 'healthy', text: '' }
        : { state: 'working', text: 'not healthy yet' }
    default:
      return trouble === undefined
        ? { state: 'working', text: reason ?? stage ?? 'starting' }
        : { state: 'failing', text: trouble }
  }
}

function ofEmptySlot(name: string, slot: Slot, now: number): Instance {
  const { node, state, reason } = slot
  const isFailing = state === 'failed' || state === 'backing-off'
  const said = state === 'placing' ? 'scheduling' : (reason ?? 'waiting for a node')
  return {
    id: name,
    name,
    node,
    version: undefined,
    state: isFailing ? 'failing' : state === 'complete' ? 'healthy' : 'waiting',
    text: [state === 'complete' ? 'complete' : said, againIn(slot, now)]
      .filter((part) => part !== '')
      .join('; '),
    since: undefined,
    restarts: 0,
    allocation: undefined,
    slot,
  }
}

function againIn({ until }: Slot, now: number): string {
  return until === undefined || until <= now ? '' : `retrying in ${duration(until - now + 999)}`
}
