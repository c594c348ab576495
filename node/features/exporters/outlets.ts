/** Creates the outlets that the operator's file names, runs them, and lets them send the rest when the agent ends. */
import { setMaxListeners } from 'node:events'
import { mkdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Backend } from '../../api/backend.ts'
import { attempt } from '../../base/attempt.ts'
import { Controller } from '../../base/controller/controller.ts'
import { runController } from '../../base/controller/run-controller.ts'
import { type OutletsConfig, readOutlets } from './config.ts'
import { LogShipper } from './logs/shipper.ts'
import type { Log, Outlet } from './send/tally.ts'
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
  readonly controller = new Controller({
    name: 'exporters',
    resyncMs: 1000,
    reconcile: () => {
      for (const each of this.all) each.reconcile?.()
    },
  })
  readonly all: readonly Outlet[]
  readonly webhooks: Webhooks
  readonly tracer: Tracer | undefined
  readonly #unsubscribe: () => void
  /** They outlast the agent's controllers, to send the rest. */
  #senders: readonly Controller[] = []

  /** Throws an AgentError if the file is not valid. */
  constructor(file: string, around: Surroundings) {
    const config: OutletsConfig = readOutlets(file)
    // An agent whose disk is full has to start all the same. Each outlet says that it cannot write.
    attempt(() => mkdirSync(around.directory, { recursive: true, mode: 0o700 }))
    this.webhooks = new Webhooks(config.webhooks, around)
    const shippers = config.logs.map((each) => new LogShipper(each, around))
    this.tracer = config.traces && new Tracer(config.traces, around)
    this.all = [...this.webhooks.all, ...shippers, ...(this.tracer ? [this.tracer] : [])]
    this.#unsubscribe = around.backend.subscribe((event) => {
      const { notification } = event
      if (config.webhooks.length > 0) this.webhooks.notice(event)
      // A node removes the oldest of many short tasks within moments, so their logs are opened at once.
      if (notification.type === 'allocation-changed' && notification.member === around.backend.self)
        this.controller.resync(20)
    })
  }

  /** Must be called when the agent has read its records. */
  begin(): void {
    this.webhooks.begin()
    this.#senders = this.all.map(startSender)
  }

  async close(): Promise<void> {
    if (this.#senders.length === 0) return this.#unsubscribe()
    const deadline = performance.now() + lastSendMs
    for (const each of this.all) each.finish?.()
    const isBusy = ({ isDrained, tally }: Outlet) => !isDrained && tally.failures === 0
    while (performance.now() < deadline && this.all.some(isBusy)) await sleep(50)
    this.#unsubscribe()
    for (const sender of this.#senders) sender.stop()
    await Promise.all(this.#senders.map((sender) => sender.idle()))
  }
}

/** A bug counts as a failure of the receiver, which raises the exporter's condition. */
function startSender(outlet: Outlet): Controller {
  const reconcile = (_key: string, signal: AbortSignal): Promise<void> => {
    // An outlet may have several loops. After an error in one, the others must end before the next run.
    const ended = new AbortController()
    const stop = AbortSignal.any([signal, ended.signal])
    setMaxListeners(0, stop)
    return outlet.run(stop).finally(() => ended.abort())
  }
  return runController({ name: outlet.tally.name, reconcile }, (error) =>
    outlet.tally.fail({ message: String(error), retryAfterMs: 0 }),
  )
}
