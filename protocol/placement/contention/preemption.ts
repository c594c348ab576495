/**
 * The search for the node on which a slot does the least harm if others have to stop for it. It goes by the records,
 * which may be a second old. The host checks the result with what it knows (claims.ts).
 */
import type { MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isEnded, isLive } from '../../records/allocation.ts'
import { slotResources } from '../../records/job/job.ts'
import { add, type Resources, subtract } from '../../records/job/resources.ts'
import type { Candidate } from '../fit/feasibility.ts'
import type { Placed } from '../state/placed.ts'
import { ofSlot } from '../state/placed-list.ts'
import type { Sources, Standing } from './standing.ts'
import { lackingFor } from './use.ts'
import { chooseVictims, compareHarm, type Victim } from './victims.ts'

export interface Preemption {
  readonly member: MemberId
  /** None if enough is being stopped there already. */
  readonly victims: readonly Victim[]
}

export interface Wanted {
  /** Undefined for any slot of the job. */
  readonly slot: number | undefined
  readonly standing: Standing
  /** Returns undefined for a member that is not to be asked now. */
  candidate(member: MemberId): Candidate | undefined
  fits(candidate: Candidate): boolean
}

/** Also returns how many members and instances it has looked at. */
export function findPreemption(
  walk: Iterable<MemberId>,
  wanted: Wanted,
  sources: Sources,
): { readonly best: Preemption | undefined; readonly seen: number } {
  let best: Preemption | undefined
  let [seen, found] = [0, 0]
  for (const member of walk) {
    seen += 1 + sources.inventory.allocationsOn(member).length
    const victims = victimsOn(member, wanted, sources)
    if (victims !== undefined) {
      found += 1
      if (best === undefined || compareHarm(victims, best.victims) < 0) best = { member, victims }
    }
    if (victims?.length === 0 || found >= limits.preemptionNodes) break
    if (seen >= limits.candidatesPerStep) break
  }
  return { best, seen }
}

export function victimsOn(
  member: MemberId,
  wanted: Wanted,
  sources: Sources,
): Victim[] | undefined {
  const { standing } = wanted
  const candidate = wanted.candidate(member)
  if (!candidate?.node?.hasQuotas) return undefined
  if (!wanted.fits({ ...candidate, free: candidate.node.capacity })) return undefined
  const all = sources.inventory.allocationsOn(member).filter(({ body }) => !isEnded(body.state))
  const leaving = all.filter(({ body }) => !isLive(body.state) || standing.going.has(body.id))
  const mayWait = leaving.some((placed) => isWorthWaiting(placed, standing, sources))
  const taken = add(sources.inventory.committed(member), standing.neededOn(member))
  const now = subtract(candidate.node.capacity, taken)
  // Only the node's own report tells what its volumes take.
  let free = { ...now, disk: Math.min(now.disk, candidate.free.disk) }
  for (const { body } of leaving) free = add(free, body.resources)
  for (const need of claimedByOthers(leaving, wanted, sources)) free = subtract(free, need)
  const need = slotResources(standing.spec)
  const lacking = lackingFor(need, free)
  const pool = all.flatMap((placed) => standing.victimOf(placed, lacking) ?? [])
  if (pool.length === 0 && !mayWait) return undefined
  const victims = chooseVictims(pool, {
    need,
    free,
    fits: (free) => wanted.fits({ ...candidate, free }),
    mayJoin: (victim, others) => standing.mayJoin(victim, others, lacking),
  })
  return victims?.length === 0 && !mayWait ? undefined : victims
}

/** A job may claim the room of an instance that is stopping anyway, unless more urgent jobs could want that. */
function isWorthWaiting({ body }: Placed, standing: Standing, sources: Sources): boolean {
  if (standing.going.has(body.id) || body.job === standing.spec.id) return true
  const other = sources.inventory.job(body.preemptedFor?.job ?? body.job)
  if (other === undefined) return false
  const order = standing.compareWith(other.spec)
  return body.preemptedFor === undefined ? order < 0 : order <= 0
}

/** What the slots need for which other stewards have these instances stopped. */
function claimedByOthers(
  leaving: readonly Placed[],
  { standing, slot: own }: Wanted,
  { inventory, rules }: Sources,
): Iterable<Resources> {
  const needs = new Map<string, Resources>()
  for (const { member, body } of leaving) {
    if (body.preemptedFor === undefined) continue
    const { job, slot } = body.preemptedFor
    const isCounted =
      (job === standing.spec.id && slot === own) ||
      standing.askedOf(member).some((each) => each.job === job && each.slot === slot) ||
      ofSlot(inventory.allocationsOf(job), slot).some(
        (each) => each.member === member && each.body.createdStamp > body.createdStamp,
      )
    const spec = isCounted ? undefined : inventory.job(job)?.spec
    if (spec !== undefined && !rules.overtakes(standing.spec, spec))
      needs.set(`${job} ${slot}`, slotResources(spec))
  }
  return needs.values()
}
