/**
 * Plays the operator who looks after volumes. Each command goes to an agent drawn at random, and is about a volume for
 * which it makes sense as far as that agent knows, which may be little.
 */
import type { MemberId } from '../../protocol/base/id.ts'
import type { Random } from '../../protocol/base/random.ts'
import type { Command } from '../../protocol/contract/request.ts'
import type { VolumeView } from '../../protocol/contract/volume-view.ts'
import { even } from '../base/distribution.ts'
import { durationRangeUs } from '../base/quantity.ts'
import type { Machine } from '../machine/machine.ts'
import type { VolumeCommandsShape } from '../scenario/workload-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'

type Act = keyof VolumeCommandsShape['acts']
type CommandAct = Exclude<Act, 'restore' | 'pause' | 'grow' | 'wipe'>
type Slot = Pick<VolumeView, 'job' | 'slot'>
/** Runs something after a time, unless the load has ended by then. */
type Later = (delayUs: number, run: () => void) => void

/** A second command about the same slot comes within this time. */
const followUpUs = 2_000_000
/** A restore or a wipe is tried once a second until the volume is free. */
const triesMax = 5
/** No job grows beyond this. */
const countMax = 5

/** Which volumes each act is for. */
const suits: { readonly [act in Act]: (volume: VolumeView) => boolean } = {
  recover: ({ isNodeHere, state }) => !isNodeHere && state !== 'deleted',
  delete: ({ isNodeHere, state }) => !isNodeHere || state !== 'in-use',
  move: ({ state }) => state === 'in-use' || state === 'free',
  restore: ({ state }) => state === 'in-use' || state === 'free',
  give: ({ state }) => state === 'free',
  pause: ({ state }) => state === 'in-use',
  grow: ({ isNodeHere }) => !isNodeHere,
  wipe: ({ state }) => state === 'in-use',
}

export class VolumeOperator {
  /** How often each act was accepted. */
  readonly done = {
    recover: 0,
    delete: 0,
    move: 0,
    restore: 0,
    give: 0,
    pause: 0,
    grow: 0,
    wipe: 0,
  }
  readonly #simulator: Simulator
  readonly #random: Random
  readonly #later: Later

  constructor(simulator: Simulator, random: Random, later: Later) {
    this.#later = later
    this.#simulator = simulator
    this.#random = random
  }

  /** Gives a command. With `slot` it is about a volume of that slot. */
  play(entry: VolumeCommandsShape, slot?: Slot): void {
    const machine = this.#random.pick(this.#simulator.up())
    if (machine === undefined || machine.isFrozen) return
    const all = machine.core.view().volumes()
    const volumes = slot === undefined ? all : all.filter((each) => isOf(each, slot))
    const act = this.#draw(entry.acts, volumes)
    if (act === undefined) return
    const suitable = volumes.filter(suits[act])
    // A slot with several volumes gets most of the attention.
    const unusual = suitable.filter((one) => all.some((each) => each !== one && isOf(each, one)))
    const isDrawn = unusual.length > 0 && this.#random.chance(2, 3)
    const volume = this.#random.pick(isDrawn ? unusual : suitable)!
    if (act === 'pause' || act === 'wipe' || (act === 'restore' && volume.state === 'in-use'))
      this.#pause(volume, machine, even(this.#random, durationRangeUs(entry.pauses)))
    if (act === 'restore') this.#restore(volume, triesMax)
    else if (act === 'wipe') this.#wipe(volume, machine, triesMax)
    else if (act === 'grow') this.#grow(volume, machine)
    else if (act !== 'pause') this.#give(act, volume, machine)
    // People change their minds, so commands about one slot overlap.
    if (this.#random.chance(1, 2))
      this.#later(this.#random.below(followUpUs), () => this.play(entry, volume))
  }

  #draw(weights: VolumeCommandsShape['acts'], volumes: readonly VolumeView[]): Act | undefined {
    const acts = Object.keys(suits) as Act[]
    const act = this.#random.pick(acts.flatMap((each) => Array<Act>(weights[each]).fill(each)))
    return act !== undefined && volumes.some(suits[act]) ? act : undefined
  }

  #give(act: CommandAct, volume: VolumeView, machine: Machine): void {
    const command = this.#commandOf(act, volume, machine)
    if (command === undefined) return
    machine.request(command, ({ ok }) => {
      if (ok) this.done[act]++
    })
  }

  #pause(volume: VolumeView, machine: Machine, forUs: number): void {
    const count = machine.core.view().job(volume.job)?.count
    if (!count) return
    machine.request(scaling(volume, 0), ({ ok }) => {
      if (ok) this.done.pause++
    })
    this.#later(forUs, () =>
      this.#random.pick(this.#simulator.up())?.request(scaling(volume, count), () => {}),
    )
  }

  #wipe(volume: VolumeView, machine: Machine, tries: number): void {
    if (!machine.isUp || machine.isFrozen) return
    const about = { member: volume.member, volume: volume.id, copies: null }
    machine.request({ type: 'delete-volume', ...about, isForced: false }, ({ ok }) => {
      if (ok) this.done.wipe++
      else if (tries > 1) this.#later(1_000_000, () => this.#wipe(volume, machine, tries - 1))
    })
  }

  #grow(volume: VolumeView, machine: Machine): void {
    const count = machine.core.view().job(volume.job)?.count
    if (!count || count >= countMax) return
    for (const each of this.#simulator.up().filter(({ isFrozen }) => !isFrozen))
      each.request(scaling(volume, count + 1), ({ ok }) => {
        if (ok && each === machine) this.done.grow++
      })
  }

  /** Half of the moves go to a node that has another volume of the slot, if there is one. */
  #destinationOf(held: VolumeView, at: Machine): MemberId {
    const volumes = at.core.view().volumes()
    const others = volumes.filter((each) => isOf(each, held) && each.member !== held.member)
    const former = this.#random.chance(1, 2) ? this.#random.pick(others) : undefined
    return former?.member ?? this.#random.pick(this.#simulator.machines)!.id
  }

  #commandOf(act: CommandAct, held: VolumeView, at: Machine): Command | undefined {
    const about = { member: held.member, volume: held.id, copies: null }
    switch (act) {
      case 'recover':
        return { type: 'delete-volume', ...about, isForced: true, goesOn: true }
      case 'delete':
        return { type: 'delete-volume', ...about, isForced: this.#random.chance(1, 2) }
      case 'move':
        return { type: 'move-volume', ...about, to: this.#destinationOf(held, at) }
      case 'give': {
        const job = this.#random.pick(takersOf(held, at))
        return job === undefined ? undefined : { type: 'give-volume', ...about, job }
      }
    }
  }

  /** The agent that has the volume does it, as in node/features/volumes/routes.ts. */
  #restore(volume: VolumeView, tries: number): void {
    const { member, id } = volume
    const host = this.#simulator.byId.get(member)
    if (!host?.isUp || host.isFrozen || host.disk.isFull) return
    const volumes = host.core.view().volumes()
    const state = volumes.find((each) => each.id === id)?.state
    if (state === 'in-use' && tries > 1)
      this.#later(1_000_000, () => this.#restore(volume, tries - 1))
    if (state !== 'free') return
    host.runtime.volumes.restore(id)
    host.receive({ type: 'volume-restored', volume: id })
    this.done.restore++
  }
}

function isOf(volume: VolumeView, { job, slot }: Slot): boolean {
  return volume.job === job && volume.slot === slot
}

function scaling({ job }: VolumeView, count: number): Command {
  return { type: 'scale-job', job, count, ifMatch: null, copies: null }
}

/** The jobs that have no volume in that place, as the API demands. One of them does not exist. */
function takersOf({ slot, name }: VolumeView, machine: Machine): string[] {
  const all = machine.core.view().volumes()
  const taken = all.filter((each) => each.slot === slot && each.name === name)
  const jobs = new Set([...all.map(({ job }) => job), 'spare'])
  return [...jobs].filter((job) => !taken.some((each) => each.job === job))
}
