/** An event as people read it: whom it is about, what happened, and how good or bad that is. */
import type { Reason } from '../../../protocol/records/reasons.ts'
import type { PublicEvent } from '../../api/cluster/event-feed.ts'
import { eventWords } from '../../features/rebalance/words.ts'
import { linkTo } from '../data/address.ts'
import { duration } from '../data/amounts.ts'
import type { State } from '../parts/state.tsx'

export interface Sentence {
  readonly state: State
  readonly subject: string
  readonly text: string
  readonly link?: string
}

/** Undefined for events that matter to programs only. */
export function sentenceOf(event: PublicEvent): Sentence | undefined {
  const { type, ...fields } = event
  const said = (name: string) => String(fields[name] ?? '')
  const aboutJob = { subject: said('job'), link: linkTo('jobs', said('job')) }
  const aboutNode = { subject: said('node'), link: linkTo('nodes', said('node')) }
  const because = fields.reason ? `: ${said('reason')}` : ''
  switch (type) {
    case 'member-changed':
      return ofNode(said('state'), fields.previous as string | null, aboutNode)
    case 'job-changed': {
      // The button that does it says so, too.
      const change = fields.change === 'deleted' ? 'stopped' : said('change')
      const how = fields.reason ? `to ${said('count')}: ${said('reason')}` : `at ${said('node')}`
      return { state: 'working', ...aboutJob, text: `was ${change} ${how}` }
    }
    case 'job-conflict':
      return {
        state: 'waiting',
        ...aboutJob,
        text: `was changed twice at once; version ${said('winner')} has won`,
      }
    case 'deployment-changed': {
      const hasFailed = fields.state === 'failed' || fields.state === 'quarantined'
      const outcome = `${fields.state === 'failed' ? 'has failed' : `is ${said('state')}`}${because}`
      const text = `version ${said('version').split('-')[0]} ${outcome}`
      return { state: hasFailed ? 'failing' : 'working', ...aboutJob, text }
    }
    case 'allocation-changed':
      return ofAllocation(event, aboutJob, because)
    case 'slot-waiting':
      return { state: 'waiting', ...aboutJob, text: `instance ${said('slot')} waits${because}` }
    case 'volume-replaced': {
      const age = fields.copyAgeMs as number | null
      const began = age === null ? 'empty' : `with a copy that was ${duration(age)} old`
      const text = `instance ${said('slot')} has lost its volume; the new one began ${began}`
      return { state: 'waiting', ...aboutJob, text }
    }
    case 'volume-left-behind': {
      const text = `instance ${said('slot')} has left a volume behind, which may have writes that its copy lacks`
      return { state: 'waiting', ...aboutJob, text }
    }
    case 'rebalance-changed':
      return ofRebalance(fields)
    case 'address-changed':
      return { state: 'waiting', ...aboutJob, text: `has another address${because}` }
    case 'secret-changed':
      return {
        state: 'working',
        subject: said('secret'),
        link: linkTo('secrets'),
        text: `was ${said('change')} at ${said('node')}`,
      }
    case 'variable-changed':
      return {
        state: 'working',
        subject: said('variable'),
        text: `was ${said('change')} at ${said('node')}`,
      }
    case 'storage-failed':
      return {
        state: 'failing',
        subject: 'This agent',
        text: `cannot write to its disk: ${said('code')}`,
      }
    case 'storage-recovered':
      return { state: 'healthy', subject: 'This agent', text: 'can write to its disk again' }
    default:
      return ofMachine(event, type === 'task-condition' ? aboutJob : aboutNode)
  }
}

type Subject = Pick<Sentence, 'subject' | 'link'>

function ofMachine(event: PublicEvent, about: Subject): Sentence | undefined {
  const said = (name: string): string => String(event[name] ?? '')
  switch (event.type) {
    case 'task-condition':
    case 'node-condition': {
      const task = event.task ? `, in task ${said('task')} on ${said('node')}` : ''
      if (event.isActive)
        return { state: 'failing', ...about, text: `has a problem${task}: ${said('reason')}` }
      return {
        state: 'healthy',
        ...about,
        text: `no longer has the problem ${said('code')}${task}`,
      }
    }
    case 'node-address-changed':
      return {
        state: 'waiting',
        ...about,
        text: `has changed its address, and is at ${said('address')}`,
      }
    case 'clock-changed':
      return ofClock(Number(event.aheadMs), about)
    default:
      return undefined
  }
}

function ofNode(state: string, previous: string | null, node: Subject): Sentence {
  switch (state) {
    case 'alive': {
      const text =
        previous === null ? 'has joined' : previous === 'suspect' ? 'answers again' : 'is back'
      return { state: 'healthy', ...node, text }
    }
    case 'suspect':
      return { state: 'waiting', ...node, text: 'is under suspicion' }
    case 'down':
      return { state: 'failing', ...node, text: 'is down; its work moves' }
    default:
      return { state: 'gone', ...node, text: 'has left' }
  }
}

function ofAllocation(event: PublicEvent, job: Subject, because: string): Sentence | undefined {
  const { state, healthy } = event
  const [, parent, begun] = /^(.+)@\d{8}T(\d{6})Z/.exec(job.subject) ?? []
  if (parent !== undefined) return ofRun(event, { ...job, subject: parent }, begun!, because)
  const instance = String(event.allocation)
    .slice(job.subject.length + 1)
    .split('.')[0]
  const where = `instance ${instance} on ${event.node}`
  if (isPreemption(event)) return { state: 'waiting', ...job, text: `${where} was ${event.reason}` }
  if (state === 'failed') return { state: 'failing', ...job, text: `${where} failed${because}` }
  // That of a batch has done its work, and that of a service was stopped.
  if (state === 'complete') return { state: 'gone', ...job, text: `${where} has ended` }
  if (state !== 'running') return undefined
  if (healthy) return { state: 'healthy', ...job, text: `${where} is healthy` }
  // A check has said nothing yet.
  if (because === '') return { state: 'working', ...job, text: `${where} has started` }
  return { state: 'waiting', ...job, text: `${where} is not healthy${because}` }
}

/** A run of a schedule is named by its time in UTC. Nobody wants to know whether it is healthy in between. */
function ofRun(
  event: PublicEvent,
  job: Subject,
  begun: string,
  because: string,
): Sentence | undefined {
  const { state, healthy, node } = event
  const run = `run of ${begun.replace(/(..)(..)(..)/, '$1:$2:$3')} UTC on ${node}`
  if (isPreemption(event)) return { state: 'waiting', ...job, text: `${run} was ${event.reason}` }
  if (state === 'failed') return { state: 'failing', ...job, text: `${run} failed${because}` }
  if (state === 'complete') return { state: 'healthy', ...job, text: `${run} is complete` }
  return healthy ? { state: 'working', ...job, text: `${run} has begun` } : undefined
}

function ofRebalance(fields: { readonly [name: string]: unknown }): Sentence {
  const state = fields.state === 'incomplete' ? 'waiting' : 'working'
  return { state, subject: 'The rebalance', link: linkTo('capacity'), text: eventWords(fields) }
}

function ofClock(aheadMs: number, node: Subject): Sentence {
  if (aheadMs === 0) return { state: 'healthy', ...node, text: 'has the right time again' }
  const off = `${Math.round(Math.abs(aheadMs) / 1000)} s ${aheadMs > 0 ? 'ahead' : 'behind'}`
  return { state: 'waiting', ...node, text: `has a clock that is ${off}` }
}

function isPreemption({ state, cause }: { readonly [field: string]: unknown }): boolean {
  const hasEnded = state === 'complete' || state === 'failed'
  return hasEnded && (cause as Reason | undefined)?.code === 'preempted'
}
