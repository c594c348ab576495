/** The order of the subscriptions of a framework. */
import type { MemberId, Millis } from '../base/id.ts'

export interface Stream {
  readonly member: MemberId
  readonly id: string
  readonly since: Millis
  /** The ids of the last streams before this one, as its member knew them. Older agents write none. */
  readonly earlier?: readonly string[] | undefined
}

const earlierMax = 8
/** Stands before the first stream, so that two first streams have a common predecessor. */
const beginning = ''

export function streamAfter(
  before: Stream | undefined,
  { member, id }: Pick<Stream, 'member' | 'id'>,
  now: Millis,
): Stream {
  if (before === undefined) return { member, id, since: now, earlier: [beginning] }
  const earlier = [...(before.earlier ?? []), before.id].slice(-earlierMax)
  return { member, id, since: Math.max(now, before.since + 1), earlier }
}

export function isLater(stream: Stream, other: Stream): boolean {
  return stream.since > other.since || (stream.since === other.since && stream.id > other.id)
}

/** Whether the stream has surely begun without knowing of `other`. They then share only a predecessor. */
export function isUnawareOf({ earlier = [] }: Stream, other: Stream): boolean {
  return !earlier.includes(other.id) && earlier.some((id) => other.earlier?.includes(id))
}
