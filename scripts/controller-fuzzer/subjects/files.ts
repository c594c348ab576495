/** Pushed files. No copy of a file may be evicted while an acknowledged job names it. */
import type { Node } from '../world/node.ts'
import type { Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'
import { Contents } from './contents.ts'
import { deleteJob, submit } from './jobs.ts'
import { Stores } from './stores.ts'

const filesMax = 6

export class Files implements Subject {
  /** Maps files to their acknowledged jobs, until a client asks for the job's deletion. */
  readonly needed = new Map<string, string>()
  readonly #world: World
  readonly #stores: Stores
  readonly #contents: Contents
  /** These are pushed, and no job names them yet. */
  readonly #unnamed: string[] = []
  #pushes = 0

  constructor(world: World) {
    this.#world = world
    this.#contents = world.use(Contents)
    this.#stores = world.use(Stores)
    this.#stores.onRemoved.push((member, sha256) => {
      if (this.#contents.has(sha256)) world.count('pushed files deleted')
      const job = this.needed.get(sha256)
      if (job !== undefined) world.fail('S14 files', `${member} deleted the file of the job ${job}`)
    })
  }

  async act(node: Node): Promise<void> {
    const world = this.#world
    const { random } = world
    if (random.chance(1, 10)) {
      const [sha256 = '', job] = random.pick([...this.needed]) ?? []
      this.needed.delete(sha256)
      if (job !== undefined) await deleteJob(node, job)
    } else if (random.chance(1, 2) && this.#pushes++ < filesMax) {
      const sha256 = this.#contents.add(`file ${world.nextNumber()}`)
      if (await this.#stores.push(node, sha256)) this.#unnamed.push(sha256)
    } else if (random.chance(1, 2) && this.#unnamed.length > 0)
      await this.#name(node, this.#unnamed.shift()!)
  }

  onRolledBack(): void {
    for (const [sha256, job] of this.needed)
      if (this.#world.copies((view) => view.specs(job)) < 2) this.needed.delete(sha256)
  }

  pending(): string | undefined {
    const wanted = Math.min(3, this.#world.machines.size)
    for (const [sha256, job] of this.needed) {
      const copies = this.#stores.holdersOf(sha256).length
      // The other checkers tell if a controller has taken the last copy.
      if (copies > 0 && copies < wanted) return `the file of ${job} has ${copies} copies`
    }
    return undefined
  }

  async #name(node: Node, sha256: string): Promise<void> {
    const id = `file-${this.#world.nextNumber()}`
    if (!(await submit(node, { id, count: 0 }, { artifacts: [{ sha256, destination: 'file' }] })))
      return
    this.#world.note(`${node.id} acknowledges ${id} with ${sha256}`)
    this.needed.set(sha256, id)
  }
}
