/** Runs the lifecycle of a list of features, and collects what they add to the agent. */
import type { Condition } from '../../protocol/records/condition.ts'
import type { AgentEvent } from '../api/backend.ts'
import type { Feature, Metric, Plugin } from '../api/feature.ts'
import type { Route } from '../http/route.ts'

export class FeatureSet {
  readonly routes: readonly Route[]
  readonly plugins: readonly Plugin[]
  readonly metrics: readonly Metric[]
  readonly #all: readonly Feature[]
  readonly #onError: (error: unknown) => void
  #stopping: Promise<void> | undefined

  /** `onError` is called for each feature that fails to stop. */
  constructor(all: readonly Feature[], onError: (error: unknown) => void) {
    this.#all = all
    this.#onError = onError
    this.routes = all.flatMap(({ routes = [] }) => routes)
    this.plugins = all.flatMap(({ plugins = [] }) => plugins)
    this.metrics = all.flatMap(({ metrics = [] }) => metrics)
  }

  async open(): Promise<void> {
    for (const feature of this.#all) await feature.open?.()
  }

  /** Does nothing after `stop`. */
  start(): void {
    if (this.#stopping !== undefined) return
    for (const feature of this.#all) feature.start?.()
  }

  /** No feature waits for another, so a slow one does not keep the others at work. Never rejects. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stopAll()
    return this.#stopping
  }

  conditions(): Condition[] {
    return this.#all.flatMap((feature) => feature.conditions?.() ?? [])
  }

  onEvent(event: AgentEvent): void {
    for (const feature of this.#all) feature.onEvent?.(event)
  }

  async #stopAll(): Promise<void> {
    const stops = this.#all.toReversed().map(async (feature) => await feature.stop?.())
    await Promise.all(stops.map((stopped) => stopped.catch(this.#onError)))
  }
}
