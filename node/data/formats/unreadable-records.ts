/**
 * Finds the records of the journal that this release cannot read. They stay in the journal, but count as absent, so
 * the agent names them in its log and has a trouble for as long as they are the newest of their keys.
 */

import { check, type Issue } from '../../../protocol/base/schema.ts'
import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { kindOf, kinds } from '../../../protocol/records/kinds.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { recordKeyIn } from '../../../protocol/replication/journaled-records.ts'
import { dotName, type ReplicaRecord } from '../../../protocol/replication/store/record.ts'
import { recordSchema } from '../../../protocol/replication/store/record-schema.ts'
import type { Logger } from '../../base/logger.ts'
import { named } from '../../base/named.ts'

export interface Unreadable {
  readonly key: string
  /** Undefined if even the author and the counter cannot be read. */
  readonly dot: string | undefined
  readonly reason: string
}

const loggedMax = 100

export class UnreadableRecords {
  readonly found: readonly Unreadable[]

  constructor(entries: readonly StoreWrite[]) {
    this.found = entries.flatMap((entry) => unreadableIn(entry) ?? [])
  }

  log(logger: Pick<Logger, 'warn'>): void {
    const code = 'unreadable-record'
    for (const { key, reason } of this.found.slice(0, loggedMax))
      logger.warn(
        { code, key, reason },
        'a stored record cannot be read, and is treated as missing',
      )
    const more = this.found.length - loggedMax
    if (more > 0) logger.warn({ code, more }, 'more stored records cannot be read')
  }

  conditions(view: Pick<ClusterView, 'newestDot'> | undefined): Condition[] {
    const keys = this.found
      .filter(({ key, dot }) => view !== undefined && view.newestDot(key) === dot)
      .filter(({ key, dot }) => dot === undefined || !isExpectedOfLaterReleases(key))
      .map(({ key }) => key)
    if (keys.length === 0) return []
    // Everybody can read the conditions of a node, and keys have the names of jobs and secrets in them.
    const ofKinds = [...new Set(keys.map((key) => key.split('/', 1)[0]!.slice(0, 64)))]
    const what = `${keys.length} of the kind ${named(ofKinds)}`
    const message = `stored records cannot be read and are treated as missing: ${what}; the log says which`
    return [raise(nodeConditions.unreadableRecords, message)]
  }
}

/** A record of an unknown kind harms nothing here, and a job with unknown fields has its own condition. */
function isExpectedOfLaterReleases(key: string): boolean {
  return kindOf(key) === undefined || kinds.spec.isKindOf(key)
}

function unreadableIn({ key: journalKey, value }: StoreWrite): Unreadable | undefined {
  const key = recordKeyIn(journalKey)
  if (key === undefined) return undefined
  const checked = check(recordSchema, value)
  if (!checked.ok) return { key, dot: undefined, reason: reasonOf(checked.issues) }
  const reason = whyUnreadable(checked.value)
  return reason === undefined ? undefined : { key, dot: dotName(checked.value), reason }
}

function whyUnreadable({ key, body }: ReplicaRecord): string | undefined {
  if (body === null) return undefined
  const kind = kindOf(key)
  if (kind === undefined) return 'only a later release knows this kind of record'
  if (kind.read(body) !== undefined) return undefined
  const checked = check(kind.schema, body)
  return checked.ok ? undefined : reasonOf(checked.issues)
}

function reasonOf([issue]: readonly Issue[]): string {
  return `${issue!.path} ${issue!.message}`.trim()
}
