/**
 * How a system job changes to a new version without anybody in charge. Each node replaces its own allocation, at most
 * `update.parallel` of them at a time. All nodes see the same records, so all know whose turn it is. A node's turn
 * lasts until its new allocation has proved itself. So a version that crashes stays on the first nodes that got it.
 */
import { compareText, type MemberId } from '../../base/id.ts'
import { remembered } from '../../base/remembered.ts'
import { isLive, isProven } from '../../records/allocation.ts'
import type { Placed } from '../state/placed.ts'
import { isHeld } from './held-instances.ts'
import { isCurrent, type Job } from './job.ts'
import { stopCodeOf } from './stop-reasons.ts'

interface Nodes {
  /** The nodes with the old version, in the order of their turns. Those that serve nobody come first. */
  readonly outdated: readonly MemberId[]
  /** The nodes that are changing from the old version to the new one. */
  readonly changing: readonly MemberId[]
}

/** Whether the allocation is replaced for its addresses, whatever its version is. */
type IsReaddressed = (placed: Placed) => boolean

export const changeCodes: readonly unknown[] = ['system-job-updated', 'mesh-changed']

/** In a simulator, members share the lists of allocations, so this is computed once for all of them. */
const nodesOf = remembered(
  (allocations: readonly Placed[], job: Job, isReaddressed?: IsReaddressed): Nodes => {
    const latest = new Map<MemberId, Placed>()
    for (const placed of allocations) latest.set(placed.member, placed)
    const all = [...latest.values()]
    const isNew = (placed: Placed): boolean =>
      (isCurrent(job, placed.body) || isHeld(job, placed.body)) && !isReaddressed?.(placed)
    const isChanging = (placed: Placed): boolean =>
      isNew(placed) ? !isProven(placed.body) : changeCodes.includes(stopCodeOf(placed.body))
    const outdated = all.filter((each) => !isNew(each) && isLive(each.body.state))
    const changing = all.filter(isChanging)
    return {
      outdated: outdated.sort(compareTurns).map(({ member }) => member),
      changing: changing.map(({ member }) => member),
    }
  },
)

function compareTurns(a: Placed, b: Placed): number {
  return Number(a.body.healthy) - Number(b.body.healthy) || compareText(a.member, b.member)
}

/** Returns what the roll-out waits for: the new allocation on the first node where it has not proved itself. */
export function waitsFor(job: Job, allocations: readonly Placed[]): Placed | undefined {
  const { outdated, changing } = nodesOf(allocations, job, undefined)
  if (outdated.length === 0) return undefined
  return allocations.findLast(({ member, body }) => member === changing[0] && isCurrent(job, body))
}

/**
 * Whether this node may change now. `isHere` tells whether a member is here, since nobody waits for one that is gone.
 * Nobody waits for the turn of a node that cannot change either. One that is changing still counts, because the new
 * version may be what has disabled it.
 */
export function isTurnOf(
  self: MemberId,
  job: Job,
  allocations: readonly Placed[],
  isHere: (member: MemberId) => boolean,
  parallel = job.spec.update.parallel,
  isReaddressed?: IsReaddressed,
  canChange: (member: MemberId) => boolean = () => true,
): boolean {
  if (!canChange(self)) return false
  const { outdated, changing } = nodesOf(allocations, job, isReaddressed)
  let turns = parallel - changing.filter(isHere).length
  for (const member of outdated) {
    if (turns <= 0) return false
    if (member === self) return true
    if (isHere(member) && canChange(member)) turns -= 1
  }
  return turns > 0
}
