/** The real API of one node of a test cluster. This is the only place where tests build a Backend or call createApi. */

import { tmpdir } from 'node:os'
import type { Duplex } from 'node:stream'
import type { AgentEvent, Backend } from '../../../node/api/backend.ts'
import { type Api, type ApiOptions, createApi } from '../../../node/api/server.ts'
import type { FilesReport } from '../../../node/base/archive/task.ts'
import { type Keyring, newKeyring } from '../../../node/cluster/identity/keyring.ts'
import { Interests } from '../../../node/cluster/interests.ts'
import { Cgroup } from '../../../node/tasks/runtime/cgroup.ts'
import type { CopyFrom, CopyTo } from '../../../node/tasks/runtime/files.ts'
import { copyFrom, copyTo } from '../../../node/tasks/runtime/process/files.ts'
import { converse } from '../../../node/tasks/runtime/process/session.ts'
import {
  type LogLine,
  type LogOptions,
  type TaskRef,
  type TaskStats,
  taskKey,
} from '../../../node/tasks/runtime/runtime.ts'
import type { Session } from '../../../node/tasks/runtime/session.ts'
import { Sealer } from '../../../node/tasks/secrets/sealer.ts'
import {
  type Course,
  type Peak,
  type Sample,
  UsageHistory,
} from '../../../node/tasks/usage/history.ts'
import type { Config } from '../../../protocol/base/config.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Condition } from '../../../protocol/records/condition.ts'
import { memberNamed, type TestCluster } from './cluster.ts'

/** Modelled tasks have no directory, so commands and copies use the one for temporary files. */
const taskInTmp = { record: { user: null, directory: tmpdir() }, exit: undefined }

/** What each modelled task has used. */
const usage = [
  { agoMs: 7_200_000, cpu: 5, memory: 20 },
  { agoMs: 60_000, cpu: 50, memory: 40 },
  { agoMs: 30_000, cpu: 10, memory: 30 },
]

export function apiOf(backend: TestBackend, options: ApiOptions = {}): Api {
  return createApi(backend, options)
}

export class TestBackend implements Backend {
  readonly self: MemberId
  readonly config: Config
  readonly version = '0.1.0'
  readonly directory = tmpdir()
  readonly sealer: Sealer
  tokens: readonly string[] | undefined
  /** The only token of a task. */
  readonly taskToken = `task:web.0.00000000:a:${'t'.repeat(32)}`
  /** A request that waits for a shard advances the cluster's time. */
  readonly interests = new Interests({
    view: () => this.view(),
    tell: (event) => this.#cluster.agents.tell(this.self, event),
    timers: {
      now: () => this.#cluster.agents.now,
      after: (delayMs, run) => {
        const pending = setImmediate(() => {
          this.#cluster.agents.network.until(() => false, delayMs, delayMs)
          run()
        })
        return () => clearImmediate(pending)
      },
    },
  })
  isReady = true
  url = 'http://127.0.0.1:4600'
  currentConditions: readonly Condition[] = []
  readonly #cluster: TestCluster
  readonly #name: string

  constructor(cluster: TestCluster, name: string, keyring: Keyring = newKeyring()) {
    this.sealer = new Sealer(keyring)
    this.#cluster = cluster
    this.#name = name
    this.self = memberNamed(name)
    this.config = cluster.agents.config
  }

  jobOfTask(token: string): string | undefined {
    return token === this.taskToken ? 'web' : undefined
  }

  view(): ClusterView {
    return this.#cluster.view(this.#name)
  }

  /** The route sees the state at the time of the reply. The client's next request finds the cluster settled. */
  async request(command: Command): Promise<Reply> {
    const reply = this.#cluster.request(command, this.#name)
    if (reply.ok) setImmediate(() => this.#cluster.settle())
    return reply
  }

  subscribe(listener: (event: AgentEvent) => void): () => void {
    return this.#cluster.notificationsOf(this.#name).subscribe(listener)
  }

  async converse(_ref: TaskRef, session: Session): Promise<number> {
    const env = { PATH: process.env.PATH ?? '' }
    const cgroup = new Cgroup([])
    return await converse(session, { env, directory: tmpdir(), user: null, cgroup })
  }

  copyFrom(ref: TaskRef, from: CopyFrom): AsyncIterable<Uint8Array> {
    return copyFrom(ref, taskInTmp, from)
  }

  async copyTo(ref: TaskRef, to: CopyTo): Promise<FilesReport> {
    return await copyTo(ref, taskInTmp, to)
  }

  logs(ref: TaskRef, options: LogOptions): AsyncIterable<readonly LogLine[]> {
    return this.#cluster.output.read(ref, options)
  }

  async stats(_ref: TaskRef): Promise<TaskStats | undefined> {
    return { cpuSeconds: 1.5, cpu: 12.5, memory: 34 }
  }

  samples(ref: TaskRef, since: number): Sample[] {
    return this.#usageHistory().read(taskKey(ref), since)
  }

  peaks(since: number): ReadonlyMap<string, Peak> {
    return this.#usageHistory().peaks(since)
  }

  course(since: number): Course {
    return this.#usageHistory().course(since)
  }

  async openStream(member: MemberId): Promise<Duplex> {
    const dial = this.#cluster.dialers.get(member)
    if (dial === undefined) throw new Error('connection refused')
    return dial()
  }

  async metrics(): Promise<string> {
    return `# TYPE starling_jobs gauge\nstarling_jobs ${this.view().counts().jobs}\n`
  }

  api(): string {
    return this.url
  }

  ready(): boolean {
    return this.isReady
  }

  conditions(): readonly Condition[] {
    return this.currentConditions
  }

  #usageHistory(): UsageHistory {
    const view = this.view()
    const keys = view
      .allocations({ member: this.self })
      .flatMap(({ body }) =>
        body.tasks.map(({ name }) => taskKey({ allocation: body.id, task: name })),
      )
    const history = new UsageHistory()
    for (const { agoMs, cpu, memory } of usage)
      history.add(
        view.time() - agoMs,
        keys.map((key) => ({ key, cpu, memory })),
      )
    return history
  }
}
