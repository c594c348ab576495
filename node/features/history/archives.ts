/**
 * The exchange of history between agents. Most events are seen by every agent. The others are copied to the archive
 * nodes, which are the live nodes with the lowest ids. A reader asks those, and the earlier ones that their spans name.
 * Released agents write to and read from the same nodes, so `ownersOf` cannot replace this order.
 */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Backend } from '../../api/backend.ts'
import { askIfThere, askNodes } from '../../api/proxy.ts'
import type { Filter } from './filter.ts'
import { historyLimits } from './limits.ts'
import { gapsIn } from './merge.ts'
import { type Entry, type Part, partSchema } from './shapes.ts'

export const storedPath = '/v1/history/stored'
const sendTimeouts = { connectMs: 2000, answerMs: 3000 }
const roundMs = 4000

export class Archives {
  readonly #backend: Backend
  /** Agents of a release without a history. An upgrade restarts them, which takes them out of this set. */
  readonly #older = new Set<MemberId>()
  #candidates: MemberId[] | undefined
  #outbox: Entry[] = []
  /** The entries at the front of the outbox that `send` was called for. Later ones wait, so that batches fill up. */
  #dueCount = 0
  /** What was sent within a minority. It is sent again when the network partition ends. */
  #sentInMinority: Entry[] = []
  #isMinority = false
  #sending: Promise<void> | undefined

  constructor(backend: Backend) {
    this.#backend = backend
  }

  onMemberChanged(member: MemberId): void {
    this.#older.delete(member)
    this.#candidates = undefined
  }

  /** A node in a minority misses what happens on the other side, so it does not count itself. */
  current(): MemberId[] {
    const first = this.#inOrder().slice(0, historyLimits.archives)
    return first.filter((id) => id !== this.#backend.self || !this.#isMinority)
  }

  /** Routine events get only half of the outbox. */
  copy(entry: Entry, isRoutine: boolean): void {
    const isSmall = Buffer.byteLength(JSON.stringify(entry)) <= historyLimits.eventBytes
    if (isSmall && this.#outbox.length < historyLimits.outboxEvents / (isRoutine ? 2 : 1))
      this.#outbox.push(entry)
  }

  /** Sends what waits. A batch stays in the outbox until another node has it. Never rejects. */
  send(): Promise<void> {
    if (!this.#isMinority)
      for (const entry of this.#sentInMinority.splice(0)) this.copy(entry, false)
    this.#dueCount = this.#outbox.length
    this.#sending ??= this.#sendAll().finally(() => {
      this.#sending = undefined
    })
    return this.#sending
  }

  /** Resolves with this agent's part and those of the peers that answer. */
  async gather(own: Part, filter: Filter): Promise<Part[]> {
    const question = { path: `${storedPath}?${searchOf(filter)}`, schema: partSchema, instead: '' }
    const range = { from: filter.since, to: filter.until }
    const parts = [own]
    const asked = new Set([own.member])
    let wanted = this.current()
    do {
      const next = wanted
        .filter((id) => !asked.has(id))
        .slice(0, historyLimits.peersAsked + 1 - asked.size)
      for (const member of next) asked.add(member)
      const { answers } = await askNodes(
        this.#backend,
        next,
        question,
        AbortSignal.timeout(roundMs),
      )
      parts.push(...answers)
      const isLeft = (id: MemberId): boolean =>
        !asked.has(id) && this.#backend.view().memberState(id) === 'alive'
      const spans = parts.flatMap((part) => part.spans).filter(({ to }) => to >= range.from)
      const named = spans.sort((a, b) => a.from - b.from).flatMap(({ archives }) => archives)
      const others = gapsIn(parts, range).length > 0 ? this.#inOrder() : []
      wanted = [...new Set([...named, ...others])].filter(isLeft).slice(0, historyLimits.archives)
    } while (wanted.length > 0 && asked.size <= historyLimits.peersAsked)
    return parts
  }

  #inOrder(): MemberId[] {
    if (this.#candidates === undefined || this.#isMinority)
      this.#isMinority = this.#backend.view().minority() !== undefined
    this.#candidates ??= this.#backend
      .view()
      .nodes()
      .filter(
        ({ id, state }) => id === this.#backend.self || (state === 'alive' && !this.#older.has(id)),
      )
      .map(({ id }) => id)
      .sort()
      .slice(0, historyLimits.peersAsked + 1)
    return this.#candidates
  }

  async #sendAll(): Promise<void> {
    while (this.#dueCount > 0) {
      const others = this.current().filter((id) => id !== this.#backend.self)
      if (others.length === 0) return
      const entries = this.#outbox.slice(0, historyLimits.batchEvents)
      const body = Buffer.from(JSON.stringify({ entries }))
      const stored = await Promise.all(others.map((member) => this.#sendTo(member, body)))
      if (!stored.includes(true)) return
      this.#outbox = this.#outbox.slice(entries.length)
      this.#dueCount = Math.max(0, this.#dueCount - entries.length)
      if (this.#isMinority)
        this.#sentInMinority = [...this.#sentInMinority, ...entries].slice(
          -historyLimits.outboxEvents,
        )
    }
  }

  async #sendTo(member: MemberId, body: Buffer): Promise<boolean> {
    const sent = {
      method: 'POST',
      path: storedPath,
      headers: { 'content-type': 'application/json' },
      body,
    }
    const answer = await askIfThere(this.#backend, member, sent, sendTimeouts).catch(
      () => undefined,
    )
    answer?.on('error', () => undefined).resume()
    if (answer?.statusCode === 404) {
      this.#older.add(member)
      this.#candidates = undefined
    }
    return answer?.statusCode === 200
  }
}

function searchOf({ since, until, ...rest }: Filter): URLSearchParams {
  const search = new URLSearchParams({
    since: new Date(since).toISOString(),
    until: new Date(until).toISOString(),
  })
  for (const [name, value] of Object.entries(rest))
    for (const each of [value ?? []].flat()) search.append(name, String(each))
  return search
}
