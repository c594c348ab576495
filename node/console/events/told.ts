/** The events that people are told of, and the filters that choose among them. */
import type { PublicEvent } from '../../api/cluster/event-feed.ts'
import { describeEvent, type EventWords } from '../../client/event-words.ts'
import { lastLinesOf } from '../../client/history-words.ts'
import { linkTo } from '../data/address.ts'

export interface Told extends Pick<EventWords, 'state' | 'subject' | 'text'> {
  readonly link?: string | undefined
  /** The last log lines of a failed task. */
  readonly lines?: readonly string[]
  readonly id: string
  readonly at: number
  readonly type: string
}

/** What one can ask for, and the types of the events that answer. */
export const topics = {
  jobs: [
    'job-changed',
    'job-conflict',
    'write-lost',
    'deployment-changed',
    'allocation-changed',
    'slot-waiting',
    'volume-replaced',
    'volume-left-behind',
    'address-changed',
    'task-condition',
    'task-failed',
  ],
  nodes: [
    'member-changed',
    'rebalance-changed',
    'clock-changed',
    'node-condition',
    'node-address-changed',
    'mesh-changed',
    'storage-failed',
    'storage-recovered',
  ],
  secrets: ['secret-changed'],
  variables: ['variable-changed'],
} as const

export type Topic = keyof typeof topics

export interface Wanted {
  /** A part of the sentence, in any case. */
  readonly text: string
  readonly topic: string
  readonly onlyTrouble: boolean
}

export function tell(events: readonly PublicEvent[]): Told[] {
  return events.flatMap((event) => {
    const words = describeEvent(event, 'short')
    if (words === undefined || words.isMinor) return []
    return [
      {
        ...words,
        link: linkOf(words, event),
        lines: lastLinesOf(event),
        id: event.id,
        at: event.at,
        type: event.type,
      },
    ]
  })
}

function linkOf({ about }: EventWords, { job, node }: PublicEvent): string | undefined {
  if (about === 'job') return linkTo('jobs', String(job))
  if (about === 'node') return linkTo('nodes', String(node))
  if (about === 'conflict') return linkTo('overview')
  if (about === 'mesh') return linkTo('network')
  if (about === 'secret') return linkTo('secrets')
  return about === 'rebalance' ? linkTo('capacity') : undefined
}

export function select(told: readonly Told[], { text, topic, onlyTrouble }: Wanted): Told[] {
  const types: readonly string[] | undefined = topics[topic as Topic]
  const words = text.toLowerCase().split(/\s+/).filter(Boolean)
  return told.filter((event) => {
    if (onlyTrouble && event.state !== 'failing' && event.state !== 'waiting') return false
    if (types !== undefined && !types.includes(event.type)) return false
    const said = `${event.subject} ${event.text}`.toLowerCase()
    return words.every((word) => said.includes(word))
  })
}
