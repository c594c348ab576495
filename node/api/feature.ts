/**
 * How a feature plugs into the agent. `features/NAME/feature.ts` exports a function that takes the context and returns
 * a `Feature`, and `agent/standalone-features.ts` lists it. One that takes settings or other features as further
 * arguments is listed in `agent/features.ts`.
 */

import type { FastifyInstance } from 'fastify'
import type { MemberId } from '../../protocol/base/id.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { Condition } from '../../protocol/records/condition.ts'
import type { Controller } from '../base/controller/controller.ts'
import type { ControllerSet } from '../base/controller/controller-set.ts'
import type { Logger } from '../base/logger.ts'
import type { Driver } from '../cluster/driver.ts'
import type { MachineAddresses } from '../cluster/machine/addresses.ts'
import type { Network } from '../cluster/network/network.ts'
import type { DataDirectory } from '../data/data-directory.ts'
import type { Route } from '../http/route.ts'
import type { TaskRef } from '../tasks/runtime/runtime.ts'
import type { Runtimes } from '../tasks/runtime/runtimes.ts'
import type { Secrets } from '../tasks/secrets/secrets.ts'
import type { Resolver } from '../tasks/services/resolver/resolver.ts'
import type { TaskHooks } from '../tasks/task-hooks.ts'
import type { AgentEvent, Backend } from './backend.ts'

/**
 * Every member is optional. A module loads at its first use, so create objects late. An error in `open` or `start` ends
 * the agent. One in a metric or another hook is logged, and raises the condition `feature-failed`.
 */
export interface Feature {
  readonly routes?: readonly Route[]
  readonly plugins?: readonly Plugin[]
  readonly metrics?: readonly Metric[]
  /** They run from `start` until `stop`. */
  readonly controllers?: readonly Controller[]
  readonly taskHooks?: TaskHooks
  /** Is called while the runtimes open, before there is a view. If it rejects, the agent does not start. */
  init?(): Promise<void>
  /** Is called in the order of the list, before the API listens. If it rejects, the agent does not start. */
  open?(): Promise<void>
  /** Is called in the order of the list, once the view has the stored state. */
  start?(): void
  /** The agent reports readiness after this has resolved. It must have a time limit, and must not reject. */
  ready?(): Promise<void>
  /** Is called when a started agent is asked to stop. It keeps working until this resolves or the signal aborts. */
  beforeLeave?(signal: AbortSignal): Promise<void>
  /**
   * Is called once, in reverse order, even if the feature has not started. The API stays open until all features have
   * stopped.
   */
  stop?(): Promise<void> | void
  /** Is called last, when the API and the runtimes are closed. */
  close?(keepsTasks: boolean): Promise<void> | void
  /** Is called every five seconds and for each `/readyz`, also before `open`, so it must be cheap. */
  conditions?(): readonly Condition[]
  /** For a feature that records or counts events. Many changes have no event, so state must follow `onChange`. */
  onEvent?(event: AgentEvent): void
  /** Is called when the view may have changed: after each event, and after any records have changed. */
  onChange?(): void
}

/** Another system's API. It shares the access control of routes, but has its own bodies and errors. */
export type Plugin = (app: FastifyInstance) => Promise<void>

/** Prometheus sees it as `starling_NAME`, and a counter as `starling_NAME_total`. */
export interface Metric {
  readonly name: string
  readonly help: string
  readonly type: 'gauge' | 'counter'
  readonly label?: string | undefined
  /** With a label it returns one amount for each value of the label. */
  read(): number | { readonly [value: string]: number }
}

/** The parts of the agent. Their functions may be passed on without their object. */
export interface Context {
  readonly self: MemberId
  readonly nodeName: string
  readonly dataDir: string
  /** Whether the tasks keep running when the agent stops. Read it then, because a shutdown changes it. */
  readonly keepsTasks: boolean
  readonly logger: Logger
  readonly directory: DataDirectory
  readonly machine: MachineAddresses
  readonly driver: Driver
  readonly network: Network
  readonly resolver: Resolver
  readonly runtimes: Runtimes
  readonly secrets: Secrets
  /** Runs the controllers of code that is loaded later. */
  readonly controllers: ControllerSet
  /** What routes use to read the cluster state and to change it. */
  readonly backend: Backend
  /** It must not be called before `open`. */
  view(): ClusterView
  /** True once the core has stored its epoch, and takes part in the cluster. */
  isReady(): boolean
  tell(event: Event): void
  /** Settles with the stop that the core has asked for. Undefined if the task is not being stopped. */
  stopUnderWay(ref: TaskRef): Promise<unknown> | undefined
  /** Returns the metrics of all features. It must not be called before `open`. */
  metrics(): readonly Metric[]
  /** Returns the URL at which the API listens. */
  apiUrl(): string
  /** Returns HOST:PORT for the `--join` of other agents. */
  joinAddress(): string
  /** Updates the node's record now, after a condition has changed. Otherwise that takes up to five seconds. */
  onChanged(): void
  /** Logs an unexpected error of a request. */
  onError(error: unknown, request: string): void
  /** Leaves the cluster without writing anything more, and stops the tasks after the delay. */
  abandon(afterMs: number): void
}
