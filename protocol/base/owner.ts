/**
 * Who acts on a key. Members are ranked by rendezvous hashing, so all that see the same candidates agree without a
 * message, and a member that comes or goes moves only its own keys. It is no lock: in a network partition each side
 * has an owner. Work for one job belongs to its steward instead.
 */
import { hashText } from './hash.ts'
import type { MemberId, Millis } from './id.ts'

/** The lowest weight ranks first. Released agents share it, with keys that end in their separator. */
export function weightOf(key: string, member: MemberId): number {
  return hashText(key + member)
}

/** Returns the candidates in the order of their ranks. The first is the owner. */
export function ownersOf(key: string, candidates: Iterable<MemberId>): MemberId[] {
  return Array.from(candidates, (member) => ({ member, weight: weightOf(key, member) }))
    .sort((a, b) => a.weight - b.weight || (a.member < b.member ? -1 : 1))
    .map(({ member }) => member)
}

/** Returns how many candidates rank before `self`, so 0 for the owner. A low `max` takes only a few comparisons. */
export function rankOf(
  key: string,
  self: MemberId,
  candidates: Iterable<MemberId>,
  max = Number.POSITIVE_INFINITY,
): number {
  const own = weightOf(key, self)
  let rank = 0
  for (const member of candidates) {
    if (rank >= max) break
    const weight = weightOf(key, member)
    if (weight < own || (weight === own && member < self)) rank++
  }
  return rank
}

/**
 * Returns how long `self` leaves due work to those before it, which may be stuck or run an earlier release. The owner
 * does not wait, the next waits one step, and each further step doubles the number of members that act.
 */
export function takeoverMs(
  key: string,
  self: MemberId,
  candidates: Iterable<MemberId>,
  stepMs: Millis,
): Millis {
  return stepMs * (32 - Math.clz32(rankOf(key, self, candidates)))
}
