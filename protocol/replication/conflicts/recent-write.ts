/**
 * What a member remembers of its last client write of one key, and what follows from that.
 *
 * Each record names the one that it replaces, so the winner of a key is the end of a chain. A write has lost if that
 * chain skips it: one link is newer than the write, and replaces something older.
 */
import { hashText } from '../../base/hash.ts'
import { compareText, type MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import {
  boolean,
  dictionary,
  type Infer,
  list,
  natural,
  object,
  optional,
  text,
} from '../../base/schema.ts'
import type { ConflictWrite } from '../../records/conflict.ts'
import { type Dot, isSameDot, type ReplicaRecord } from '../store/record.ts'
import { isSideEffect } from './subject.ts'

const position = { author: text({ max: limits.memberIdLength }), counter: natural, stamp: natural }

/** The run began by replacing the write with the stamp `after`. `of` is the hash of that write's author. */
const spanSchema = object({ after: natural, of: optional(natural), upTo: natural })

export const recentWriteSchema = object({
  write: object({ ...position, isDeletion: boolean() }),
  /** False once the write is known to be replaced or lost. */
  isOpen: boolean(),
  /** The newest record that only rewords the write. If that loses, so does the write. */
  rewording: optional(object(position)),
  /** By author: the highest counter of this key that was here before the write. */
  seen: dictionary(natural, limits.versionsPerKey),
  /** Each span is a run of this member's writes. Its chain skips all writes of others between the two stamps. */
  spans: list(spanSchema, limits.spansPerKey),
  /** Covers all spans that were dropped to keep the limit. */
  dropped: optional(spanSchema),
})

export type RecentWrite = Infer<typeof recentWriteSchema>
type Span = Infer<typeof spanSchema>
type Runs = Pick<RecentWrite, 'spans' | 'dropped'>

export function writeOf({ author, counter, stamp, body }: ReplicaRecord): ConflictWrite {
  return { author, counter, stamp, isDeletion: body === null }
}

/** `versions` are those that were here before the record. */
export function afterWrite(
  before: RecentWrite | undefined,
  record: ReplicaRecord,
  versions: readonly ReplicaRecord[],
): RecentWrite {
  const seen = new Map<MemberId, number>()
  const known = versions.map(({ author, counter }) => [author, counter] as const)
  for (const [author, counter] of [...known, ...Object.entries(before?.seen ?? {})])
    if (seen.size < limits.versionsPerKey && !seen.has(author)) seen.set(author, counter)
  return {
    write: writeOf(record),
    isOpen: !isSideEffect(record),
    seen: Object.fromEntries(seen),
    ...withinLimit(spansAfter(before, record, versions), before?.dropped),
  }
}

function spansAfter(
  before: RecentWrite | undefined,
  { replaces, stamp: upTo }: ReplicaRecord,
  versions: readonly ReplicaRecord[],
): RecentWrite['spans'] {
  const spans = before?.spans ?? []
  const last = spans.at(-1)
  if (before && replaces && isSameDot(before.write, replaces) && last?.upTo === before.write.stamp)
    return [...spans.slice(0, -1), { ...last, upTo }]
  const after = replaces ? find(versions, replaces)?.stamp : 0
  if (after === undefined) return spans
  const span = replaces ? { after, of: authorHash(replaces), upTo } : { after, upTo }
  return [...spans, span]
}

/**
 * Drops the oldest span of the author that was replaced most often. So the span that replaced an author's last write
 * stays, however long the others go on writing, and can withdraw a conflict that `dropped` would confirm.
 */
function withinLimit(spans: Span[], dropped: Span | undefined): Runs {
  if (spans.length <= limits.spansPerKey) return { spans, ...(dropped && { dropped }) }
  const byAuthor = [...Map.groupBy(spans, ({ of }) => of).values()]
  const oldest = byAuthor.reduce((a, b) => (b.length > a.length ? b : a))[0]!
  const { after, upTo } = dropped ?? oldest
  return {
    spans: spans.filter((span) => span !== oldest),
    dropped: { after: Math.min(after, oldest.after), upTo: Math.max(upTo, oldest.upTo) },
  }
}

function authorHash({ author }: Dot): number {
  return hashText(author) >>> 0
}

/** Whether the dot names the write or its rewording. */
export function isWrite({ write, rewording }: RecentWrite, dot: Dot | null): boolean {
  if (dot === null) return false
  return isSameDot(write, dot) || (rewording !== undefined && isSameDot(rewording, dot))
}

/** `unknown` means that a link of the winner's chain is not here. */
export type Fate = 'current' | 'replaced' | 'lost' | 'unknown'

export function fateOf(recent: RecentWrite, versions: readonly ReplicaRecord[]): Fate {
  const { write, seen } = recent
  const [newest] = versions
  if (newest === undefined || isWrite(recent, newest) || isOlder(newest, write)) return 'current'
  let link = newest
  for (let i = 0; i < versions.length; i++) {
    const { replaces } = link
    if (replaces === null) return 'lost'
    if (isWrite(recent, replaces)) return 'replaced'
    const earlier = find(versions, replaces)
    if (earlier === undefined)
      return replaces.counter <= (seen[replaces.author] ?? -1) ? 'lost' : 'unknown'
    if (isOlder(earlier, write)) return 'lost'
    link = earlier
  }
  return 'unknown'
}

/** Whether a run of this member's writes has skipped the write of another member. */
export function hasSkipped({ write, spans }: RecentWrite, other: ConflictWrite): boolean {
  return spans.some((span) => covers(span, write, other))
}

/** Whether one of the dropped runs may have skipped it. */
export function mayHaveSkipped({ write, dropped }: RecentWrite, other: ConflictWrite): boolean {
  return dropped !== undefined && covers(dropped, write, other)
}

function covers({ after, upTo }: Span, own: ConflictWrite, other: ConflictWrite): boolean {
  return after < other.stamp && isOlder(other, { ...own, stamp: upTo })
}

/** Whether a run of this member's writes began by replacing the write. */
export function hasReplaced({ spans }: RecentWrite, other: ConflictWrite): boolean {
  return spans.some(({ after, of }) => after === other.stamp && of === authorHash(other))
}

type Position = Pick<ReplicaRecord, 'stamp' | 'author'>

export function isOlder(a: Position, b: Position): boolean {
  return (a.stamp - b.stamp || compareText(a.author, b.author)) < 0
}

function find(versions: readonly ReplicaRecord[], dot: Dot): ReplicaRecord | undefined {
  return versions.find((each) => isSameDot(each, dot))
}
