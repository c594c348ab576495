/** Volume snapshots on a model disk. No archive of a volume's newest acknowledged snapshot may be deleted. */
import { hash } from 'node:crypto'
import { type SnapshotDisk, VolumeCopies } from '../../../node/features/volumes/copies.ts'
import { VolumeDirectories } from '../../../node/features/volumes/directories.ts'
import type { Manifest } from '../../../node/features/volumes/snapshot/manifest.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import type { Node } from '../world/node.ts'
import { copyEntries, type Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'
import { submit } from './jobs.ts'
import { Stores } from './stores.ts'

type Chain = readonly string[]

export class Snapshots implements Subject {
  readonly #world: World
  readonly #stores: Stores
  /** The files of all disks. Each path begins with its machine. */
  readonly #files = new Map<string, unknown>()
  /** The snapshots that each volume's node has reported, the oldest first. */
  readonly #history = new Map<string, Chain[]>()
  readonly #archives = new Set<string>()
  /** The archives that were made after the faults. */
  readonly #recent = new Set<string>()

  constructor(world: World) {
    this.#world = world
    this.#stores = world.use(Stores)
    this.#stores.onRemoved.push((member, sha256) => {
      if (this.#archives.has(sha256)) world.count('snapshot archives deleted')
      for (const [volume, chains] of this.#history)
        if (chains.findLast((chain) => this.#isAcknowledged(chain))?.includes(sha256))
          world.fail(
            'S14 snapshots',
            `${member} deleted ${sha256} of the newest snapshot of ${volume}`,
          )
    })
  }

  start(node: Node): void {
    const unused = (): Promise<never> => Promise.reject(new Error('not modelled'))
    const copies = new VolumeCopies({
      self: node.id,
      view: node.view,
      disk: this.#diskOf(node),
      directories: new VolumeDirectories(`/${node.id}`, { fetch: unused }),
      runtimes: { exec: unused },
      artifacts: {
        keepElsewhere: async ({ sha256 }) => {
          if (!(await this.#stores.push(node, sha256))) throw new Error('no other node stores it')
        },
        firstLostElsewhere: async (files) => {
          for (const sha256 of files)
            if (!(await this.#stores.isElsewhere(node, sha256))) return sha256
          return undefined
        },
      },
      tell: (event) => {
        if (event.type === 'volume-copied' && 'archives' in event.outcome) {
          const { volume, outcome } = event
          this.#world.note(`${node.id} reports ${outcome.archives} for ${volume}`)
          this.#history.set(volume, [...(this.#history.get(volume) ?? []), outcome.archives])
        }
        node.tell(event)
      },
    })
    node.controllers.run(copies.scheduler, copies.worker)
  }

  async setUp(node: Node): Promise<void> {
    const onLost = this.#world.random.pick(['wait', 'copy'])
    await submit(node, {
      id: 'db',
      count: 2,
      volumes: [{ name: 'data', size: 1, copies: 1, every: '1m', onLost }],
    })
  }

  /** The volume of a deleted record needs no snapshot. */
  onEffect(_member: MemberId, effect: Effect): void {
    if (effect.type === 'remove-volume') this.#history.delete(effect.volume)
  }

  copyDisk(member: MemberId): () => void {
    return copyEntries(this.#files, (path) => path.startsWith(`/${member}/`))
  }

  pending(): string | undefined {
    for (const { id, job, member, state, archives } of this.#world.nodes()[0]!.view().volumes()) {
      if (job !== 'db' || state !== 'in-use' || this.#world.destroyed.has(member)) continue
      const isElsewhere = (sha256: string): boolean =>
        this.#stores.holdersOf(sha256).some((each) => each !== member)
      if (!this.#recent.has(archives.at(-1)!) || !archives.every(isElsewhere))
        return `volume ${id} has no new snapshot on another node`
    }
    return undefined
  }

  /** A snapshot has no client to answer. Like a write, it counts once two nodes have its record. */
  #isAcknowledged(chain: Chain): boolean {
    const { agents } = this.#world
    const has = (id: MemberId): boolean =>
      agents
        .core(id)
        .view()
        .volumes()
        .some(({ archives }) => archives.at(-1) === chain.at(-1))
    return agents.members().filter(has).length >= 2
  }

  #diskOf(node: Node): SnapshotDisk {
    const world = this.#world
    const files = this.#files
    const write = async (path: unknown, content: unknown): Promise<undefined> => {
      await node.writeDisk()
      files.set(String(path), content)
    }
    return {
      mkdir: (path) => write(path, 'directory'),
      writeFile: write,
      writeManifest: write,
      readManifest: async (path) => files.get(path) as Manifest | undefined,
      isThere: async (path) => path.endsWith('/data') || files.has(path),
      async rm(path) {
        for (const each of files.keys()) if (`${each}/`.startsWith(`${path}/`)) files.delete(each)
      },
      async rename(from, to) {
        if (!files.has(String(from))) throw new Error('no such file')
        await write(to, files.get(String(from)))
        files.delete(String(from))
      },
      takeSnapshot: async (_path, _content, { base }) => {
        await node.sleep(world.random.below(5000))
        const sha256 = hash('sha256', `archive ${world.nextNumber()}`)
        this.#archives.add(sha256)
        if (world.phase === 'recovery') this.#recent.add(sha256)
        const bytes = base === undefined ? 2 : 1 + world.random.below(8)
        return { chain: [...(base?.chain ?? []), { sha256, bytes }], tree: new Map() }
      },
    }
  }
}
