/** Creates the outlets that the operator's file names, runs them, and lets them send the rest when the agent ends. */
import { setMaxListeners } from 'node:events'
import { mkdirSync } from 'node:fs'
import type { Backend } from '../../api/backend.ts'
import { type OutletsConfig, readOutlets } from './config.ts'
import { LogShipper } from './logs/shipper.ts'
import { type Log, type Outlet, pause } from './send/tally.ts'
import { Tracer } from './traces/tracer.ts'
import { Webhooks } from './webhooks/webhooks.ts'

export interface Surroundings {
  readonly backend: Backend
  readonly cluster: string
  /** This is the name of this node. */
  readonly node: string
  /** The outlets keep their files here. */
  readonly directory: string
  readonly log: Log
}

/** An agent that ends waits so long for receivers. The next one sends the events and lines that are left. */
const lastSendMs = 2000

export class Outlets {
  readonly all: readonly Outlet[]
  readonly webhooks: Webhooks
  readonly tracer: Tracer | undefined
  readonly #shippers: readonly LogShipper[]
  readonly #stop = new AbortController()
  readonly #unsubscribe: () => void
  #running: Promise<unknown> | undefined
  #look: NodeJS.Timeout | undefined

  /** Throws an AgentError if the file is not valid. */
  constructor(file: string, around: Surroundings) {
    const config: OutletsConfig = readOutlets(file)
    try {
      mkdirSync(around.directory, { recursive: true, mode: 0o700 })
    } catch {
      // An agent whose disk is full has to start all the same. Each outlet says that it cannot write.
    }
    this.webhooks = new Webhooks(config.webhooks, around)
    this.#shippers = config.logs.map((each) => new LogShipper(each, around))
    this.tracer = config.traces && new Tracer(config.traces, around)
    this.all = [...this.webhooks.all, ...this.#shippers, ...(this.tracer ? [this.tracer] : [])]
    setMaxListeners(0, this.#stop.signal)
    this.#unsubscribe = around.backend.subscribe((event) => {
      const { notification } = event
      if (config.webhooks.length > 0) this.webhooks.notice(event)
      if (notification.type === 'allocation-changed' && notification.member === around.backend.self)
        this.#lookSoon()
    })
  }

  /** Must be called when the agent has read its records. */
  begin(): void {
    const { signal } = this.#stop
    if (signal.aborted) return
    this.webhooks.begin()
    this.#running = Promise.all(this.all.map((each) => each.run(signal)))
  }

  /** A node removes the oldest of many short tasks within moments, so their logs are opened at once. */
  #lookSoon(): void {
    if (this.#running === undefined) return
    this.#look ??= setTimeout(() => {
      this.#look = undefined
      for (const each of this.#shippers) each.look()
    }, 20)
  }

  async close(): Promise<void> {
    const deadline = performance.now() + (this.#running === undefined ? 0 : lastSendMs)
    for (const each of this.all) each.finish?.()
    const isBusy = ({ isDrained, tally }: Outlet) => !isDrained && tally.failures === 0
    while (performance.now() < deadline && this.all.some(isBusy)) await pause(50, this.#stop.signal)
    this.#unsubscribe()
    clearTimeout(this.#look)
    this.#stop.abort()
    await this.#running
  }
}
