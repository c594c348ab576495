/** Explains why a singleton waits: it lacks a quorum, or has lost a volume. */

import type { JobId, MemberId } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { majorityOf } from '../base/majority.ts'
import { isPresent } from '../base/member-state.ts'
import type { WhyView } from '../contract/view.ts'
import { isStrict } from '../placement/job/strict.ts'
import type { Placement } from '../placement/placement.ts'
import type { PlacementContext } from '../placement/state/context.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import { forgetHint } from '../placement/strict/conversion.ts'
import { sayRecoveryWaits } from '../placement/strict/recovery.ts'
import { nameOfAbsent } from '../placement/strict/voters.ts'

/**
 * The members that vote although they are gone for so long that nobody knows them any more. They are shown, so that
 * somebody can forget them.
 */
export function unknownVoters(
  { strictSlots }: Pick<Placement, 'strictSlots'>,
  stateOf: PlacementContext['stateOf'],
): readonly MemberId[] {
  const voters = strictSlots.voters.recorded() ?? []
  return voters.filter((member) => stateOf(member) === undefined)
}

/** Tells of a slot that has lost its volume, as long as that one is somewhere. */
function lostNote(job: JobId, inventory: Inventory): string | undefined {
  const { volumes } = inventory
  const all = [...volumes.ofJob(job)].filter((each) => !volumes.isDeleted(each.member, each.id))
  for (const { body } of all) {
    const { member, volume, at, copiedAt } = body.follows ?? {}
    if (at === undefined || !all.some((each) => each.id === volume)) continue
    const minutes = Math.ceil((at - (copiedAt ?? at)) / 60_000)
    const began = copiedAt === null ? 'an empty one' : `a snapshot that was ${minutes} min old`
    return (
      `instance ${body.slot} lost its volume, and continued with ${began}: the rest is in ${volume} on ` +
      `${inventory.node(member!)?.name ?? member}, until you delete that`
    )
  }
  return undefined
}

/** Returns the explanation with a note, unless there is something more important to say. */
export function explainStrict(
  why: WhyView | undefined,
  { inventory, strictSlots }: Pick<Placement, 'inventory' | 'strictSlots'>,
  stateOf: PlacementContext['stateOf'],
): WhyView | undefined {
  if (why === undefined) return undefined
  const spec = inventory.job(why.job)?.spec
  if (spec === undefined || !isStrict(spec)) return why
  const recorded = strictSlots.voters.recorded() ?? []
  const voters =
    recorded.length > 0 ? recorded : strictSlots.founders.candidates().slice(0, limits.voters)
  const needed = majorityOf(voters.length)
  const absent = voters.filter((member) => !isPresent(stateOf(member)))
  const here = voters.length - absent.length
  const rule = `a singleton never runs twice at once, so it needs a quorum of ${needed} of ${voters.length} nodes`
  const awaited = strictSlots.namesAwaitedByRecovery()
  const isElectionHeldUp = recorded.length === 0 && awaited !== undefined
  if (here >= needed && !isElectionHeldUp)
    return { ...why, note: why.note ?? lostNote(why.job, inventory) }
  if (awaited?.length === 0) return why
  const names = absent.map((member) => nameOfAbsent(member, inventory)).join(', ')
  const missing = awaited
    ? `${sayRecoveryWaits(awaited.join(', '))}; ${forgetHint}`
    : `${rule}, and only ${here} ${here === 1 ? 'is' : 'are'} reachable (missing: ` +
      `${names}). Start them again. If they are permanently lost, \`starling nodes forget NODE\` ` +
      'removes them from the quorum'
  return {
    ...why,
    note: missing,
    cause: why.cause ?? { code: 'lease-unavailable', message: missing },
  }
}
