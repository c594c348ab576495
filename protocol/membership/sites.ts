/**
 * The network between two sites fails more often than a machine does, and is usually back within seconds. From outside
 * a site, such an outage looks like the death of its nodes. Only a node inside can tell the two apart.
 */
import { compareText, type MemberId } from '../base/id.ts'
import { lowerBound } from '../base/list.ts'
import type { Neighbourhood } from './neighbourhood.ts'
import type { RecordedMembers } from './parts.ts'

/** Two, because one may have died together with the subject. */
const witnessesMax = 2

export interface SiteParts {
  readonly around: Pick<Neighbourhood, 'otherObservers' | 'present'>
  readonly recorded: Pick<RecordedMembers, 'has' | 'siteOf'>
}

/** Nodes without the label are one site. A member without a record is in every site. */
export function areInOneSite(a: MemberId, b: MemberId, { recorded }: SiteParts): boolean {
  return recorded.siteOf(a) === recorded.siteOf(b) || !recorded.has(a) || !recorded.has(b)
}

/** Nodes in the subject's site that are asked about it, because none of its observers is there. */
export function witnessesOf(subject: MemberId, parts: SiteParts): MemberId[] {
  const { around, recorded } = parts
  const site = recorded.siteOf(subject)
  const isThere = (each: MemberId): boolean =>
    each !== subject && recorded.siteOf(each) === site && recorded.has(each)
  if (around.otherObservers(subject).some(isThere)) return []
  const present = around.present()
  const first = lowerBound(present, (each) => compareText(each, subject) < 0)
  const witnesses: MemberId[] = []
  for (let i = 0; i < present.length && witnesses.length < witnessesMax; i++) {
    const each = present[(first + i) % present.length]!
    if (isThere(each)) witnesses.push(each)
  }
  return witnesses
}
