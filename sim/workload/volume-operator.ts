/**
 * Plays the operator who looks after volumes. Each command goes to an agent drawn at random, and is about a volume for
 * which it makes sense as far as that agent knows, which may be little.
 */
import type { Random } from '../../protocol/base/random.ts'
import type { Command } from '../../protocol/contract/request.ts'
import type { VolumeView } from '../../protocol/contract/volume-view.ts'
import { even } from '../base/distribution.ts'
import { durationRangeUs } from '../base/quantity.ts'
import type { Machine } from '../machine/machine.ts'
import type { VolumeCommandsShape } from '../scenario/workload-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'

type Act = keyof VolumeCommandsShape['acts']

/** Which volumes each act is for. */
const suits: { readonly [act in Act]: (volume: VolumeView) => boolean } = {
  recover: ({ isNodeHere, state }) => !isNodeHere && state !== 'deleted',
  delete: ({ isNodeHere, state }) => !isNodeHere || state !== 'in-use',
  move: ({ state }) => state === 'in-use' || state === 'free',
  restore: ({ state }) => state === 'free',
  give: ({ state }) => state === 'free',
  pause: ({ state }) => state === 'in-use',
}

export class VolumeOperator {
  /** How often each act was accepted. */
  readonly done = { recover: 0, delete: 0, move: 0, restore: 0, give: 0, pause: 0 }
  readonly #simulator: Simulator
  readonly #random: Random

  constructor(simulator: Simulator, random: Random) {
    this.#simulator = simulator
    this.#random = random
  }

  /** `later` runs something after a time, unless the load has ended by then. */
  play(
    entry: VolumeCommandsShape,
    machine: Machine,
    later: (delayUs: number, run: () => void) => void,
  ): void {
    const act = this.#draw(entry.acts)
    const volume = act && this.#random.pick(machine.core.view().volumes().filter(suits[act]))
    if (act === undefined || volume === undefined) return
    if (act === 'restore') return this.#restore(volume)
    const command = this.#commandOf(act, volume, machine)
    if (command === undefined) return
    const count = machine.core.view().job(volume.job)?.count ?? 1
    machine.request(command, ({ ok }) => {
      if (ok) this.done[act]++
    })
    if (act !== 'pause') return
    later(even(this.#random, durationRangeUs(entry.pauses)), () =>
      this.#random.pick(this.#simulator.up())?.request(scaling(volume, count), () => {}),
    )
  }

  #draw(weights: VolumeCommandsShape['acts']): Act | undefined {
    const acts = Object.keys(suits) as Act[]
    return this.#random.pick(acts.flatMap((act) => Array<Act>(weights[act]).fill(act)))
  }

  #commandOf(act: Exclude<Act, 'restore'>, held: VolumeView, at: Machine): Command | undefined {
    const about = { member: held.member, volume: held.id, copies: null }
    switch (act) {
      case 'recover':
        return { type: 'delete-volume', ...about, isForced: true, goesOn: true }
      case 'delete':
        return { type: 'delete-volume', ...about, isForced: this.#random.chance(1, 2) }
      case 'move':
        return {
          type: 'move-volume',
          ...about,
          to: this.#random.pick(this.#simulator.machines)!.id,
        }
      case 'pause':
        return scaling(held, 0)
      case 'give': {
        const job = this.#random.pick(takersOf(held, at))
        return job === undefined ? undefined : { type: 'give-volume', ...about, job }
      }
    }
  }

  /** The agent that has the volume does it, as in node/volumes/routes.ts. */
  #restore({ member, id }: VolumeView): void {
    const host = this.#simulator.byId.get(member)
    if (!host?.isUp || host.isFrozen || host.disk.isFull) return
    const volumes = host.core.view().volumes()
    if (volumes.find((each) => each.id === id)?.state !== 'free') return
    host.runtime.volumes.restore(id)
    host.receive({ type: 'volume-restored', volume: id })
    this.done.restore++
  }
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
