/**
 * The way of a report to its steward. An agent has 64 links besides those that it keeps, and a job may have load on
 * more nodes than that. So the members of a large cluster stand in a square, and a report goes along its sender's row
 * and then along its steward's column. Each member talks to about 2 × √N others then, which are 64 of 1,000.
 *
 * Members that see different squares do no harm, since whoever gets a report passes it on to the steward itself.
 */
import { compareText, type MemberId } from '../../base/id.ts'
import { lowerBound } from '../../base/list.ts'

const directMax = 48

/** `present` is sorted. */
export function firstHop(present: readonly MemberId[], from: MemberId, to: MemberId): MemberId {
  if (present.length <= directMax) return to
  let width = 1
  while (width * width < present.length) width++
  const placeOf = (member: MemberId) => lowerBound(present, (each) => compareText(each, member) < 0)
  const own = placeOf(from)
  const place = own - (own % width) + (placeOf(to) % width)
  // The last row may be short.
  const corner = present[place] ?? present[place - width]
  return corner === undefined || corner === from ? to : corner
}
