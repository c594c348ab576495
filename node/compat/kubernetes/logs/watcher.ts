/** Loads the writer of pod logs once a container of this node mounts them. */
import { existsSync } from 'node:fs'
import type { Context } from '../../../api/feature.ts'
import { podLogsIn } from '../../../tasks/runtime/docker/log-mounts.ts'
import type { PodLogs } from './pod-logs.ts'

const gatherMs = 500

export class PodLogsWatcher {
  readonly #context: Context
  #logs: Promise<PodLogs> | undefined
  #timer: NodeJS.Timeout | undefined
  #isStopped = false

  constructor(context: Context) {
    this.#context = context
  }

  /** The runtime makes the directory for the first container that mounts it. */
  follow(): void {
    if (this.#isStopped) return
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      if (this.#logs !== undefined || existsSync(podLogsIn(this.#context.dataDir))) this.#wake()
    }, gatherMs).unref()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    await (await this.#logs)?.stop()
  }

  #wake(): void {
    const { backend, dataDir, onError } = this.#context
    this.#logs ??= import('./pod-logs.ts').then(
      ({ PodLogs }) => new PodLogs(backend, podLogsIn(dataDir), onError),
    )
    this.#logs.then((logs) => logs.wake()).catch((error) => onError(error, 'writing pod logs'))
  }
}
