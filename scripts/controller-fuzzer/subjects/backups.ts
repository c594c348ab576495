/** Scheduled backups into a model bucket. Pruning must never take the last complete backup of an acknowledged write. */
import { BucketFailure, type WritableBucket } from '../../../node/features/backup/bucket/bucket.ts'
import type { Index } from '../../../node/features/backup/bucket/index-file.ts'
import { documentsOf } from '../../../node/features/backup/scheduled/documents.ts'
import { BackupScheduler } from '../../../node/features/backup/scheduled/scheduler.ts'
import type { Sources } from '../../../node/features/backup/scheduled/upload.ts'
// The scheduler loads it at its first backup, which would take real time.
import '../../../node/features/backup/scheduled/upload.ts'
import { RequestProblem } from '../../../node/http/problem.ts'
import type { Node } from '../world/node.ts'
import type { Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'
import { Contents } from './contents.ts'

export class Backups implements Subject {
  readonly #world: World
  readonly #contents: Contents
  readonly #objects = new Map<string, Buffer>()
  readonly #schedulers = new Map<Node, BackupScheduler>()
  /** The names of variables. None is ever changed or deleted. */
  #acknowledged: string[] = []

  constructor(world: World) {
    this.#world = world
    this.#contents = world.use(Contents)
  }

  start(node: Node): void {
    const sources: Sources = {
      backend: node.backend,
      timers: node.timers,
      gate: node.gate,
      artifacts: { fetch: async (sha256) => sha256 },
      volumes: {
        async *read({ id, member }) {
          const content = await node.call(member, () => Buffer.from(id))
          if (content === undefined) throw new Error('its node does not answer')
          yield content
        },
      },
      storage: {
        bucket: this.#bucketFor(node),
        async *encrypt(content) {
          yield* content
        },
        openFile: async (sha256) => {
          const bytes = this.#contents.of(sha256)
          return { size: bytes.length, content: [bytes] }
        },
      },
    }
    const scheduler = new BackupScheduler(sources, node.logger)
    this.#schedulers.set(node, scheduler)
    node.controllers.run(scheduler.controller)
  }

  async setUp({ backend }: Node): Promise<void> {
    const { schedule, status } = documentsOf(backend)
    await schedule.write({
      url: 's3://backups',
      credentials: { accessKeyId: 'id', secretAccessKey: 'secret' },
      recipient: 'age1model',
      cron: '* * * * *',
      timezone: 'UTC',
      keep: 1 + this.#world.random.below(2),
      exclude: [],
    })
    await status.write({ series: '0000aaaa', since: this.#world.now, failures: 0 })
  }

  async act(node: Node): Promise<void> {
    const world = this.#world
    if (world.random.chance(1, 8)) return await this.#backUpNow(node)
    if (world.random.chance(1, 2)) return
    const name = `saved-${world.nextNumber()}`
    const reply = await node.request({ type: 'set-variables', changes: { [name]: 'x' }, copies: 2 })
    if (!reply.ok) return
    world.note(`${node.id} acknowledges ${name}`)
    this.#acknowledged.push(name)
  }

  /** A volume on a destroyed machine would make every backup partial. */
  async repair({ backend, view }: Node): Promise<void> {
    const lost = view()
      .volumes()
      .filter(({ member }) => this.#world.destroyed.has(member))
    const { schedule } = documentsOf(backend)
    const held = await schedule.readLatest()
    if (held && lost.length > 0)
      await schedule.write({ ...held, exclude: lost.map(({ job }) => job) })
  }

  onRolledBack(): void {
    this.#acknowledged = this.#acknowledged.filter(
      (name) => this.#world.copies((view) => view.variable(name)) >= 2,
    )
  }

  pending(): string | undefined {
    const saved = this.#saved()
    const missing = this.#acknowledged.find((name) => !saved.has(name))
    return missing && `no complete backup has ${missing}`
  }

  async #backUpNow(node: Node): Promise<void> {
    await this.#schedulers
      .get(node)!
      .begin(true)
      .catch((error: unknown) => {
        if (!(error instanceof RequestProblem)) throw error
      })
  }

  /** The names in the complete backups that have all their blobs. */
  #saved(): Set<string> {
    const indexes = [...this.#objects].flatMap(([key, body]) =>
      key.endsWith('.complete') ? (JSON.parse(body.toString()) as Index) : [],
    )
    const isWhole = ({ files, volumes }: Index): boolean =>
      [...files, ...volumes].every(({ blob }) => this.#objects.has(`${blob?.key}.000000`))
    return new Set(indexes.filter(isWhole).flatMap(({ items }) => items.map(({ name }) => name)))
  }

  #bucketFor(node: Node): WritableBucket {
    const call = <T>(effect: () => T): Promise<T> =>
      node.callOutside(effect, () => new BucketFailure('HTTP 503'))
    const list = (folder: string): string[] =>
      [...this.#objects.keys()]
        .filter((key) => key.startsWith(folder))
        .map((key) => key.slice(folder.length).replace(/\/.*/, '/'))
    return {
      put: (key, body) => call(() => void this.#objects.set(key, body)),
      list: (folder) => call(() => list(folder)),
      delete: (key) => call(() => this.#delete(node, key)),
    }
  }

  #delete(node: Node, key: string): void {
    const before = this.#saved()
    if (this.#objects.delete(key) && key.endsWith('.complete')) this.#world.count('backups deleted')
    const after = this.#saved()
    const lost = this.#acknowledged.find((name) => before.has(name) && !after.has(name))
    if (lost !== undefined)
      this.#world.fail('S14 backups', `${node.id} deleted ${key}, the last backup of ${lost}`)
  }
}
