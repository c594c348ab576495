/**
 * Remembers across restarts which records the core has crashed over, and decides which are set aside (see
 * protocol/replication/set-aside.ts). One crash may have another cause, so it takes two within an hour.
 */

import { join } from 'node:path'
import { boolean, type Infer, list, natural, object, text } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { type Suspect, suspectsOf } from '../../../protocol/replication/set-aside.ts'
import { attempt } from '../../base/attempt.ts'
import { readNote, writeNote } from '../../base/json/note-file.ts'
import { agentLimits } from '../../base/limits.ts'
import { named } from '../../base/named.ts'
import { version } from '../../base/version.ts'

const againWithinMs = 3_600_000

const name = text({ max: 512 })
const entrySchema = object({ key: name, dot: name, crashedAt: natural, isSetAside: boolean() })
export const noteSchema = object({
  version: name,
  records: list(entrySchema, agentLimits.suspects),
})

export class SetAside {
  readonly #file: string
  readonly #entries: readonly Infer<typeof entrySchema>[]

  constructor(data: string) {
    this.#file = join(data, 'set-aside.json')
    const note = readNote(this.#file, noteSchema)
    // Another version may not have the bug.
    this.#entries = note?.version === version ? note.records : []
  }

  get records(): Suspect[] {
    return this.#entries.filter(({ isSetAside }) => isSetAside)
  }

  /** It never throws, because the process is about to end for another reason. */
  noteCrash(error: unknown, now: number): void {
    const suspects = suspectsOf(error)
    if (suspects.length === 0) return
    const kept = this.#entries.filter(
      ({ isSetAside, crashedAt }) => isSetAside || Math.abs(now - crashedAt) < againWithinMs,
    )
    const noted = suspects.map((suspect) => {
      return { ...suspect, crashedAt: now, isSetAside: kept.some((each) => isSame(each, suspect)) }
    })
    const others = kept.filter((each) => !suspects.some((suspect) => isSame(each, suspect)))
    const records = [...others, ...noted].slice(-agentLimits.suspects)
    // If this fails, the log still names the records.
    attempt(() => writeNote(this.#file, { version, records }))
  }

  /** Returns the keys of those that no later write has replaced. */
  keysIn(view: ClusterView | undefined): string[] {
    return this.records.flatMap(({ key, dot }) => (view?.newestDot(key) === dot ? key : []))
  }

  conditions(view: ClusterView | undefined): Condition[] {
    const held = this.keysIn(view)
    if (held.length === 0) return []
    const advice = `change or delete that, or remove ${this.#file} and restart the agent to try again`
    const message = `the agent has crashed twice over ${named(held)}, and has quarantined it: ${advice}`
    return [raise(nodeConditions.setAside, message)]
  }
}

function isSame(a: Suspect, b: Suspect): boolean {
  return a.key === b.key && a.dot === b.dot
}
