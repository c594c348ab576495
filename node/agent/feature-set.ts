/**
 * Runs the lifecycle of the features, and collects what they add to the agent. Every agent gets the same events, so a
 * bug in a feature's hook must not end the agent. It is logged once, and reported as a condition.
 */
import { once } from 'node:events'
import { type Condition, raise } from '../../protocol/records/condition.ts'
import { nodeConditions } from '../../protocol/records/node-conditions.ts'
import type { AgentEvent } from '../api/backend.ts'
import type { Feature, Metric, Plugin } from '../api/feature.ts'
import type { ControllerSet } from '../base/controller/controller-set.ts'
import type { Logger } from '../base/logger.ts'
import { named } from '../base/named.ts'
import type { Route } from '../http/route.ts'
import type { TaskHooks } from '../tasks/task-hooks.ts'

/** GCE cuts the power 30 s after it has begun a shutdown. */
const beforeLeaveMs = 25_000

export class FeatureSet {
  readonly routes: readonly Route[]
  readonly plugins: readonly Plugin[]
  readonly metrics: readonly Metric[]
  /** Their errors are not caught. */
  readonly taskHooks: readonly TaskHooks[]
  readonly #all: readonly (readonly [name: string, feature: Feature])[]
  readonly #logger: Pick<Logger, 'error'>
  /** The features that have thrown since the agent started. */
  readonly #failed = new Set<string>()
  #stopping: Promise<void> | undefined

  constructor(features: { readonly [name: string]: Feature }, logger: Pick<Logger, 'error'>) {
    this.#all = Object.entries(features)
    this.#logger = logger
    this.routes = this.#all.flatMap(([, { routes = [] }]) => routes)
    this.plugins = this.#all.flatMap(([, { plugins = [] }]) => plugins)
    this.taskHooks = this.#all.flatMap(([, { taskHooks }]) => taskHooks ?? [])
    this.metrics = this.#all.flatMap(([name, { metrics = [] }]) =>
      metrics.map((metric) => ({
        ...metric,
        read: () => this.#guard(name, () => metric.read()) ?? {},
      })),
    )
  }

  async init(): Promise<void> {
    await Promise.all(this.#all.map(([, feature]) => feature.init?.()))
  }

  async open(): Promise<void> {
    for (const [, feature] of this.#all) await feature.open?.()
  }

  /** Does nothing after `stop`. */
  start(controllers: ControllerSet): void {
    if (this.#stopping !== undefined) return
    for (const [, feature] of this.#all) {
      feature.start?.()
      if (feature.controllers) controllers.run(...feature.controllers)
    }
  }

  async ready(): Promise<void> {
    await Promise.all(this.#all.map(([, feature]) => feature.ready?.()))
  }

  /** Never rejects. */
  async beforeLeave(): Promise<void> {
    const signal = AbortSignal.timeout(beforeLeaveMs)
    await Promise.race([
      Promise.allSettled(this.#all.map(async ([, feature]) => await feature.beforeLeave?.(signal))),
      once(signal, 'abort'),
    ])
  }

  /** No feature waits for another, so a slow one does not keep the others at work. Never rejects. */
  stop(): Promise<void> {
    this.#stopping ??= this.#endAll((feature) => feature.stop?.())
    return this.#stopping
  }

  /** Never rejects. */
  close(keepsTasks: boolean): Promise<void> {
    return this.#endAll((feature) => feature.close?.(keepsTasks))
  }

  /** Returns the results of the hooks that exist and do not throw. */
  runTaskHooks<T>(call: (hooks: TaskHooks) => T | undefined): T[] {
    return this.#all.flatMap(
      ([name, { taskHooks }]) => (taskHooks && this.#guard(name, () => call(taskHooks))) ?? [],
    )
  }

  conditions(): Condition[] {
    const all = this.#all.flatMap(
      ([name, feature]) => this.#guard(name, () => feature.conditions?.()) ?? [],
    )
    if (this.#failed.size === 0) return all
    const message = `internal error in a feature: ${named([...this.#failed])}`
    return [...all, raise(nodeConditions.featureFailed, message)]
  }

  onEvent(event: AgentEvent): void {
    for (const [name, feature] of this.#all)
      if (feature.onEvent) this.#guard(name, () => feature.onEvent?.(event))
    this.onChange()
  }

  onChange(): void {
    for (const [name, feature] of this.#all)
      if (feature.onChange) this.#guard(name, () => feature.onChange?.())
  }

  async #endAll(end: (feature: Feature) => Promise<void> | void): Promise<void> {
    const stops = this.#all.toReversed().map(async ([name, feature]) => {
      try {
        await end(feature)
      } catch (err) {
        this.#logger.error({ err, feature: name }, 'a feature failed to stop')
      }
    })
    await Promise.all(stops)
  }

  #guard<T>(feature: string, hook: () => T): T | undefined {
    try {
      return hook()
    } catch (err) {
      if (!this.#failed.has(feature)) this.#logger.error({ err, feature }, 'a feature has failed')
      this.#failed.add(feature)
      return undefined
    }
  }
}
