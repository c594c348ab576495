/** An admin switches between two holders and all, also during faults. Clients list the pods of sharded jobs. */

import { Controller } from '../../../node/base/controller/controller.ts'
import { isNotReady, whenLoaded } from '../../../node/cluster/checked-view.ts'
import { podsAt } from '../../../node/compat/kubernetes/kinds/pods.ts'
import { stemOfJob } from '../../../node/compat/kubernetes/store/stems.ts'
import { Store } from '../../../node/compat/kubernetes/store/store.ts'
import { type AllocationId, type JobId, millisOf, type Stamp } from '../../../protocol/base/id.ts'
import type { AllocationBody } from '../../../protocol/records/allocation.ts'
import { isKept } from '../../../protocol/records/kept.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Node } from '../world/node.ts'
import type { Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'
import { submit } from './jobs.ts'

const jobs = ['sharded/a', 'sharded/b', 'sharded/c']
/** A machine of a pool has to become empty. */
const constraints = [{ attribute: 'label.pool', operator: '!=', value: 'spare' }]
/** A host lists a new allocation within this time. */
const listedMs = 10_000
/** A host lists a record within this time after it has moved it into a shard. */
const movedMs = 2000

export class Shards implements Subject {
  readonly #world: World
  /** The stamp of each agent's list at its start. */
  readonly #listAtStart = new WeakMap<Node, Stamp | undefined>()

  constructor(world: World) {
    this.#world = world
  }

  /** Like a watch, it reads one job after each change. A pod must not vanish while it runs on a host that is alive. */
  start(node: Node): void {
    const [world, job] = [this.#world, jobs[0]!]
    this.#listAtStart.set(node, listStampOf(node))
    let seen: readonly AllocationId[] = []
    const reconcile = (): void => {
      const hosts = world.nodes().filter(({ id }) => node.view().memberState(id) === 'alive')
      const running = hosts.flatMap((host) => runningOn(host, job).map(({ id }) => id))
      seen = seen.filter((id) => running.includes(id))
      if (!node.backend.interests.knows({ job })) return
      const pods = podsOf(node, job)
      const gone = seen.find((id) => !pods.includes(id))
      if (gone !== undefined) world.fail('pod watches', `${node.id} reports ${gone} as deleted`)
      seen = pods.filter((id) => running.includes(id))
    }
    if (node.id === 'n2' || node.id === 'n3')
      node.controllers.run(new Controller({ name: 'pod-watch', afterChangeMs: 1, reconcile }))
  }

  async setUp(node: Node): Promise<void> {
    if (this.#world.random.chance(3, 4)) await this.#switch(node)
    for (const id of jobs) await this.#submit(node, id)
  }

  async act(node: Node): Promise<void> {
    const { random } = this.#world
    const job = random.pick(jobs)!
    if (random.chance(1, node.view().shards().holders === null ? 4 : 12)) await this.#switch(node)
    else if (random.chance(1, 6)) await this.#submit(node, job)
    else
      await whenLoaded(() => this.#checkList(node, job)).catch((error) => {
        if (!isNotReady(error)) throw error
        this.#world.count('lists of pods refused')
      })
  }

  pending(): string | undefined {
    const nodes = this.#world.nodes()
    const unknowing = nodes.filter(
      ({ backend }) => !backend.interests.knows({ prefix: 'sharded/' }),
    )
    if (unknowing.length > 0) return `${unknowing[0]!.id} does not get the sharded jobs`
    for (const job of jobs) {
      const running = nodes.flatMap((host) => runningOn(host, job).map(({ id }) => id)).sort()
      const wrong = nodes.find((node) => podsOf(node, job, 'running').join() !== running.join())
      if (wrong) return `${wrong.id} lists [${podsOf(wrong, job, 'running')}], but [${running}] run`
    }
    return undefined
  }

  async #submit(node: Node, id: JobId): Promise<void> {
    const count = 1 + this.#world.random.below(3)
    await submit(node, { id, count, constraints }, { resources: { cpu: 10, memory: 16 } })
  }

  async #switch(node: Node): Promise<void> {
    const holders = node.view().shards().holders === null ? 2 : null
    const { ok } = await node.request({ type: 'set-shard-holders', holders, copies: null })
    this.#world.note(`${node.id} sets the holders to ${holders}: ${ok}`)
    if (ok) this.#world.count(`switches to ${holders ?? 'all'} holders`)
  }

  /** Without shards, a node that has the same digest as a host lists all of its pods. Shards must not change that. */
  #checkList(node: Node, job: JobId): void {
    const [view, pods] = [node.view(), podsOf(node, job)]
    // A core that has just started has its digest before its jobs. A real agent is not ready then.
    if (view.specs(job) === undefined) return
    for (const host of this.#world.nodes()) {
      if (view.memberState(host.id) !== 'alive' || host.view().digest() !== view.digest()) continue
      // A restarted host writes no list until a peer has confirmed that its disk is current.
      const atStart = this.#listAtStart.get(host)
      if (atStart !== undefined && listStampOf(host) === atStart) continue
      for (const { id, createdStamp } of runningOn(host, job)) {
        if (millisOf(createdStamp) > host.view().time() - listedMs) continue
        if (isMovingIntoShard(host, id)) continue
        this.#world.count('pods expected in lists')
        if (!pods.includes(id))
          this.#world.fail('pod lists', `${node.id} does not list ${id}, which runs on ${host.id}`)
      }
    }
  }
}

function listStampOf({ id, view }: Node): Stamp | undefined {
  return view().record(kinds.kept.key(id))?.stamp
}

/**
 * Until the host's next list, the digests lack the record. So they hide that a node has missed its global version. The
 * pod watches check that a node which had that version keeps the pod.
 */
function isMovingIntoShard({ id: member, view }: Node, id: AllocationId): boolean {
  const key = kinds.allocation.key(member, id)
  const { shard, stamp } = view().record(key)!
  const list = kinds.kept.read(view().record(kinds.kept.key(member))?.body ?? null)
  const isListedAsGlobal = list !== undefined && isKept(list, key)
  return shard !== undefined && isListedAsGlobal && millisOf(stamp) > view().time() - movedMs
}

function runningOn({ id: member, view }: Node, job: JobId): AllocationBody[] {
  const own = view().allocations({ job, member })
  return own.flatMap(({ state, body }) => (state === 'running' ? body : []))
}

function podsOf({ backend }: Node, job: JobId, state?: string): AllocationId[] {
  return podsAt(new Store(backend, []).state(), stemOfJob(job))
    .flatMap(({ instance }) => instance.allocation ?? [])
    .filter((each) => each.state === (state ?? each.state))
    .map(({ body }) => body.id)
    .sort()
}
