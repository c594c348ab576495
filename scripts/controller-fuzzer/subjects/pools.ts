/** A node pool in a model cloud. No removed machine may have a volume with data, or the last copy of a needed file. */
import { poolsFileSchema } from '../../../node/features/pools/config.ts'
import { NodeScaler } from '../../../node/features/pools/node-scaler.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import type { Node } from '../world/node.ts'
import { copyEntries, type Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'
import { Files } from './files.ts'
import { deleteJob, submit } from './jobs.ts'
import { Stores } from './stores.ts'

const pools = [{ name: 'spare', cpu: 4000, memory: 8192, max: 2 }]
const config = poolsFileSchema.read(
  { hook: ['hook'], addAfter: '6s', removeAfter: '10s', bootTime: '1m', pools },
  '',
  [],
)!
const constraints = [{ attribute: 'label.pool', operator: '=', value: 'spare' }]
const jobsMax = 3

export class Pools implements Subject {
  readonly #world: World
  readonly #stores: Stores
  readonly #files: Files
  /** Maps the volumes that a task has written to their machines. */
  readonly #written = new Map<string, MemberId>()
  readonly #jobs: string[] = []
  #submitted = 0

  constructor(world: World) {
    this.#world = world
    this.#stores = world.use(Stores)
    this.#files = world.use(Files)
  }

  start(node: Node): void {
    if (node.id !== 'n1' && node.id !== 'n2') return
    const scaler = new NodeScaler(config, {
      backend: node.backend,
      logger: node.logger,
      timers: node.timers,
      gate: node.gate,
      evacuate: (member) => this.#stores.cares.get(node)!.evacuate(member),
      runHook: ([, verb, , argument]) => {
        const effect = (): void =>
          verb === 'grow' ? this.#grow(node, Number(argument)) : this.#remove(argument!)
        return node
          .callOutside(effect, () => new Error('the cloud fails'))
          .then(() => undefined, String)
      },
    })
    node.controllers.run(scaler.controller)
  }

  async setUp(node: Node): Promise<void> {
    this.#grow(node, 2)
  }

  async act(node: Node): Promise<void> {
    const { random } = this.#world
    if (random.chance(2, 3)) return
    if (this.#jobs.length > 0 && random.chance(1, 2))
      return await deleteJob(node, this.#jobs.shift()!)
    if (this.#submitted++ >= jobsMax) return
    const id = `pooled-${this.#submitted}`
    const volumes = random.chance(1, 2) && { volumes: [{ name: 'data', size: 1 }] }
    this.#jobs.push(id)
    await submit(node, { id, constraints, ...volumes }, { resources: { cpu: 2500 } })
  }

  onEffect(member: MemberId, effect: Effect): void {
    if (effect.type === 'remove-volume') this.#written.delete(effect.volume)
    if (effect.type !== 'start-task') return
    if (effect.allocation.startsWith('pooled-')) this.#world.count('tasks started in the pool')
    for (const { id } of effect.volumes ?? []) if (id !== null) this.#written.set(id, member)
  }

  async repair(node: Node): Promise<void> {
    for (let i = 1; i <= jobsMax; i++) await deleteJob(node, `pooled-${i}`)
  }

  copyDisk(member: MemberId): () => void {
    return copyEntries(this.#written, (_, holder) => holder === member)
  }

  pending(): string | undefined {
    const view = this.#world.nodes()[0]!.view()
    const isIdle = (id: MemberId): boolean =>
      view.node(id)?.instances === 0 && view.volumes().every(({ member }) => member !== id)
    const idle = this.#machines().find(isIdle)
    return idle && `the empty machine ${idle} is not removed`
  }

  #machines(): MemberId[] {
    return [...this.#world.machines.values()].flatMap(({ id, description }) =>
      description.labels?.pool ? id : [],
    )
  }

  #grow(node: Node, size: number): void {
    while (this.#machines().length < size)
      this.#world.addMachine(node.id, { labels: { pool: 'spare' } })
  }

  #remove(member: MemberId): void {
    const world = this.#world
    if (!world.machines.has(member)) return
    world.count('machines deleted')
    for (const [volume, holder] of this.#written)
      if (holder === member)
        world.fail('S14 machines', `${member} is removed with the volume ${volume}`)
    for (const [sha256, job] of this.#files.needed)
      if (this.#stores.holdersOf(sha256).join() === member)
        world.fail(
          'S14 last copies',
          `${member} is removed with the last copy of the file of ${job}`,
        )
    world.destroy(member)
  }
}
