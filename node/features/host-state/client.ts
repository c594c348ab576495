/** Gives the agent's items to the service discovery process, and keeps them in the agent while there is none. */
import { within } from '../../base/within.ts'
import type { HostState } from './host-state.ts'
import type { Host, Item, Report } from './item.ts'
import { encodeItem, type FromHost, type ToHost } from './messages.ts'

type Send = (message: ToHost) => void

const answerMs = 30_000

export class HostClient implements Host {
  readonly #onReport: (report: Report) => void
  readonly #items = new Map<string, Item>()
  readonly #waiting = new Map<number, (error: string | undefined) => void>()
  #send: Send | undefined
  #local: Promise<HostState> | undefined
  #lastId = 0

  constructor(onReport: (report: Report) => void) {
    this.#onReport = onReport
  }

  set(name: string, item: Item): Promise<void> {
    this.#items.set(name, item)
    return this.#sync(name)
  }

  async release(name: string): Promise<void> {
    this.#items.delete(name)
    await this.#sync(name).catch(() => undefined)
  }

  /** Must be called when the process has come, and with undefined when it has gone. */
  connect(send: Send | undefined): void {
    this.#send = send
    this.#onReport({ type: 'failures', failures: [] })
    send?.({ type: 'listen' })
    for (const settle of this.#waiting.values()) settle(undefined)
    // The controller retries what fails.
    for (const name of this.#items.keys()) this.#sync(name).catch(() => undefined)
  }

  take(message: FromHost): void {
    if (message.type === 'done') this.#waiting.get(message.id)?.(message.error)
    else this.#onReport(message)
  }

  /** The process keeps what it has. */
  async close(): Promise<void> {
    this.#items.clear()
    await (await this.#local)?.releaseAll()
  }

  async #sync(name: string): Promise<void> {
    const send = this.#send
    try {
      await (send === undefined ? this.#keep(name) : this.#give(name, send))
    } catch (error) {
      if (send === this.#send) throw error
    }
    if (send !== this.#send) await this.#sync(name)
  }

  async #keep(name: string): Promise<void> {
    this.#local ??= import('./host-state.ts').then(({ hostState }) => {
      hostState.listen(this.#onReport)
      return hostState
    })
    const local = await this.#local
    const item = this.#items.get(name)
    await (item === undefined ? local.release(name) : local.set(name, item))
  }

  async #give(name: string, send: Send): Promise<void> {
    await (await this.#local)?.release(name)
    if (send !== this.#send) return
    const id = ++this.#lastId
    const item = this.#items.get(name)
    const answer = new Promise<string | undefined>((settle) => this.#waiting.set(id, settle))
    send({ type: 'set', id, name, ...(item && { item: encodeItem(item) }) })
    const error = await within(answer, answerMs, () => 'the service discovery process timed out')
    this.#waiting.delete(id)
    if (error !== undefined) throw new Error(error)
  }
}
