/** What the HTTP API needs of the agent that it fronts. */

import type { Duplex } from 'node:stream'
import type { Config } from '../../protocol/base/config.ts'
import type { MemberId } from '../../protocol/base/id.ts'
import type { Notification } from '../../protocol/contract/effect.ts'
import type { Command, Reply } from '../../protocol/contract/request.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { VolumeView } from '../../protocol/contract/volume-view.ts'
import type { Condition } from '../../protocol/records/condition.ts'
import type { DockerSpec } from '../../protocol/records/job/docker.ts'
import type { Interests } from '../cluster/interests.ts'
import type { ContainerEngine, Runtime, TaskRef } from '../tasks/runtime/runtime.ts'
import type { Sealer } from '../tasks/secrets/sealer.ts'
import type { Resolver } from '../tasks/services/resolver/resolver.ts'
import type { ServicePath } from '../tasks/services/service-path.ts'
import type { Course, Peak, Sample } from '../tasks/usage/history.ts'
import type { TokenSources } from './auth/identify.ts'

/** Access to the tasks of this node. */
type OwnTasks = Pick<Runtime, 'logs' | 'converse' | 'copyFrom' | 'copyTo' | 'stats'>

export interface Backend extends TokenSources, OwnTasks {
  readonly self: MemberId
  readonly version: string
  readonly commit?: string | undefined
  readonly config: Config
  /** For files that are there only for a moment. */
  readonly directory: string
  /** Seals the values of secrets. Only the documents of doors are opened again for clients. */
  readonly sealer: Pick<Sealer, 'key' | 'seal' | 'open' | 'macOf' | 'nameOf' | 'standingOf'>
  view(): ClusterView
  /** A reader of other nodes' allocations declares them here first. */
  readonly interests: Interests
  /** `headers` are those of the client's request, which may say that it is part of a trace. */
  request(command: Command, headers?: TraceHeaders): Promise<Reply>
  /** Undefined if this node is not set up to run containers. */
  readonly engine?: ContainerEngine | undefined
  /** Asks this node's engine, with the logins that the task names. Resolves with null for a local image. */
  digestOf?(docker: DockerSpec): Promise<string | null> | undefined
  /** Gives a task of this node the weight and the limits of this request. */
  resize?: Runtime['resize']
  /** What was noted of a task of this node since then. */
  samples(ref: TaskRef, since: number): readonly Sample[]
  /** The most that each task of this node has used since then, by its `taskKey`. */
  peaks(since: number): ReadonlyMap<string, Peak>
  /** What all tasks of this node together have used since then. */
  course(since: number): Course
  /** Rejects unless the copy of a lost volume is intact. Also tells whether this node has lost its directory. */
  checkRecovery?(volume: VolumeView, signal: AbortSignal): Promise<{ readonly isMissing: boolean }>
  /** A connection to another agent's API, for what only that agent can answer. */
  openStream(member: MemberId, signal: AbortSignal): Promise<Duplex>
  /** Without it, the view counts as complete. */
  readonly resolver?: Resolver
  /** Tells the listener of every event, until the returned function is called. */
  subscribe(listener: (event: AgentEvent) => void): () => void
  /** All figures in the text format of Prometheus. */
  metrics(): Promise<string>
  /** True once the journal is loaded and the tasks that run are adopted, until the agent begins to leave. */
  ready(): boolean
  /** The conditions of this node. Only `admin` includes those that not everybody may see. */
  conditions(scope?: 'admin'): readonly Condition[]
  /** The URL at which clients reach this agent's API. */
  api(): string
  /** The port at which other agents join this one. */
  peerPort?(): number | undefined
  /** The URLs at which this agent's ingress listens, if it has one. */
  readonly ingress?: string[] | undefined
  servicePath?(): { readonly servicePath: ServicePath; readonly servicePathReason?: string }
}

export type TraceHeaders = { readonly [name: string]: string | string[] | undefined }

export interface AgentEvent {
  /** Counts the events since this agent started. */
  readonly id: number
  /** Unix time in milliseconds. */
  readonly at: number
  readonly notification: Notification
}
