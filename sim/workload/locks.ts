/**
 * Plays clients that compete for quorum locks, and checks S12: no lock has two holders. A lock is a variable that is
 * created only if it is absent. Its holder releases it by deleting that version.
 */
import type { Random } from '../../protocol/base/random.ts'
import type { DiskLosses } from '../machine/disk-losses.ts'
import type { Machine } from '../machine/machine.ts'
import { trackedPrefix } from './writer.ts'

interface Holder {
  readonly node: string
  readonly version: string | null
  readonly sentUs: number
  readonly grantedUs: number
  readonly copies: number
}

const quorumWrite = { type: 'set-variables', quorum: 'required', copies: null } as const
/** A lock stays taken if an answer is lost, so there is one more lock after so many requests. */
const requestsPerLock = 12

export class Locks {
  readonly violations: string[] = []
  granted = 0
  readonly #losses: DiskLosses
  readonly #random: Random
  readonly #holders = new Map<string, Holder>()
  #requests = 0

  constructor(losses: DiskLosses, random: Random) {
    this.#losses = losses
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
      if (
        rival !== undefined &&
        this.#losses.hasKeptQuorum(rival.sentUs, rival.grantedUs, rival.copies)
      )
        this.violations.push(
          `S12: ${name} has two holders, at ${rival.node} and ${node} (${rival.grantedUs} and ${grantedUs} µs)`,
        )
      this.#holders.set(name, {
        node,
        version: reply.version,
        sentUs,
        grantedUs,
        copies: reply.copies,
      })
    })
  }
}
