/**
 * The events that wait for one webhook, and the ids of those that are settled. Each change is appended to a file at
 * once, so it outlasts a killed agent. There is no fsync: against a power cut, other agents keep the event.
 */
import { appendFileSync, renameSync, writeFileSync } from 'node:fs'
import { FifoMap } from 'toad-cache'
import { readOrEmpty } from '../../../base/attempt.ts'
import { readJson, unlimitedText } from '../../../base/json/shapes.ts'
import { outletLimits } from '../send/limits.ts'
import type { Tally } from '../send/tally.ts'
import type { HookEvent } from './event.ts'
import { hookEventSchema } from './offer.ts'

export interface Waiting {
  readonly event: HookEvent
  /** Nothing is done about it before this time of the monotonic clock. */
  dueAt: number
  /** So often it has failed, or was found unsettled at another agent. */
  tries: number
}

type Bounds = { readonly events: number; readonly deliveredIds: number }

const repairPauseMs = 10_000

export class EventQueue {
  readonly #file: string
  readonly #tally: Pick<Tally, 'drop' | 'warn'>
  readonly #bounds: Bounds
  /** The oldest comes first, in both. */
  readonly #waiting = new Map<string, Waiting>()
  readonly #settled: FifoMap<true>
  #lines = 0
  /** This is set while the file lacks something, because the disk has refused it. */
  #repairAt: number | undefined

  constructor(file: string, tally: Pick<Tally, 'drop' | 'warn'>, bounds: Bounds = outletLimits) {
    this.#file = file
    this.#tally = tally
    this.#bounds = bounds
    this.#settled = new FifoMap(bounds.deliveredIds)
    for (const line of readOrEmpty(file).split('\n')) {
      const change = changeIn(line)
      if (typeof change === 'string') this.#settle(change)
      else if (change) this.#waiting.set(change.id, { event: change, dueAt: 0, tries: 0 })
    }
    this.#write(() => this.#rewrite())
  }

  get size(): number {
    return this.#waiting.size
  }

  /** It goes on with events that are added meanwhile, and leaves out those that are settled. */
  waiting(): MapIterator<Waiting> {
    return this.#waiting.values()
  }

  has(id: string): boolean {
    return this.#waiting.has(id)
  }

  /** An event that is known already changes nothing. In a full queue the oldest one makes room. */
  add(event: HookEvent, dueAt: number): void {
    if (this.#waiting.has(event.id) || this.#settled.get(event.id)) return
    if (this.#waiting.size >= this.#bounds.events) {
      this.settle(this.#waiting.keys().next().value!)
      this.#tally.drop(1, `its oldest events, because ${this.#bounds.events} are already queued`)
    }
    this.#waiting.set(event.id, { event, dueAt, tries: 0 })
    this.#append(event)
  }

  /** The event was delivered, or given up. */
  settle(id: string): void {
    if (this.#settled.get(id)) return
    this.#settle(id)
    this.#append(id)
  }

  #settle(id: string): void {
    this.#waiting.delete(id)
    this.#settled.set(id, true)
  }

  #append(line: HookEvent | string): void {
    if (performance.now() < (this.#repairAt ?? 0)) return
    const isLong = ++this.#lines > 2 * (this.#waiting.size + this.#settled.size) + 100
    if (isLong || this.#repairAt !== undefined) this.#write(() => this.#rewrite())
    else this.#write(() => appendFileSync(this.#file, `${JSON.stringify(line)}\n`, { mode: 0o600 }))
  }

  #rewrite(): void {
    const lines = [...this.#settled.keys(), ...[...this.waiting()].map(({ event }) => event)]
    const text = lines.map((line) => `${JSON.stringify(line)}\n`).join('')
    writeFileSync(`${this.#file}.new`, text, { mode: 0o600 })
    renameSync(`${this.#file}.new`, this.#file)
    this.#lines = lines.length
  }

  #write(write: () => void): void {
    try {
      write()
      this.#repairAt = undefined
    } catch (error) {
      this.#repairAt = performance.now() + repairPauseMs
      this.#tally.warn('disk', `keeps its events only in memory: ${(error as Error).message}`)
    }
  }
}

/** A line has an event, or the id of one that is settled. Returns undefined for one that a power cut has torn. */
export function changeIn(line: string): HookEvent | string | undefined {
  return line.startsWith('"') ? readJson(line, unlimitedText) : readJson(line, hookEventSchema)
}
