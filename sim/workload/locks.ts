/**
 * Plays clients that compete for quorum locks, and checks S12: no lock has two holders. A lock is a variable that is
 * created only if it is absent. Its holder releases it by deleting that version.
 */

import type { MemberId } from '../../protocol/base/id.ts'
import { majorityOf } from '../../protocol/base/majority.ts'
import type { Random } from '../../protocol/base/random.ts'
import { votersKey } from '../../protocol/placement/strict/voters.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { trackedPrefix } from './writer.ts'

interface Holder {
  readonly node: string
  readonly version: string | null
  readonly sentUs: number
  readonly grantedUs: number
  readonly copies: number
  readonly voters: readonly MemberId[]
}

const quorumWrite = { type: 'set-variables', quorum: 'required', copies: null } as const
/** A lock stays taken if an answer is lost, so there is one more lock after so many requests. */
const requestsPerLock = 12

export class Locks {
  readonly violations: string[] = []
  granted = 0
  readonly #simulator: Simulator
  readonly #random: Random
  readonly #holders = new Map<string, Holder>()
  #requests = 0

  constructor(simulator: Simulator, random: Random) {
    this.#simulator = simulator
    this.#random = random
  }

  /** Asks the node for a lock, or releases one there. */
  step(machine: Machine): void {
    const locks = Math.ceil(++this.#requests / requestsPerLock)
    const name = `${trackedPrefix}lock-${this.#random.below(locks)}`
    const holder = this.#holders.get(name)
    if (holder === undefined || this.#random.chance(7, 8)) return this.#acquire(machine, name)
    this.#holders.delete(name)
    machine.request(
      { ...quorumWrite, changes: { [name]: null }, ifMatch: holder.version },
      () => {},
    )
  }

  #acquire(machine: Machine, name: string): void {
    const { nowUs: sentUs, name: node } = machine
    const changes = { [name]: String(this.#requests) }
    machine.request({ ...quorumWrite, changes, mode: 'create' }, (reply) => {
      if (!reply.ok) return
      this.granted++
      const grantedUs = machine.nowUs
      const rival = this.#holders.get(name)
      if (rival !== undefined && this.#hasKeptQuorum(rival))
        this.violations.push(
          `S12: ${name} has two holders, at ${rival.node} and ${node} (${rival.grantedUs} and ${grantedUs} µs)`,
        )
      this.#holders.set(name, {
        node,
        version: reply.version,
        sentUs,
        grantedUs,
        copies: reply.copies,
        voters: votersOf(machine),
      })
    })
  }

  /** The condition of S12. Once all nodes have agreed, the lock no longer depends on the voters that granted it. */
  #hasKeptQuorum({ sentUs, grantedUs, copies, voters }: Holder): boolean {
    const { diskLosses, byId } = this.#simulator
    const lost = voters.filter((member) => byId.get(member)?.isDestroyed).length
    const isQuorumLost = lost > 0 && voters.length - lost < majorityOf(voters.length)
    if (isQuorumLost && diskLosses.agreedUs < grantedUs) return false
    return diskLosses.hasKeptQuorum(sentUs, grantedUs, copies)
  }
}

function votersOf({ core }: Machine): readonly MemberId[] {
  return kinds.voters.read(core.view().record(votersKey)?.body ?? null)?.members ?? []
}
