/**
 * Stops the containers as their jobs say before Docker stops, which knows nothing of hooks and sidecars.
 * `starling-service before-docker-stops` sends `stop` to a socket in the data directory, and waits until it closes.
 */
import { once } from 'node:events'
import { chmodSync, rmSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Context } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import { within } from '../../base/within.ts'
import { endTasks } from '../../tasks/own-tasks.ts'

/** An agent that was started for this purpose has to find its containers first. */
const adoptionMs = 60_000

export class EngineStop {
  readonly controller = new Controller({ name: 'engine-stop', reconcile: () => this.listen() })
  readonly #context: Context
  readonly #server = createServer((socket) => this.#accept(socket))
  readonly #started = Promise.withResolvers<void>()
  #stopping: Promise<void> | undefined

  constructor(context: Context) {
    this.#context = context
  }

  /** The view has the stored state. */
  start(): void {
    this.#started.resolve()
  }

  close(): void {
    this.#server.close()
  }

  async listen(): Promise<void> {
    if (this.#server.listening || this.#context.runtimes.engine === undefined) return
    const path = join(this.#context.dataDir, 'engine-stop.sock')
    rmSync(path, { force: true })
    await once(this.#server.listen(path), 'listening')
    chmodSync(path, 0o600)
  }

  #accept(socket: Socket): void {
    socket.on('error', () => socket.destroy())
    socket.once('data', async (request) => {
      if (String(request) === 'stop') {
        this.#stopping ??= this.#stopContainers().catch((err) =>
          this.#context.logger.warn({ err }, 'the containers could not be stopped before Docker'),
        )
        await this.#stopping
        this.#stopping = undefined
      }
      socket.destroy()
    })
  }

  async #stopContainers(): Promise<void> {
    const { runtimes, view, logger, stopUnderWay } = this.#context
    await runtimes.engine?.beforeShutdown(async () => {
      await within(this.#started.promise, adoptionMs, () => undefined)
      const deadline = performance.now() + adoptionMs
      while (runtimes.unanswered().includes('docker') && performance.now() < deadline)
        await sleep(100)
      logger.info('Docker is about to stop, so its containers are stopped first')
      await endTasks(view(), runtimes, { onlyContainers: true, stopUnderWay })
    })
  }
}
