/** What a change of a system job would do on each node. Each is judged by the rules by which it judges itself. */

import type { MemberId, Millis } from '../../base/id.ts'
import type { PlannedSlot } from '../../contract/plan.ts'
import { isLive } from '../../records/allocation.ts'
import { describeRefusal, isOutgrown, portIsTaken } from '../fit/feasibility.ts'
import { isMeantFor } from '../host/admission.ts'
import { isHeld } from '../job/held-instances.ts'
import { isCurrent } from '../job/job.ts'
import { reasonOf } from '../job/stop-reasons.ts'
import type { Inventory } from '../state/inventory.ts'
import type { WhyFacts } from '../steward/why.ts'

export function dryRunSystemJob(facts: WhyFacts, inventory: Inventory, now: Millis): PlannedSlot[] {
  const fates = facts.ring.members.flatMap((member) => fateOn(member, facts, inventory, now) ?? [])
  if (facts.job.count === 0 || fates.some(({ action }) => action !== 'stop')) return fates
  return fates.map((fate) => waitForSize(fate.from!, facts, inventory) ?? fate)
}

/** While no node can run the new version, those that are only too small keep the old one. */
function waitForSize(
  member: MemberId,
  { job: { spec }, slotSearch }: WhyFacts,
  inventory: Inventory,
): PlannedSlot | undefined {
  const node = inventory.node(member)
  if (inventory.isDraining(member) || !isOutgrown(spec, member, node)) return undefined
  return { ...nothing, action: 'replace', from: member, to: member, ...waitOn(member, slotSearch) }
}

const nothing = { slot: 0, from: undefined, to: undefined, because: undefined, waitsFor: undefined }

function fateOn(
  member: MemberId,
  { job, allocations, slotSearch }: WhyFacts,
  inventory: Inventory,
  now: Millis,
): PlannedSlot | undefined {
  const node = inventory.node(member)
  const held = allocations.find((each) => each.member === member && isLive(each.body.state))
  if (node === undefined) return undefined
  const isDraining = inventory.isDraining(member)
  // A policy stops nothing that runs.
  const judged =
    held && (isCurrent(job, held.body) || isHeld(job, held.body))
      ? { ...node, policy: undefined }
      : node
  const isMeant = job.count > 0 && !isDraining && isMeantFor(job.spec, member, judged, now)
  if (held !== undefined) {
    const from = member
    if (!isMeant) {
      const because =
        job.count > 0 ? reasonOf(isDraining ? 'drain' : 'constraints').message : undefined
      return { ...nothing, action: 'stop', from, because }
    }
    if (isCurrent(job, held.body) || isHeld(job, held.body))
      return { ...nothing, action: 'keep', from }
    const port = slotSearch.takenPortOn(member)
    const cause = port === undefined ? undefined : portIsTaken(port)
    const wait = cause && { waitsFor: cause.message, cause }
    return { ...nothing, action: 'replace', from, to: member, ...wait }
  }
  if (!isMeant) return undefined
  return { ...nothing, action: 'start', to: member, ...waitOn(member, slotSearch) }
}

function waitOn(
  member: MemberId,
  slotSearch: WhyFacts['slotSearch'],
): Pick<PlannedSlot, 'waitsFor' | 'cause'> | undefined {
  const candidate = slotSearch.candidate(member)
  const refusal = slotSearch.refusal(candidate)
  if (refusal === undefined) return undefined
  const cause = describeRefusal(refusal, candidate, slotSearch.requirements.need)
  return { waitsFor: cause.message, cause }
}
