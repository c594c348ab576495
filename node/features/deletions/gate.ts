/**
 * Every automatic deletion of users' data or machines passes this gate. It proves that this agent's state is current,
 * checks the reason again, and records what went and why. A person's own deletion needs no proof (`none`).
 */
import { hash } from 'node:crypto'
import { FifoMap } from 'toad-cache'
import type { Requeue } from '../../base/controller/controller.ts'
import type { Timers } from '../../base/controller/timers.ts'
import type { Logger } from '../../base/logger.ts'
import { restMs } from '../../base/rest.ts'
import { absence, catchUp, type Peers, patience, type Quorum } from './catch-up.ts'
import { DeletionLog, type LogSource, type Subject } from './log.ts'
import { absentMembers } from './versions.ts'

export interface Deletion extends Subject {
  /** The default is `all`. Use `all-but-one` only if the deletion is reversible, or no write of a lone node needs it. */
  readonly quorum?: Quorum | 'none'
  /** The next attempt may be hours away, so it counts as waiting for as long as a node is absent. */
  readonly isRetriedRarely?: boolean
  /** Only the agent's log records it. This is for frequent deletions of what has been superseded. */
  readonly isRoutine?: boolean
  /** Decides again from the current state. It is called after the proof, and may be called twice. */
  isStillDue(): boolean | Promise<boolean>
  /** Returns the ASCII text from which the object can be restored. It is stored encrypted, before the deletion. */
  copy?(): string
  /** Resolves with `false` if it has deleted nothing. */
  carryOut(): Promise<unknown>
}

export interface GateInit {
  readonly backend: LogSource
  readonly timers: Timers
  readonly versionsAt: Peers['versionsAt']
  readonly logger: Pick<Logger, 'info'>
}

export interface Waiting extends Subject {
  readonly waitsFor: string
}

interface Postponed extends Waiting {
  readonly at: number
  readonly isRetriedRarely: boolean
}

export const patienceMs = 10_000
/** A long list of deletions needs a new proof after this time. */
const proofLastsMs = 5000
/** Each proof makes every node hash its records, so a pause follows that is as long as the proof, or this. */
const pauseMinMs = 250
const retryMs = 5000
/** A deletion that is not asked for again within this time no longer counts as waiting. */
const waitsMs = 30_000
export const waitingMax = 1024

export class DeletionGate {
  readonly log: DeletionLog
  readonly #init: GateInit
  /** The proofs that have not begun. One that has begun may miss a write from before the call. */
  readonly #next = new Map<Quorum, Promise<string | undefined>>()
  /** Resolves with the time at which the next proof may begin. */
  #free = Promise.resolve(0)
  readonly #waiting = new FifoMap<Postponed>(waitingMax)
  /** The ids of the copies whose deletions have failed, by their hashes. The next attempt uses them again. */
  readonly #unsettled = new FifoMap<string>(waitingMax)

  constructor(init: GateInit) {
    this.#init = init
    this.log = new DeletionLog(init.backend)
  }

  /**
   * Carries out the deletions in order. If it has to wait, it resolves with a result for `reconcile` to return.
   * Rejects with the first error.
   */
  async delete(deletions: readonly Deletion[]): Promise<Requeue | undefined> {
    const { timers } = this.#init
    const quorum = deletions.some(({ quorum = 'all' }) => quorum === 'all') ? 'all' : 'all-but-one'
    let provenAt = -Infinity
    for (const [i, deletion] of deletions.entries()) {
      if (deletion.quorum !== 'none' && timers.now() > provenAt + proofLastsMs) {
        const doubt = await this.doubt(quorum)
        if (doubt !== undefined) return this.#postpone(deletions.slice(i), doubt)
        provenAt = timers.now()
      }
      this.#waiting.delete(`${deletion.kind} ${deletion.name}`)
      if (await deletion.isStillDue()) await this.#carryOut(deletion)
    }
    return undefined
  }

  /** Resolves with undefined once this agent is current, or else with the reason. Concurrent calls share a proof. */
  doubt(quorum: Quorum = 'all-but-one'): Promise<string | undefined> {
    const shared = this.#next.get(quorum)
    if (shared !== undefined) return shared
    const { backend, timers, versionsAt } = this.#init
    let beganAt = 0
    const proof = this.#free.then(async (freeAt) => {
      await new Promise<void>((begin) => timers.after(Math.max(0, freeAt - timers.now()), begin))
      this.#next.delete(quorum)
      beganAt = timers.now()
      const pause = patience(timers, patienceMs)
      return (
        absence(backend.view(), quorum) ??
        catchUp({ view: () => backend.view(), versionsAt, pause }, quorum)
      )
    })
    const freeAt = (): number =>
      timers.now() + Math.max(pauseMinMs, restMs(timers.now() - beganAt, 1, patienceMs))
    this.#free = proof.then(freeAt, freeAt)
    this.#next.set(quorum, proof)
    return proof
  }

  /** Returns the deletions that wait for a proof at this agent. */
  waiting(): Waiting[] {
    const since = this.#init.timers.now() - waitsMs
    const isBlocked = this.#waiting.size > 0 && absentMembers(this.#init.backend.view()).length > 0
    return [...this.#waiting.keys()].flatMap((key) => {
      const { at, isRetriedRarely, ...waiting } = this.#waiting.get(key)!
      if (at > since || (isRetriedRarely && isBlocked)) return [waiting]
      this.#waiting.delete(key)
      return []
    })
  }

  #postpone(deletions: readonly Deletion[], waitsFor: string): Requeue {
    const at = this.#init.timers.now()
    for (const { kind, name, reason, isRetriedRarely = false } of deletions)
      this.#waiting.set(`${kind} ${name}`, { kind, name, reason, waitsFor, at, isRetriedRarely })
    return { requeueAfterMs: retryMs }
  }

  async #carryOut(deletion: Deletion): Promise<void> {
    const { kind, name, reason } = deletion
    const copy = deletion.copy?.()
    const print = hash('sha256', `${kind} ${name} ${copy}`)
    const earlier = this.log.entry(this.#unsettled.get(print) ?? '')?.id
    const kept = copy === undefined ? undefined : (earlier ?? (await this.log.add(deletion, copy)))
    // After an error the outcome is unknown, so the copy stays.
    if (kept !== undefined) this.#unsettled.set(print, kept)
    const isDue = kept === undefined || (await deletion.isStillDue())
    const isDeleted = isDue && (await deletion.carryOut()) !== false
    this.#unsettled.delete(print)
    if (!isDeleted) {
      if (kept !== undefined && earlier === undefined) await this.log.remove(kept)
      return
    }
    this.#init.logger.info({ kind, object: name, reason }, 'deleted automatically')
    if (kept === undefined && !deletion.isRoutine) await this.log.add(deletion)
  }
}
