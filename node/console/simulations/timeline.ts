/** Reads the timeline of a simulated run (protocol/contract/timeline.ts) from a file, and keeps each of its moments. */
import {
  type TimelineEnd,
  type TimelineEvent,
  type TimelineHead,
  type TimelineMoment,
  timelineFormat,
} from '../../../protocol/contract/timeline.ts'
import { parseAnswer } from '../data/client.ts'

/** All that there was at one moment. */
export interface Moment extends Omit<TimelineMoment, 'gone' | 'events'> {
  /** How many events there had been by then. */
  readonly eventCount: number
}

export interface Timeline {
  readonly head: TimelineHead
  readonly moments: readonly Moment[]
  /** The oldest first. */
  readonly events: readonly TimelineEvent[]
  /** Undefined while the run goes on. */
  readonly end: TimelineEnd | undefined
}

/** The simulator writes half as much at most. */
const bytesMax = 128 * 1024 * 1024

/** Rejects with a sentence for the reader if the file is no timeline. */
export async function readTimeline(file: Blob): Promise<Timeline> {
  if (file.size > bytesMax) throw new Error('This file is too large for a timeline.')
  const [first = '', ...lines] = (await file.text()).split('\n')
  const head = parse<TimelineHead>(first)
  if (head?.format !== timelineFormat) throw new Error(notOne(head?.format))
  const reading = new Reading()
  let end: TimelineEnd | undefined
  // While the run goes on, the last line may be written only in part.
  for (const line of lines) {
    const read = parse<TimelineMoment | TimelineEnd>(line)
    if (read === undefined) break
    if ('verdict' in read) end = read
    else if ('atMs' in read && 'gone' in read) reading.add(read)
    else throw new Error('This timeline is damaged.')
  }
  const { moments, events } = reading
  if (moments.length === 0) throw new Error('The timeline is still empty. Try again later.')
  return { head, moments, events, end }
}

function notOne(format: unknown): string {
  return typeof format === 'string' && format.startsWith('starling-timeline/')
    ? `This is ${format.slice(0, 40)}, and this console reads ${timelineFormat}.`
    : 'This file is not a simulation timeline.'
}

function parse<T extends object>(line: string): T | undefined {
  try {
    const value: unknown = parseAnswer(line)
    return typeof value === 'object' && value !== null ? (value as T) : undefined
  } catch {
    return undefined
  }
}

/** Each moment of the file has only what has changed, so it is put on top of the one before. */
class Reading {
  readonly moments: Moment[] = []
  readonly events: TimelineEvent[] = []
  readonly #nodes = new Map<string, Moment['nodes'][number]>()
  readonly #jobs = new Map<string, Moment['jobs'][number]>()
  readonly #allocations = new Map<string, Moment['allocations'][number]>()
  readonly #specs = new Map<string, Moment['specs'][number]>()

  add({ gone, events, ...moment }: TimelineMoment): void {
    this.events.push(...events)
    this.moments.push({
      ...moment,
      nodes: update(this.#nodes, moment.nodes, gone.nodes),
      jobs: update(this.#jobs, moment.jobs, gone.jobs),
      allocations: update(this.#allocations, moment.allocations, gone.allocations),
      specs: update(this.#specs, moment.specs, gone.jobs),
      eventCount: this.events.length,
    })
  }
}

function update<T extends { readonly id: string }>(
  all: Map<string, T>,
  changed: readonly T[],
  gone: readonly string[],
): T[] {
  for (const each of changed) all.set(each.id, each)
  for (const id of gone) all.delete(id)
  return [...all.values()]
}
