/** Lookups of services, with a model of the DHT. In half of the seeds, only two nodes ever catch up. */
import { isDeepStrictEqual } from 'node:util'
import { Controller } from '../../../node/base/controller/controller.ts'
import type { Answer, Tags } from '../../../node/tasks/services/resolver/answer.ts'
import type { Resolution } from '../../../node/tasks/services/resolver/resolution.ts'
import { Resolver } from '../../../node/tasks/services/resolver/resolver.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { ServiceView } from '../../../protocol/contract/service.ts'
import { announcersOf } from '../../../protocol/discovery/holders.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Node } from '../world/node.ts'
import type { Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'

/** It is never deleted. */
export const lookedUp = {
  id: 'found',
  count: 2,
  tasks: [{ name: 'main', process: { command: ['sleep', '1'] }, ports: [{ name: 'http' }] }],
  services: [{ name: 'found', port: 'http' }],
}
const name = lookedUp.id
const validityMs = 300_000
const aloneAfterMs = 2000
/** `source: dht` says that a holder has answered within this time. */
const liveMs = 10_000
const answerMs = 8000

export class Lookups implements Subject {
  /** Whether all nodes but n1 and n2 stay newcomers. */
  hasNewcomers: boolean
  isDhtDown = false
  readonly resolvers = new Map<MemberId, Resolver>()
  readonly #world: World
  /** By key: until when each provider is in the DHT. A record outlives its agent. */
  readonly #providers = new Map<string, Map<MemberId, number>>()
  readonly #disks = new Map<MemberId, string | undefined>()
  readonly #heardAt = new Map<MemberId, number>()
  /** A new node that is cut off from the job cannot know better. */
  #mayDeny = false

  constructor(world: World) {
    this.#world = world
    this.hasNewcomers = !world.random.chance(1, 2)
  }

  start(node: Node): void {
    const { id, view, timers, controllers } = node
    const world = this.#world
    const startedAt = world.now
    const isNewcomer = this.#isNewcomer(id)
    const resolver = new Resolver({
      view,
      timers,
      wantRecords: (job) => void node.backend.interests.knows({ job }),
      joins: isNewcomer || world.agents.joining.has(id),
      isNew: isNewcomer || view().keys(kinds.node.prefix).length <= 1,
      hasCompared: () => !isNewcomer && world.agents.core(id).hasCompared(),
      isReady: () => !isNewcomer && world.now > startedAt + aloneAfterMs,
      dht: {
        provide: (key) => this.#providersOf(key).set(id, Infinity),
        withdraw: (key) => this.#providersOf(key).set(id, world.now + validityMs),
        findProviders: (key) => this.#find(node, key),
      },
      ask: (member, tags, signal) => this.#ask(node, member, tags, signal),
      store: {
        load: () => this.#disks.get(id),
        save: (text) => node.writeDisk().then(() => void this.#disks.set(id, text)),
      },
    })
    this.resolvers.set(id, resolver)
    resolver.start(controllers)
    node.backend.subscribe(({ notification }) => {
      if (notification.type === 'member-changed') resolver.onMembersChanged()
    })
    const reconcile = (): void => {
      resolver.onRecordsChanged()
      this.#judge(node, resolver.lookUp(name))
    }
    controllers.run(
      new Controller({ name: 'lookups', afterChangeMs: 1, resyncMs: 1000, reconcile }),
    )
  }

  async setUp({ id }: Node): Promise<void> {
    this.#world.agents.submit(id, lookedUp)
  }

  async act(node: Node): Promise<void> {
    const { random, agents } = this.#world
    const resolver = this.resolvers.get(node.id)!
    if (random.chance(1, 3)) agents.submit(node.id, { ...lookedUp, count: 1 + random.below(3) })
    // A new name interrupts the open request.
    await resolver.resolve(`other-${random.below(5)}`, 2000)
    this.#judge(node, await resolver.resolve(name, 2000))
  }

  pending(): string | undefined {
    const nodes = this.#world.nodes()
    // Real newcomers catch up, and then announce themselves. These never do.
    const announcers = announcersOf(nodes.map(({ id }) => id))
    if (announcers.every((id) => this.#isNewcomer(id))) return undefined
    const placesOf = (service?: ServiceView): unknown[] => [
      service?.address,
      service?.endpoints.map(({ host, port, healthy }) => [host, port, healthy]),
    ]
    const wrong = nodes.find(({ id, view }) => {
      const found = this.resolvers.get(id)!.lookUp(name)
      if (found === 'unknown' || found.completeness !== 'complete') return true
      const holder = this.#world.node(view().holdersOf(name)?.[0] ?? id)
      return !isDeepStrictEqual(placesOf(found.service), placesOf(holder?.view().service(name)))
    })
    return wrong && `${wrong.id} does not resolve the service as it is`
  }

  #judge({ id, view }: Node, found: Resolution): void {
    const world = this.#world
    if (world.phase === 'set-up') return
    const has = (node: Node): boolean => node.view().service(name) !== undefined
    const isConnected = world.nodes().some((other) => world.reach(id, other.id) && has(other))
    if (!isConnected || (world.lossPercent > 0 && !view().service(name))) this.#mayDeny = true
    world.count(found === 'unknown' ? 'lookups unknown' : `lookups from the ${found.source}`)
    if (found === 'unknown') return
    if (found.service === undefined && !this.#mayDeny)
      world.fail('lookups', `${id} denies a service that exists, by the ${found.source}`)
    if (found.source === 'dht' && world.now > (this.#heardAt.get(id) ?? 0) + liveMs)
      world.fail('lookups', `${id} names the DHT as its source, but no holder has answered`)
  }

  #isNewcomer(id: MemberId): boolean {
    return this.hasNewcomers && id !== 'n1' && id !== 'n2'
  }

  #providersOf(key: string): Map<MemberId, number> {
    if (!this.#providers.has(key)) this.#providers.set(key, new Map())
    return this.#providers.get(key)!
  }

  async *#find(node: Node, key: string): AsyncGenerator<MemberId> {
    const world = this.#world
    await node.sleep(2 * world.network.latencyMs)
    if (this.isDhtDown) return
    for (const [member, until] of world.random.shuffle([...this.#providersOf(key)]))
      if (until > world.now && !world.drawLoss()) yield member
  }

  async #ask(
    node: Node,
    member: MemberId,
    tags: Tags,
    signal: AbortSignal,
  ): Promise<Answer[] | undefined> {
    const answers = await Promise.race([
      node.call(member, () => this.resolvers.get(member)!.holder.answer(tags, signal)),
      node.sleep(answerMs).then(() => undefined),
    ])
    if (answers === undefined || !this.#world.reach(node.id, member)) return undefined
    this.#heardAt.set(node.id, this.#world.now)
    return answers
  }
}
