/** Describes an event in a sentence, for `starling events` and the console. */
import type { Reason } from '../../protocol/records/reasons.ts'
import type { PublicEvent } from '../api/cluster/event-feed.ts'
import { describeLoss, type Loss } from './conflict-words.ts'
import { counted, duration } from './units.ts'

export interface EventWords {
  /** How good or bad the news is. */
  readonly state: 'healthy' | 'working' | 'waiting' | 'failing' | 'gone'
  readonly about:
    | 'job'
    | 'node'
    | 'secret'
    | 'variable'
    | 'rebalance'
    | 'conflict'
    | 'agent'
    | 'mesh'
  /** The sentence is the subject, followed by the text. */
  readonly subject: string
  readonly text: string
  /** An intermediate step, which an overview can leave out. */
  readonly isMinor?: boolean
}

type Predicate = Pick<EventWords, 'state' | 'text' | 'isMinor'>

/** `exact` keeps the full ids of allocations, runs and versions, so that they can be passed to commands. */
export type Naming = 'exact' | 'short'

/** Returns undefined for a type of event that this release does not know. */
export function describeEvent(event: PublicEvent, naming: Naming): EventWords | undefined {
  const { type, job, node, change } = event
  switch (type) {
    case 'allocation-changed':
      return ofAllocation(event, naming)
    case 'secret-changed':
    case 'variable-changed': {
      const about = type === 'secret-changed' ? 'secret' : 'variable'
      return {
        state: 'working',
        about,
        subject: String(event[about]),
        text: `was ${change} on ${node}`,
      }
    }
    case 'write-lost':
      return {
        state: 'failing',
        about: 'conflict',
        subject: String(event.name),
        text: describeLoss(event as unknown as Loss),
      }
    case 'rebalance-changed':
      return ofRebalance(event)
    case 'mesh-changed':
      return ofMesh(event)
    case 'storage-failed':
      return {
        state: 'failing',
        about: 'agent',
        subject: String(node ?? 'This agent'),
        text: `cannot write to its disk: ${event.code}`,
      }
    case 'storage-recovered':
      return {
        state: 'healthy',
        about: 'agent',
        subject: String(node ?? 'This agent'),
        text: 'can write to its disk again',
      }
  }
  const jobNews = ofJob(event, naming) ?? ofVolume(event)
  if (jobNews !== undefined) return { about: 'job', subject: String(job), ...jobNews }
  const nodeNews = ofNode(event)
  return nodeNews && { about: 'node', subject: String(node), ...nodeNews }
}

function because({ reason }: { readonly [field: string]: unknown }): string {
  return reason ? `: ${reason}` : ''
}

function ofJob(event: PublicEvent, naming: Naming): Predicate | undefined {
  const { type, node, state } = event
  switch (type) {
    case 'job-changed': {
      // `starling stop` and the console's Stop button delete a job.
      const change = event.change === 'deleted' ? 'stopped' : event.change
      const how = event.reason ? `to ${event.count}${because(event)}` : `on ${node}`
      return { state: 'working', text: `was ${change} ${how}` }
    }
    case 'job-conflict':
      return {
        state: 'waiting',
        text: `had two concurrent changes: version ${event.winner} won over ${event.loser}`,
      }
    case 'deployment-changed': {
      const version = naming === 'exact' ? event.version : String(event.version).split('-')[0]
      const outcome = state === 'failed' ? 'failed' : `is ${state}`
      const isBad = state === 'failed' || state === 'quarantined'
      return {
        state: isBad ? 'failing' : 'working',
        text: `version ${version} ${outcome}${because(event)}`,
      }
    }
    case 'slot-waiting':
      return { state: 'waiting', text: `instance ${event.slot} is pending${because(event)}` }
    case 'address-changed':
      return { state: 'waiting', text: `has a new address${because(event)}` }
    case 'task-failed': {
      const allocation = naming === 'exact' ? ` (${event.allocation})` : ''
      const task = `task ${event.task} of instance ${event.slot}${allocation}`
      return { state: 'failing', text: `${task} on ${node} failed${because(event)}` }
    }
    case 'task-condition': {
      const allocation = naming === 'exact' ? ` of ${event.allocation}` : ''
      return ofCondition(event, ` in task ${event.task}${allocation} on ${node}`)
    }
    default:
      return undefined
  }
}

function ofVolume({
  type,
  slot,
  node,
  volume,
  previous,
  copyAgeMs,
}: PublicEvent): Predicate | undefined {
  if (type === 'volume-replaced') {
    const source =
      copyAgeMs === null
        ? 'an empty volume'
        : `a snapshot that was ${duration(Number(copyAgeMs))} old`
    return {
      state: 'waiting',
      text: `instance ${slot} lost the volume ${previous}, and continues on ${node} with ${source}`,
    }
  }
  if (type !== 'volume-left-behind') return undefined
  const why = 'it may have writes that its snapshot lacks, and stays until you delete it'
  return { state: 'waiting', text: `instance ${slot} left ${volume} behind on ${node}: ${why}` }
}

function ofCondition(event: PublicEvent, where: string): Predicate {
  const condition = `the condition ${event.code}${where}`
  if (event.isActive) return { state: 'failing', text: `has ${condition}${because(event)}` }
  return { state: 'healthy', text: `no longer has ${condition}` }
}

function ofNode(event: PublicEvent): Predicate | undefined {
  switch (event.type) {
    case 'member-changed':
      return ofMembership(event)
    case 'node-condition':
      return ofCondition(event, '')
    case 'node-address-changed':
      return {
        state: 'waiting',
        text: `changed its address from ${event.previous} to ${event.address}`,
      }
    case 'clock-changed': {
      const aheadMs = Number(event.aheadMs)
      if (aheadMs === 0) return { state: 'healthy', text: 'has its clock in sync' }
      const offset = `${duration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'}`
      return { state: 'waiting', text: `has a clock that is ${offset} the cluster time` }
    }
    default:
      return undefined
  }
}

function ofMembership({ state, previous }: PublicEvent): Predicate {
  switch (state) {
    case 'alive':
      if (!previous) return { state: 'healthy', text: 'joined' }
      return { state: 'healthy', text: previous === 'suspect' ? 'is reachable' : 'is back' }
    case 'suspect':
      return { state: 'waiting', text: 'is suspect' }
    case 'down':
      return { state: 'failing', text: 'is down' }
    default:
      return { state: 'gone', text: state === 'left' ? 'left' : `is ${state}` }
  }
}

function ofAllocation(event: PublicEvent, naming: Naming): EventWords {
  const job = String(event.job)
  const allocation = String(event.allocation)
  const [, scheduled, time] = /^(.+)@\d{8}T(\d{6})Z/.exec(job) ?? []
  const isRun = scheduled !== undefined
  const progress = progressOf(event, isRun)
  if (isRun && naming === 'short') {
    const run = `run of ${time!.replace(/(..)(..)(..)/, '$1:$2:$3')} UTC`
    return {
      ...progress,
      about: 'job',
      subject: scheduled,
      text: `${run} on ${event.node} ${progress.text}`,
    }
  }
  const [index] = allocation.slice(job.length + 1).split('.')
  const instance = naming === 'exact' ? `instance ${index} (${allocation})` : `instance ${index}`
  return {
    ...progress,
    about: 'job',
    subject: job,
    text: `${instance} on ${event.node} ${progress.text}`,
  }
}

/** For the run of a schedule, only the start and the end matter. */
function progressOf(event: PublicEvent, isRun: boolean): Predicate {
  const { state, healthy } = event
  const cause = event.cause as Reason | undefined
  const why = because({ reason: cause?.message ?? event.reason })
  const hasEnded = state === 'complete' || state === 'failed'
  if (hasEnded && cause?.code === 'preempted')
    return { state: 'waiting', text: `was stopped${why}` }
  if (state === 'failed') return { state: 'failing', text: `failed${why}` }
  if (state === 'complete' && isRun) return { state: 'healthy', text: `completed${why}` }
  if (state === 'complete') return { state: 'gone', text: `ended${why}` }
  if (state !== 'running') return { state: 'working', text: `is ${state}${why}`, isMinor: true }
  if (healthy)
    return { state: isRun ? 'working' : 'healthy', text: isRun ? 'is running' : `is healthy${why}` }
  // Either no health check has a result yet, or a task has exited and is restarted.
  if (why === '') return { state: 'working', text: 'is waiting for health checks', isMinor: isRun }
  return { state: 'waiting', text: `is not healthy${why}`, isMinor: isRun }
}

function ofMesh({ state, node }: PublicEvent): EventWords {
  const about = { about: 'mesh', subject: 'The mesh' } as const
  return state === 'ready'
    ? { ...about, state: 'healthy', text: 'is ready, so instances get mesh addresses' }
    : { ...about, state: 'working', text: `was switched ${state} on ${node}` }
}

function ofRebalance({ state, moves, done, isAutomatic }: PublicEvent): EventWords {
  return {
    state: state === 'incomplete' ? 'waiting' : 'working',
    about: 'rebalance',
    subject: isAutomatic ? 'The automatic rebalance' : 'The rebalance',
    text:
      state === 'running'
        ? `started with ${counted(Number(moves), 'move')}`
        : `is ${state}: ${done} of ${moves} moved`,
  }
}
