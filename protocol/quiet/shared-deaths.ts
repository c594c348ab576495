/**
 * A shared table of deaths. What a death changes is worked out once for all simulated members that have the same
 * records and know the same members. The table also has the deaths that each quiet member has postponed
 * (postponed-deaths.ts). So the death of an unrelated member touches nothing of a quiet member but its row.
 */

import type { Config } from '../base/config.ts'
import { hashText } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { grown } from '../base/typed.ts'
import type { Notification } from '../contract/effect.ts'
import type { Broadcast } from '../contract/message.ts'
import { journalDelayMs } from '../member-journal.ts'
import { seekSalt, turnToSeek } from '../membership/dead-members.ts'
import type { MemberUpdate, PastUpdate } from '../membership/member.ts'
import { greetsFrom } from '../membership/table-exchange.ts'
import { column, type QuietRows } from './quiet-rows.ts'

export interface SharedDeath {
  readonly update: MemberUpdate
  /** The rows of the members that have to do something about it, and that of the dead one. They cannot postpone it. */
  readonly concerned: ReadonlySet<number>
  /** What the dead member contributed to the two halves of the member table's digest. */
  readonly share: { readonly high: number; readonly low: number }
  /** How many members are left. */
  readonly present: number
  readonly notification: Notification
}

/** The death that the broadcast tells; undefined if it tells anything else, or several deaths, which is rare. */
export function deathIn(broadcast: Broadcast): MemberUpdate | undefined {
  const { updates, records, availability, parts } = broadcast
  if (parts !== undefined) return undefined
  if (updates.length !== 1 || records.length > 0 || availability !== undefined) return undefined
  return updates[0]!.state === 'down' ? updates[0] : undefined
}

/** Members whose rows are equal in these columns have the same records and know the same members. */
const knowledge = [column.rootHigh, column.rootLow, column.digestHigh, column.digestLow] as const

interface Entry {
  /** The values of the columns above. */
  readonly knowledge: readonly number[]
  /** Null if members with this knowledge cannot postpone the death. */
  readonly death: SharedDeath | null
}

interface Postponed extends PastUpdate {
  /** The death that the same member postponed before this one. */
  readonly before: Postponed | undefined
}

export interface SharedDeathsInit {
  readonly config: Pick<Config, 'lostGreetingIntervalMs'>
  readonly rows: QuietRows
  readonly rowOf: (member: MemberId) => number | undefined
}

export class SharedDeaths {
  readonly rowOf: SharedDeathsInit['rowOf']
  readonly #rows: QuietRows
  readonly #seekIntervalMs: Millis
  readonly #entries = new Map<Broadcast, Entry[]>()
  /** The last death that each row has postponed. There are few, because the journal needs them within seconds. */
  readonly #postponed: (Postponed | undefined)[] = []
  /** 1 for each row whose member waits for nobody, and has links to its neighbours only. */
  #isFree = new Uint8Array(64)
  #seekMarks = new Uint32Array(64)

  constructor({ config, rows, rowOf }: SharedDeathsInit) {
    this.rowOf = rowOf
    this.#rows = rows
    this.#seekIntervalMs = config.lostGreetingIntervalMs
  }

  /** Forgets what it had for the row, because a new life of the member begins. */
  reset(row: number, self: MemberId): void {
    if (row >= this.#isFree.length) {
      this.#isFree = grown(this.#isFree, 2 * row)
      this.#seekMarks = grown(this.#seekMarks, 2 * row)
    }
    this.#isFree[row] = 0
    this.#seekMarks[row] = hashText(self, seekSalt)
    this.#postponed[row] = undefined
  }

  setFree(row: number, isFree: boolean): void {
    this.#isFree[row] = isFree ? 1 : 0
  }

  /** Finds the death if the quiet row can postpone it without its core being asked. */
  findForFree(row: number, broadcast: Broadcast): SharedDeath | undefined {
    if (this.#isFree[row] !== 1 || deathIn(broadcast) === undefined) return undefined
    const death = this.find(row, broadcast)
    return death?.concerned.has(row) ? undefined : (death ?? undefined)
  }

  /** Undefined if no member with the same knowledge has added it yet; null if it cannot be postponed. */
  find(row: number, broadcast: Broadcast): SharedDeath | null | undefined {
    const entries = this.#entries.get(broadcast)
    if (entries === undefined) return undefined
    for (const entry of entries) if (this.#knowsSame(row, entry)) return entry.death
    return undefined
  }

  add(row: number, broadcast: Broadcast, death: SharedDeath | null): void {
    let entries = this.#entries.get(broadcast)
    if (entries === undefined) {
      entries = []
      for (const old of this.#entries.keys()) {
        if (this.#entries.size < limits.sharedDeaths) break
        this.#entries.delete(old)
      }
      this.#entries.set(broadcast, entries)
    }
    if (entries.length < limits.entriesPerSharedDeath)
      entries.push({ knowledge: knowledge.map((name) => this.#get(row, name)), death })
  }

  /** Writes into the row what the death changes, and keeps the death until the row's member applies it. */
  postpone(row: number, { update, share, present }: SharedDeath, now: Millis): void {
    this.#postponed[row] = { update, at: now, before: this.#postponed[row] }
    // Members that know the same living ones may know of different dead ones: new members have not heard of them.
    const deadMembers = this.#get(row, column.deadMembers) + 1
    const mark = this.#seekMarks[row]!
    this.#rows.noteDeath(row, {
      share,
      compareFrom: greetsFrom(present + deadMembers, now),
      seekAt: turnToSeek(mark, { present, deadMembers }, this.#seekIntervalMs, now),
      journalAt: now + journalDelayMs,
    })
  }

  hasPostponed(row: number): boolean {
    return this.#postponed[row] !== undefined
  }

  /** The deaths that the row has postponed, in the order in which they were heard. */
  postponed(row: number): readonly PastUpdate[] {
    const found: PastUpdate[] = []
    for (let each = this.#postponed[row]; each !== undefined; each = each.before) found.push(each)
    return found.reverse()
  }

  takePostponed(row: number): readonly PastUpdate[] {
    const taken = this.postponed(row)
    this.#postponed[row] = undefined
    return taken
  }

  #knowsSame(row: number, entry: Entry): boolean {
    for (let i = 0; i < knowledge.length; i++)
      if (entry.knowledge[i] !== this.#get(row, knowledge[i]!)) return false
    return true
  }

  #get(row: number, name: number): number {
    return this.#rows.values[row * this.#rows.width + name]!
  }
}
