/** One node's Backend on the cluster in memory. */
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import type { Duplex } from 'node:stream'
import type { AgentEvent, Backend } from '../../../node/api/backend.ts'
import type { FilesReport } from '../../../node/base/archive/task.ts'
import { newKeyring } from '../../../node/cluster/identity/keyring.ts'
import { Cgroup } from '../../../node/tasks/runtime/cgroup.ts'
import type { CopyFrom, CopyTo } from '../../../node/tasks/runtime/files.ts'
import { copyFrom, copyTo } from '../../../node/tasks/runtime/process/files.ts'
import { converse } from '../../../node/tasks/runtime/process/session.ts'
import {
  type LogLine,
  type LogOptions,
  RuntimeFailure,
  type TaskRef,
  type TaskStats,
  taskKey,
} from '../../../node/tasks/runtime/runtime.ts'
import type { Session } from '../../../node/tasks/runtime/session.ts'
import { Sealer } from '../../../node/tasks/secrets/sealer.ts'
import type { Course, Peak, Sample } from '../../../node/tasks/usage/history.ts'
import { defaultConfig } from '../../../protocol/base/config.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type MemoryCluster, memberNamed } from './memory-cluster.ts'
import { createMemoryView } from './memory-view.ts'

export class MemoryBackend implements Backend {
  readonly self: MemberId
  readonly version = '0.1.0'
  readonly config = defaultConfig
  readonly directory = tmpdir()
  readonly sealer = new Sealer(newKeyring())
  tokens: readonly string[] | undefined
  /** The only token of a task. */
  readonly taskToken = `task:web.0.00000000:a:${'t'.repeat(32)}`
  isReady = true
  url = 'http://127.0.0.1:4600'
  currentTroubles: readonly string[] = []
  readonly #cluster: MemoryCluster
  readonly #noTask = { record: { user: null, directory: tmpdir() }, exit: undefined }

  constructor(cluster: MemoryCluster, name: string) {
    this.#cluster = cluster
    this.self = memberNamed(name)
  }

  jobOfTask(token: string): string | undefined {
    return token === this.taskToken ? 'web' : undefined
  }

  view(): ClusterView {
    return createMemoryView(this.#cluster, this.self)
  }

  async request(command: Command): Promise<Reply> {
    return this.#cluster.request(command)
  }

  /** Runs it on this machine, as there is no task. */
  async converse(_ref: TaskRef, session: Session): Promise<number> {
    const env = { PATH: process.env.PATH ?? '' }
    const cgroup = new Cgroup([])
    return await converse(session, { env, directory: tmpdir(), user: null, cgroup })
  }

  /** Copies from and to the directory for temporary files. */
  copyFrom(ref: TaskRef, from: CopyFrom): AsyncIterable<Uint8Array> {
    return copyFrom(ref, this.#noTask, from)
  }

  async copyTo(ref: TaskRef, to: CopyTo): Promise<FilesReport> {
    return await copyTo(ref, this.#noTask, to)
  }

  async *logs(ref: TaskRef, options: LogOptions): AsyncGenerator<readonly LogLine[]> {
    const key = `${ref.allocation}/${ref.task}`
    const lines = () => this.#cluster.output.get(key) ?? []
    if (lines().length === 0 && (!options.follow || options.isOver()))
      throw new RuntimeFailure('task-missing', `nothing is kept of ${key}`, true)
    const { tail = Infinity, since = 0 } = options
    const early = lines().filter(({ time }) => time < since).length
    let sent = Math.max(early, lines().length - tail)
    while (true) {
      yield lines().slice(sent)
      sent = lines().length
      if (!options.follow || options.signal.aborted || options.isOver()) return
      const next = once(this.#cluster.written, key, { signal: options.signal })
      if (!(await next.then(Boolean, () => false))) return
    }
  }

  async stats(_ref: TaskRef): Promise<TaskStats | undefined> {
    return { cpuSeconds: 1.5, cpu: 12.5, memory: 34 }
  }

  samples(_ref: TaskRef, since: number): Sample[] {
    const noted = [60_000, 30_000].map((agoMs) => ({ at: Date.now() - agoMs, cpu: 10, memory: 30 }))
    return noted.filter(({ at }) => at >= since)
  }

  peaks(since: number): ReadonlyMap<string, Peak> {
    const tasks = this.view()
      .allocations({ member: this.self })
      .flatMap(({ body }) =>
        body.tasks.map((task) => taskKey({ allocation: body.id, task: task.name })),
      )
    return new Map(tasks.map((key) => [key, { at: since, cpu: 50, memory: 40 }]))
  }

  course(since: number): Course {
    const samples = this.samples({ allocation: '', task: '' }, since)
    return { stepMs: 30_000, samples }
  }

  async openStream(member: MemberId, _signal: AbortSignal): Promise<Duplex> {
    const open = this.#cluster.doors.get(member)
    if (open === undefined) throw new Error('connection refused')
    return open()
  }

  async findProviders(service: string): Promise<MemberId[]> {
    return this.#cluster.providers.get(service) ?? []
  }

  subscribe(listener: (event: AgentEvent) => void): () => void {
    this.#cluster.events.on('event', listener)
    return () => this.#cluster.events.off('event', listener)
  }

  async metrics(): Promise<string> {
    return '# TYPE starling_jobs gauge\nstarling_jobs 1\n'
  }

  api(): string {
    return this.url
  }

  ready(): boolean {
    return this.isReady
  }

  troubles(): readonly string[] {
    return this.currentTroubles
  }
}
