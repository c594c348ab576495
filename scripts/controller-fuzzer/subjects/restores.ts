/** The steps of `backups restore`, whose clients overlap, cancel, lose their connections and are killed. */
import { volumeRoutes } from '../../../node/api/volumes.ts'
import { planReplacement, type Target } from '../../../node/cli/backup/replace-plan.ts'
import {
  beginRestore,
  lookAtRestore,
  type RestoreIo,
} from '../../../node/cli/backup/replace-steps.ts'
import { CommandFailure } from '../../../node/client/failure.ts'
import type { SavedVolume } from '../../../node/features/backup/bucket/index-file.ts'
import { restoreRoutes } from '../../../node/features/backup/restore/routes.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import { clientFor } from '../world/client.ts'
import type { Node } from '../world/node.ts'
import type { Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'
import { submit } from './jobs.ts'

const job = 'ledger'
const slots = [0, 1]
const names = ['data', 'log']
const saved = slots.flatMap((slot) =>
  names.map(
    (name) => ({ job, slot, name, size: 1, node: '', isOfNode: false, blob: {} }) as SavedVolume,
  ),
)
const routeLists = [restoreRoutes, volumeRoutes]

export class Restores implements Subject {
  readonly #world: World
  /** Where the data of each volume comes from: a backup, or the first start. */
  readonly #contents = new Map<string, string>()
  /** The volumes on which a task has started. */
  readonly #used = new Set<string>()
  /** The volumes that a user has given up with --force. */
  readonly #givenUp = new Set<string>()
  /** The instances of those volumes. They may start empty if that restore does not finish. */
  readonly #emptied = new Set<number>()
  #version: string | undefined
  #busyUntil = 0
  #isRepaired = false

  constructor(world: World) {
    this.#world = world
  }

  async setUp(node: Node): Promise<void> {
    const volumes = names.map((name) => ({ name, size: 1 }))
    await submit(node, { id: job, count: slots.length, volumes })
    this.#version = node.view().job(job)?.version
  }

  async act(node: Node): Promise<void> {
    const { random, now } = this.#world
    if (this.#used.size < saved.length || (now < this.#busyUntil && random.chance(7, 8))) return
    this.#busyUntil = now + 15_000
    const isRunning = node.view().restores().length > 0
    if (!isRunning || random.chance(1, 2))
      return void (await this.#restore(node, random.chance(1, 8)))
    await this.#cancel(node, false)
  }

  /** A restore must finish without its client, unless it has lost a volume. After that, one more must work. */
  async repair(node: Node): Promise<void> {
    const isRunning = (): boolean =>
      node
        .view()
        .restores()
        .some(
          ({ step, members }) =>
            ['stopping', 'swapping', 'cancelling'].includes(step) &&
            !members.some((id) => this.#world.destroyed.has(id)),
        )
    do await node.sleep(10_000)
    while (isRunning())
    while (!(await this.#restore(node, true))) await node.sleep(20_000)
    this.#isRepaired = true
  }

  onEffect(member: MemberId, effect: Effect): void {
    const world = this.#world
    if (
      effect.type === 'remove-volume' &&
      this.#used.has(effect.volume) &&
      !this.#givenUp.has(effect.volume)
    )
      world.fail('S14 restores', `${member} deleted ${effect.volume}, which ${job} has used`)
    if (effect.type !== 'start-task' || effect.job !== job) return
    const ids = effect.volumes!.map(({ id }) => id!)
    if (this.#used.size < saved.length && world.agents.startRefusal === undefined)
      for (const id of ids) if (!this.#contents.has(id)) this.#contents.set(id, 'the first data')
    const contents = new Set(ids.map((id) => this.#contents.get(id) ?? 'nothing'))
    const text = `${member} starts ${effect.allocation} on ${ids}, with ${[...contents]}`
    world.note(text)
    if (this.#emptied.has(effect.slot) && contents.has('nothing')) return
    if (contents.has('nothing') || contents.size > 1) world.fail('restored data', text)
    const other = this.#inUse().find((id) => !contents.has(this.#contents.get(id)!))
    // A node that was given up may go on behind a network partition.
    if (other !== undefined && this.#givenUp.size === 0)
      world.fail('restored data', `${text}, while ${other} is in use`)
    for (const id of ids) this.#used.add(id)
  }

  /** The volumes with data that their own nodes have given to an instance. */
  #inUse(): string[] {
    return this.#world
      .nodes()
      .flatMap((node) =>
        node
          .view()
          .volumes(job)
          .filter(({ member }) => member === node.id),
      )
      .flatMap(({ id, state }) => (state === 'in-use' ? id : []))
      .filter((id) => this.#used.has(id))
  }

  pending(): string | undefined {
    const view = this.#world.nodes()[0]!.view()
    if (!this.#isRepaired)
      return `the last restore has not finished: ${JSON.stringify(view.restores())}`
    const used = view.volumes(job).filter(({ state }) => state === 'in-use')
    const contents = new Set(used.map(({ id }) => this.#contents.get(id)))
    const isUp = view.job(job)?.healthy === slots.length && contents.size === 1
    return isUp ? undefined : `${job} does not run on one backup: ${[...contents]}`
  }

  check(): void {
    const version = this.#world.nodes()[0]!.view().job(job)?.version
    if (version !== this.#version)
      this.#world.fail(
        'restored data',
        `${job} changed from version ${this.#version} to ${version}`,
      )
  }

  /** Resolves with whether the command has succeeded. It never resolves if it is killed. */
  async #restore(node: Node, isForced: boolean): Promise<boolean> {
    const id = `backup-${this.#world.nextNumber()}`
    const io = this.#ioOf(node, id)
    try {
      const plan = await planReplacement(io.client, job, { id, volumes: saved }, isForced)
      for (const volume of plan.lost) this.#giveUp(volume)
      if (isForced)
        for (const volume of node.view().volumes(`${job}@restoring`))
          if (!volume.isNodeHere) this.#giveUp(volume)
      const restore = await beginRestore(io, plan)
      this.#note(node, isForced ? 'restores forced' : 'restores begun', `${id} ${restore.volumes}`)
      await io.wait(() => lookAtRestore(io.client, job, restore))
      this.#note(node, 'restores awaited', id)
      return true
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error
      this.#note(node, 'restore commands failed', `${id} ${error.message} ${error.details}`)
      return false
    }
  }

  /** With `isStagedOnly`, it is the first write of another restore. */
  async #cancel(node: Node, isStagedOnly: boolean): Promise<void> {
    const command = { job, isForced: false, isStagedOnly, copies: null }
    const { ok } = await node.request({ type: 'cancel-restore', ...command })
    if (ok) this.#note(node, isStagedOnly ? 'staged volumes discarded' : 'restores cancelled')
  }

  /** A swap takes under a second, so the other faults seldom hit one. */
  async #disturbSwap(): Promise<void> {
    const world = this.#world
    const { random, oneWayCuts } = world
    const node = random.pick(world.nodes())
    if (node === undefined) return
    await node.sleep(random.below(400))
    if (world.phase !== 'faults') return
    this.#note(node, 'swaps disturbed')
    if (random.chance(1, 4))
      return world.agents.crashAt(node.id, {
        write: 1 + random.below(4),
        isDurable: random.chance(1, 2),
      })
    const cuts = [...world.machines.keys()]
      .filter((id) => id !== node.id)
      .map((id) => `${id} ${node.id}`)
      .filter((cut) => !oneWayCuts.has(cut))
    for (const cut of cuts) oneWayCuts.add(cut)
    await node.sleep(random.below(8000))
    world.spawn(this.#cancel(node, random.chance(1, 2)))
    for (const cut of cuts) oneWayCuts.delete(cut)
  }

  #giveUp({ id, slot }: { readonly id: string; readonly slot: number }): void {
    this.#givenUp.add(id)
    this.#emptied.add(slot)
  }

  #ioOf(node: Node, backup: string): RestoreIo {
    const world = this.#world
    const { random, phase } = world
    const travel = async (): Promise<void> => {
      await node.sleep(random.below(100))
      if (phase === 'recovery' || (world.phase === phase && random.chance(59, 60))) return
      if (random.chance(1, 2)) throw new CommandFailure('the connection was lost')
      this.#note(node, 'restore commands killed', backup)
      await new Promise(() => {})
    }
    return {
      client: clientFor(
        routeLists.flatMap((list) => list(node.backend)),
        travel,
      ),
      importVolume: async (target, owner) => {
        await travel()
        const id = await this.#import(node, target, owner, backup)
        if (target.volume === saved.at(-1) && random.chance(1, 3)) world.spawn(this.#disturbSwap())
        return id
      },
      async wait(look) {
        for (let polls = 0; !(await look()).isDone; polls++) {
          if (polls === 30) throw new CommandFailure('timed out')
          await node.sleep(2000)
        }
      },
    }
  }

  async #import(from: Node, target: Target, owner: string, backup: string): Promise<string> {
    const { slot, name, size } = target.volume
    const id = `${this.#world.random.hex(8)}.${name}`
    this.#contents.set(id, backup)
    const isStored = await from.call(target.node.id, (peer) => {
      const isTaken = peer
        .view()
        .volumes(owner)
        .some((each) => each.member === peer.id && each.slot === slot && each.name === name)
      if (isTaken || peer.machine.isDiskFull) return false
      peer.tell({ type: 'volume-restored', volume: id, owner: { job: owner, slot, name, size } })
      return true
    })
    if (!isStored) throw new CommandFailure(`${target.node.id} did not store ${id}`)
    return id
  }

  #note(node: Node, what: string, detail = ''): void {
    this.#world.count(what)
    this.#world.note(`${node.id} ${what} ${detail}`)
  }
}
