/**
 * Which of two replicas has to give way after a long outage. A deletion may be forgotten after `tombstoneTtlMs`, so a
 * replica that was off or alone for longer may still hold what everybody else has deleted and forgotten. When such a
 * replica meets one that was there all the time, it is stale: it drops what others wrote before it came back, as far
 * as that is old enough to have been deleted unseen, and takes it again from the other. It keeps what its own member
 * wrote of itself, what was written lately, and deletions.
 *
 * Each replica tells its last long outages: the time for which its agent was off, and the time for which it saw
 * nobody else. Only what one has missed and the other has not makes it stale. So a cluster that was without power for
 * a week comes back with all that it had, and the last member alive is right about all that were off.
 *
 * Two groups that were apart for as long, while nobody was alone, are joined with all that either has. Then a
 * deletion of one group may come undone, which is better than losing what the other has written. The same goes for
 * replicas that never had anything in common.
 */
import { compareText, type MemberId, type Millis } from '../../base/id.ts'
import { boolean, type Infer, natural, object, optional } from '../../base/schema.ts'

export const intervalSchema = object({ from: natural, to: natural })

/** Times are the cluster's, in milliseconds. */
export const outagesSchema = object({
  /** This replica has never met another one. */
  isNew: optional(boolean()),
  /** Names the cluster: replicas that have ever had something in common have the same number here. */
  clusterId: natural,
  /** The last long time for which the agent was off. */
  off: optional(intervalSchema),
  /** The last long time for which the agent ran and saw nobody else. */
  alone: optional(intervalSchema),
})

export type Interval = Infer<typeof intervalSchema>
export type Outages = Infer<typeof outagesSchema>

/** Whether both say the same. The end of a time alone does not count, because that may still go on. */
export function areSameOutages(a: Outages, b: Outages): boolean {
  return (
    a.clusterId === b.clusterId &&
    a.off?.from === b.off?.from &&
    a.off?.to === b.off?.to &&
    a.alone?.from === b.alone?.from
  )
}

export interface Meeting {
  readonly self: MemberId
  readonly other: MemberId
  /** An outage of up to this length does no harm, because deletions are remembered for longer. */
  readonly harmlessMs: Millis
}

/** A little less than a tombstone lives, because clocks differ and the end of a life is known only roughly. */
export function harmlessOutageMs(tombstoneTtlMs: Millis): Millis {
  return Math.floor((tombstoneTtlMs * 15) / 16)
}

/**
 * What to tell a replica that has told its outages. A clock that is far ahead makes a restart look like a long outage.
 * If this replica has not lived through that time either, it has forgotten no deletion in it. It then names the same
 * outage.
 */
export function withUnwitnessed(
  own: Outages,
  other: Outages,
  unlived: readonly (Interval | undefined)[],
  harmlessMs: Millis,
): Outages {
  const isUnwitnessed = (time: Interval | undefined): boolean =>
    time !== undefined && outsideMs(time, unlived) <= harmlessMs
  if (!isUnwitnessed(other.off) && !isUnwitnessed(other.alone)) return own
  return {
    ...own,
    ...(isUnwitnessed(other.off) && { off: other.off }),
    ...(isUnwitnessed(other.alone) && { alone: other.alone }),
  }
}

/** Whether the replica with the outages `own` has to give way to the one with the outages `other`. */
export function isStale(own: Outages, other: Outages, meeting: Meeting): boolean {
  if (own.clusterId !== other.clusterId) return false
  const byOff = hasMissedMore(own, other, 'off', meeting)
  if (byOff !== undefined) return byOff
  const byAlone = hasMissedMore(own, other, 'alone', meeting)
  if (byAlone !== undefined) return byAlone
  // Both were alone at the same time, so each has missed what the other did while both were up.
  if (!own.alone || !other.alone || isSameOutage(own.alone, other.alone)) return false
  const together = {
    from: Math.max(own.alone.from, other.alone.from),
    to: Math.min(own.alone.to, other.alone.to),
  }
  return outsideMs(together, [own.off, other.off]) > meeting.harmlessMs && isLaterByName(meeting)
}

/**
 * Whether this replica has missed a long time in which the other was there. If each has missed such a time, the later
 * outage decides. Undefined if neither has.
 */
function hasMissedMore(
  own: Outages,
  other: Outages,
  kind: 'off' | 'alone',
  meeting: Meeting,
): boolean | undefined {
  const hasMissed = missedMs(own, other, kind) > meeting.harmlessMs
  const otherHas = missedMs(other, own, kind) > meeting.harmlessMs
  if (!hasMissed && !otherHas) return undefined
  const [ownTime, otherTime] = [own[kind], other[kind]]
  if (hasMissed !== otherHas || !ownTime || !otherTime) return hasMissed
  return ownTime.to === otherTime.to ? isLaterByName(meeting) : ownTime.to > otherTime.to
}

/**
 * The part of our outage in which the other had none. Who is alone misses nothing of those that are off, and a time
 * alone goes on while all are off.
 */
function missedMs(own: Outages, other: Outages, kind: 'off' | 'alone'): Millis {
  const [ownTime, otherTime] = [own[kind], other[kind]]
  if (!ownTime || (otherTime && isSameOutage(ownTime, otherTime))) return 0
  return outsideMs(ownTime, [otherTime, other.off])
}

/** How much of the time is in none of the others. */
function outsideMs(time: Interval, others: readonly (Interval | undefined)[]): Millis {
  const sorted = others.filter((other) => other !== undefined).sort((a, b) => a.from - b.from)
  let [sum, seenTo] = [0, time.from]
  for (const { from, to } of sorted) {
    sum += Math.max(0, Math.min(from, time.to) - seenTo)
    seenTo = Math.max(seenTo, to)
  }
  return sum + Math.max(0, time.to - seenTo)
}

/** Two that began in the same millisecond are one: a replica has taken it over from the other, maybe before its end. */
function isSameOutage(a: Interval, b: Interval): boolean {
  return a.from === b.from
}

function isLaterByName({ self, other }: Meeting): boolean {
  return compareText(self, other) > 0
}
