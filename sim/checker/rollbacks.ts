/**
 * The part of S11 about old disks. If a rollback undoes a change of a volume that all nodes knew of, then once they
 * agree again, no instance uses the volume, users are told, and its newest snapshot is the one from before.
 */
import type { MemberId } from '../../protocol/base/id.ts'
import type { VolumeBody } from '../../protocol/records/volume.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { doAllAgree, goesOn, type Place } from './volume-facts.ts'

/** A change is known to all nodes if they agree so long after it. */
const knownAfterUs = 1_000_000

interface Change {
  readonly atUs: number
  readonly body: VolumeBody
}

interface Followed extends Place {
  changes: Change[]
  /** Set from a rollback until a user resolves it. `archives` is the number of snapshots that existed then. */
  lost?: (Change & { readonly archives: number }) | undefined
}

export class RollbackChecker {
  /** How often a volume with old data was checked. */
  checked = 0
  readonly #simulator: Simulator
  readonly #complain: (text: string) => void
  readonly #volumes = new Map<string, Followed>()
  readonly #rolledBack = new Set<MemberId>()

  constructor(simulator: Simulator, complain: (text: string) => void) {
    this.#simulator = simulator
    this.#complain = complain
  }

  /** The node of the volume has written its record. */
  onRecord({ member, id }: Place, body: VolumeBody): void {
    if (body.isRolledBack && !body.leftBehindAt && !this.#rolledBack.has(member))
      this.#complain(`${id} is reported as rolled back, although its disk is current`)
    const volume = this.#volumes.get(id) ?? { member, id, changes: [] }
    this.#volumes.set(id, volume)
    const last = volume.changes.at(-1)?.body
    if (body.isUsed && (last === undefined || useOf(last) !== useOf(body)))
      volume.changes.push({ atUs: this.#simulator.nowUs, body })
  }

  /** A user has accepted or replaced the data. */
  onResolved(id: string): void {
    const volume = this.#volumes.get(id)
    if (volume !== undefined) volume.lost = undefined
  }

  onRolledBack(member: MemberId, copiedUs: number): void {
    const { diskLosses, sharedVolumes } = this.#simulator
    this.#rolledBack.add(member)
    for (const volume of this.#volumes.values()) {
      if (volume.member !== member) continue
      const lost = volume.changes.findLast(
        ({ atUs }) => atUs > copiedUs && atUs + knownAfterUs < diskLosses.agreedUs,
      )
      volume.lost = lost && { ...lost, archives: sharedVolumes.archives.size }
      volume.changes = []
    }
  }

  look(): void {
    if (this.#rolledBack.size === 0 || !doAllAgree(this.#simulator.machines)) return
    for (const volume of this.#volumes.values()) {
      const fault = this.#faultOf(volume)
      if (fault !== undefined) this.#complain(`${volume.id} was rolled back, and ${fault}`)
    }
  }

  #faultOf({ member, id, lost }: Followed): string | undefined {
    const { byId, diskLosses } = this.#simulator
    const machine = byId.get(member)!
    if (!lost || !machine.isUp || !diskLosses.hasKept(lost.atUs, lost.atUs, 1)) return undefined
    const all = machine.core.view().volumes()
    const shown = all.find((each) => each.id === id)
    if (shown === undefined) return undefined
    this.checked++
    if (goesOn(machine, shown.allocation)) return `${shown.allocation} continues with it`
    if (shown.state !== 'free' && shown.state !== 'in-use') return undefined
    if (!shown.isRolledBack) return 'that is not reported'
    if (lost.body.copy === undefined) return undefined
    const newest = numberOf(shown.archives)
    const isKept = newest >= numberOf(lost.body.copy.archives) && newest < lost.archives
    return isKept ? undefined : 'its old data has replaced a newer snapshot'
  }
}

function useOf({ allocation, copy, move }: VolumeBody): string {
  return `${allocation} ${copy?.at} ${move?.stage}`
}

/** Simulated digests count up. */
function numberOf(archives: readonly string[]): number {
  return Number.parseInt(archives.at(-1) ?? '-1', 16)
}
