/**
 * Follows the engine's events, to learn at once when one of our containers has ended. A broken connection is made
 * again, after ever longer pauses. Events are lost meanwhile, so after each new connection all containers must be
 * looked at.
 */

import type Docker from 'dockerode'
import { backoffMs } from '../../../../base/backoff.ts'
import { having, mapOf, maybe, readJson, unlimitedText } from '../../../../base/json/shapes.ts'
import type { TaskRef } from '../../runtime.ts'
import { labelFilter, readLabels } from './labels.ts'

export interface EngineEventsOptions {
  readonly docker: Docker
  readonly node: string
  readonly onEnded: (id: string, task: TaskRef | undefined) => void
  readonly onConnected: () => void
}

const backoff = { firstMs: 50, maxMs: 5000 }

/** The actor is the container. Its labels are among the attributes. */
const eventSchema = having({
  Actor: having({ ID: unlimitedText, Attributes: maybe(mapOf(unlimitedText)) }),
})

/** Returns undefined if the engine has died within the line. All containers are looked at after the next connection. */
export function readEvent(line: string): { id: string; task: TaskRef | undefined } | undefined {
  const actor = readJson(line, eventSchema)?.Actor
  return actor && { id: actor.ID, task: readLabels(actor.Attributes) }
}

export class EngineEvents {
  readonly #options: EngineEventsOptions
  #state: 'idle' | 'connecting' | 'connected' | 'waiting' | 'closed' = 'idle'
  #stream: (NodeJS.ReadableStream & { destroy?: () => void }) | undefined
  #timer: NodeJS.Timeout | undefined
  #failures = 0

  constructor(options: EngineEventsOptions) {
    this.#options = options
  }

  /** Does nothing while there is a connection. While it waits for the next attempt, it makes that now. */
  connect(): void {
    if (this.#state !== 'idle' && this.#state !== 'waiting') return
    clearTimeout(this.#timer)
    this.#state = 'connecting'
    const label = labelFilter(this.#options.node)
    const filters = { type: ['container' as const], event: ['die'], label }
    this.#options.docker.getEvents({ filters }).then(
      (stream) => this.#listen(stream),
      () => this.#retry(),
    )
  }

  #listen(stream: NodeJS.ReadableStream): void {
    this.#stream = stream
    if (this.#state === 'closed') {
      this.close()
      return
    }
    this.#state = 'connected'
    this.#failures = 0
    let rest = ''
    stream.setEncoding('utf8')
    stream.on('data', (text: string) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) this.#onLine(line)
    })
    stream.on('error', () => undefined)
    stream.once('close', () => this.#retry())
    this.#options.onConnected()
  }

  #onLine(line: string): void {
    const ended = readEvent(line)
    if (ended !== undefined) this.#options.onEnded(ended.id, ended.task)
  }

  #retry(): void {
    if (this.#state === 'closed') return
    this.#state = 'waiting'
    this.#timer = setTimeout(() => this.connect(), backoffMs(backoff, ++this.#failures)).unref()
  }

  close(): void {
    this.#state = 'closed'
    clearTimeout(this.#timer)
    this.#stream?.destroy?.()
  }
}
