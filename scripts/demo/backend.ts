/**
 * What the API asks of an agent, answered for the whole cluster. Jobs and nodes come from the real member. Only what
 * tasks write and use is invented.
 *
 * The API passes requests about a task on to the node that runs it. Here one backend stands for all nodes, and the
 * connection says for which one it speaks.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import { tmpdir } from 'node:os'
import { type Duplex, duplexPair } from 'node:stream'
import { Notifications } from '../../node/agent/notifications.ts'
import type { AgentEvent, Backend } from '../../node/api/backend.ts'
import type { Api } from '../../node/api/server.ts'
import { version } from '../../node/base/version.ts'
import { newKeyring } from '../../node/cluster/identity/keyring.ts'
import { Interests } from '../../node/cluster/interests.ts'
import {
  type LogLine,
  type LogOptions,
  RuntimeFailure,
  type TaskRef,
  taskKey,
} from '../../node/tasks/runtime/runtime.ts'
import { Sealer } from '../../node/tasks/secrets/sealer.ts'
import type { Course, Peak } from '../../node/tasks/usage/history.ts'
import type { MemberId } from '../../protocol/base/id.ts'
import type { Command, Reply } from '../../protocol/contract/request.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { Condition } from '../../protocol/records/condition.ts'
import type { HollowCluster } from './hollow-cluster.ts'
import { followLogs } from './logs.ts'
import { cpuSecondsOf, samplesOf, useOf } from './use.ts'

const hourMs = 3_600_000

export class DemoBackend implements Backend {
  readonly version = version
  readonly config
  readonly tokens = undefined
  readonly sealer = new Sealer(newKeyring())
  /** There is no agent whose directory a prediction could use. */
  readonly directory = tmpdir()
  /** Answers the requests that are passed on from one node to another. */
  server: Api | undefined
  url = ''
  readonly interests = new Interests({
    view: () => this.view(),
    tell: (event) => this.#cluster.real.receive(event),
  })
  readonly #cluster: HollowCluster
  readonly #speaksFor = new AsyncLocalStorage<MemberId>()
  readonly #notifications: Notifications

  constructor(cluster: HollowCluster) {
    this.#cluster = cluster
    this.config = cluster.config
    this.#notifications = new Notifications(() => cluster.agenda.nowMs)
    cluster.real.onNotification = (notification) => this.#notifications.publish(notification)
  }

  get self(): MemberId {
    return this.#speaksFor.getStore() ?? this.#cluster.real.id
  }

  jobOfTask(): undefined {
    return undefined
  }

  view(): ClusterView {
    return { ...this.#cluster.real.core.view(), self: this.self }
  }

  request(command: Command): Promise<Reply> {
    return this.#cluster.real.request(command)
  }

  logs(ref: TaskRef, options: LogOptions): AsyncIterable<readonly LogLine[]> {
    return followLogs(this.#startOf(ref), options)
  }

  async converse(): Promise<number> {
    throw unsupported('there is no machine behind this node, so no command runs on it')
  }

  copyFrom(): AsyncIterable<Uint8Array> {
    throw unsupported('there is no machine behind this node, so it has no files')
  }

  async copyTo(): Promise<never> {
    throw unsupported('there is no machine behind this node, so it takes no files')
  }

  async stats(ref: TaskRef) {
    const start = this.#startOf(ref)
    if (start === undefined) return undefined
    const { nowMs } = this.#cluster.agenda
    return { ...useOf(start, nowMs), cpuSeconds: cpuSecondsOf(start, nowMs) }
  }

  samples(ref: TaskRef, since: number) {
    const start = this.#startOf(ref)
    return start === undefined ? [] : samplesOf(start, since, this.#cluster.agenda.nowMs)
  }

  peaks(since: number): ReadonlyMap<string, Peak> {
    return new Map(
      this.#ownTasks().map(({ key, start }) => {
        const uses = this.#steps(Math.max(since, start.startedAt), hourMs).map((at) =>
          useOf(start, at),
        )
        const most = (of: 'cpu' | 'memory') => Math.max(0, ...uses.map((use) => use[of]))
        return [
          key,
          { cpu: most('cpu'), memory: most('memory'), at: Math.max(since, start.startedAt) },
        ]
      }),
    )
  }

  course(since: number): Course {
    const tasks = this.#ownTasks()
    const samples = this.#steps(since, hourMs / 12).map((at) => {
      const uses = tasks.map(({ start }) => useOf(start, at))
      const sum = (of: 'cpu' | 'memory') => uses.reduce((total, use) => total + use[of], 0)
      return { at, cpu: sum('cpu'), memory: sum('memory') }
    })
    return { stepMs: hourMs / 12, samples }
  }

  api(): string {
    return this.url
  }

  async openStream(member: MemberId): Promise<Duplex> {
    const [ours, theirs] = duplexPair()
    this.#speaksFor.run(member, () => this.server?.acceptStream(theirs))
    return ours
  }

  subscribe(listener: (event: AgentEvent) => void): () => void {
    return this.#notifications.subscribe(listener)
  }

  async metrics(): Promise<string> {
    return `# TYPE starling_jobs gauge\nstarling_jobs ${this.view().counts().jobs}\n`
  }

  ready(): boolean {
    return true
  }

  conditions(): readonly Condition[] {
    return []
  }

  /** Those of the node for which the backend speaks now. */
  #ownTasks() {
    return this.view()
      .allocations({ member: this.self })
      .flatMap(({ body }) => body.tasks.map((task) => ({ allocation: body.id, task: task.name })))
      .flatMap((ref) => {
        const start = this.#startOf(ref)
        return start === undefined ? [] : [{ key: taskKey(ref), start }]
      })
  }

  /** Times since then, for a day at most. */
  #steps(since: number, stepMs: number): number[] {
    const { nowMs } = this.#cluster.agenda
    const first = Math.ceil(Math.max(since, nowMs - 24 * hourMs) / stepMs)
    const count = Math.max(0, Math.floor(nowMs / stepMs) - first + 1)
    return Array.from({ length: count }, (_, i) => (first + i) * stepMs)
  }

  /** The task, if it runs. */
  #startOf({ allocation, task }: TaskRef) {
    const found = this.#cluster.real.core.view().allocation(allocation)
    const startedAt = found?.body.tasks.find(({ name }) => name === task)?.startedAt
    if (found === undefined || startedAt === undefined || startedAt === null) return undefined
    const { job, slot, resources, state } = found.body
    return {
      job,
      slot,
      task,
      startedAt,
      resources,
      isOver: state === 'complete' || state === 'failed',
    }
  }
}

function unsupported(message: string): RuntimeFailure {
  return new RuntimeFailure('start-failed', message, true)
}
