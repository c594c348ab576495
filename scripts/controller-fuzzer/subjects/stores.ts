/** Models the artifact store of each machine and the transfers between them. The real controller keeps and evicts. */
import { ArtifactCare } from '../../../node/features/artifacts/care.ts'
import { carersOf } from '../../../node/features/artifacts/peers.ts'
import type { KeptFile } from '../../../node/features/artifacts/store.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { Node } from '../world/node.ts'
import { copyEntries, type Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'

const diskBytes = 2 ** 40

export class Stores implements Subject {
  readonly cares = new Map<Node, ArtifactCare>()
  /** The checkers, which are called after each removal. */
  readonly onRemoved: ((member: MemberId, sha256: string) => void)[] = []
  /** Then every unused file is evicted. */
  readonly areDisksShort: boolean
  readonly #world: World
  readonly #files = new Map<MemberId, Map<string, KeptFile>>()

  constructor(world: World) {
    this.#world = world
    this.areDisksShort = world.random.chance(2, 3)
  }

  start(node: Node): void {
    const files = this.#files.get(node.id) ?? new Map<string, KeptFile>()
    this.#files.set(node.id, files)
    const care = new ArtifactCare({
      view: node.view,
      gate: node.gate,
      now: () => node.wallClock(),
      cluster: { self: node.id, members: () => presentAt(node) },
      isKeptBy: (member, sha256) => this.#ask(node, member, sha256),
      artifacts: {
        obtain: async ({ sha256 }) => {
          if (!files.has(sha256) && !(await this.isElsewhere(node, sha256)))
            throw new Error('no node has the file')
          if (!this.#keep(node, sha256)) throw new Error('no space left')
        },
      },
      store: {
        list: async () => [...files.values()],
        describe: async (sha256) => files.get(sha256) ?? Promise.reject(new Error('no such file')),
        room: async () => ({ free: this.areDisksShort ? 0 : diskBytes, total: diskBytes }),
        remove: async (sha256) => {
          files.delete(sha256)
          for (const check of this.onRemoved) check(node.id, sha256)
        },
      },
    })
    this.cares.set(node, care)
    node.controllers.run(care.controller)
  }

  copyDisk(member: MemberId): () => void {
    return copyEntries(this.#files.get(member)!)
  }

  holdersOf(sha256: string): MemberId[] {
    return [...this.#world.machines.keys()].filter((id) => this.#files.get(id)!.has(sha256))
  }

  /** Resolves with whether this node and one other have the file. */
  async push(node: Node, sha256: string): Promise<boolean> {
    if (!this.#keep(node, sha256)) return false
    for (const member of othersFor(node, sha256))
      if (await node.call(member, (peer) => this.#keep(peer, sha256))) return true
    return false
  }

  async isElsewhere(node: Node, sha256: string): Promise<boolean> {
    for (const member of othersFor(node, sha256))
      if (await this.#ask(node, member, sha256)) return true
    return false
  }

  #ask(node: Node, member: MemberId, sha256: string): Promise<boolean | undefined> {
    return node.call(member, () => this.#files.get(member)!.has(sha256))
  }

  #keep(node: Node, sha256: string): boolean {
    if (node.machine.isDiskFull) return false
    this.#files
      .get(node.id)!
      .set(sha256, { sha256, path: sha256, bytes: 1, usedAt: node.wallClock() })
    return true
  }
}

function presentAt({ view }: Node): MemberId[] {
  return view()
    .nodeBriefs()
    .flatMap(({ id, state }) => (isPresent(state) ? id : []))
}

function othersFor(node: Node, sha256: string): MemberId[] {
  return carersOf(sha256, presentAt(node)).filter((member) => member !== node.id)
}
