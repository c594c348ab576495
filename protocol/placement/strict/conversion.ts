/**
 * A job that becomes strict. Instances of its earlier versions have no lease, and a node that has not heard of the
 * change may run one or start one. A quorum cannot rule that out. So the first strict instance of each slot needs the
 * promise of every member that may know an earlier version. A newcomer is never told of members that are absent, so a
 * member that misses one gives no promise itself.
 *
 * A strict instance can also outlive a plain version, for example if that is reverted. It collects the same promises
 * while it runs. Its record asks for them with `rulesOut`, and says with `convertedFrom` that it has them all.
 */

import type { JobId, MemberId, Stamp } from '../../base/id.ts'
import { type AllocationBody, isEnded } from '../../records/allocation.ts'
import type { JobBody } from '../../records/job/job.ts'
import { kinds } from '../../records/kinds.ts'
import { generationOf, isBelowPartition } from '../job/deployment.ts'
import { isCurrent, type Job, jobVersion } from '../job/job.ts'
import { isStrict } from '../job/strict.ts'
import type { PlacementContext, Written } from '../state/context.ts'
import { isDecommissioned, isGoneForGood, mayReturn } from '../state/forgotten.ts'
import type { Inventory } from '../state/inventory.ts'
import type { Placed } from '../state/placed.ts'
import { ofSlot } from '../state/placed-list.ts'

export interface ConversionFacts {
  readonly context: Pick<PlacementContext, 'self' | 'read' | 'versions' | 'stateOf' | 'known'>
  readonly inventory: Pick<Inventory, 'node' | 'nodeIds' | 'job' | 'allocationsOf'>
}

type Slot = Pick<AllocationBody, 'job' | 'slot'>

/** Whether an instance needs a lease although its own version is not strict, because a later version is. */
export function isOvertaken({ job: id, slot }: Slot, facts: ConversionFacts): boolean {
  const { inventory } = facts
  const job = inventory.job(id)
  if (job === undefined) return false
  if (isStrict(job.spec)) return true
  // This member may have promised the slot because of a change that it does not know yet.
  const isRuledOut = ({ rulesOut }: AllocationBody): boolean =>
    rulesOut !== undefined && generationOf({ version: rulesOut }) >= job.generation
  const isNewer = (body: AllocationBody): boolean =>
    body.createdStamp > job.stamp &&
    !isCurrent(job, body) &&
    !isKnownVersion(body.version, job, facts)
  return ofSlot(inventory.allocationsOf(id), slot).some(
    ({ body }) => body.isStrict && !isEnded(body.state) && (isRuledOut(body) || isNewer(body)),
  )
}

/** A known version can have instances that are younger than the job's spec: it was reverted, or a slot got it back. */
function isKnownVersion(version: string, job: Job, facts: ConversionFacts): boolean {
  return version === job.proven?.version || isInHistory(version, job.id, facts)
}

function isInHistory(version: string, job: JobId, facts: ConversionFacts): boolean {
  return versionsOf(job, facts).some((each) => each.version === version)
}

/** Returns the other members whose promise a new instance needs besides that of a quorum. Usually there are none. */
export function membersToAsk(
  slot: Slot,
  voters: readonly MemberId[],
  facts: ConversionFacts,
): MemberId[] {
  if (!isUnconverted(slot, facts)) return []
  const { context, inventory } = facts
  // A member that has left runs nothing. But it may start an old version when it comes back, however late.
  const absent = inventory.nodeIds().filter((member) => mayReturn(context, member))
  return [...new Set([...context.known(), ...voters, ...absent])].filter(
    (member) =>
      member !== context.self &&
      !isDecommissioned(context, member) &&
      !isGoneForGood(context, member),
  )
}

/** Returns one of those members that is absent. While there is one, this member promises the slot to nobody. */
export function absentMember(slot: Slot, facts: ConversionFacts): MemberId | undefined {
  return membersToAsk(slot, [], facts).find((member) => facts.context.stateOf(member) !== 'alive')
}

/** For a person: why the slot waits for that member. */
export function waitsForMember(member: MemberId, { context, inventory }: ConversionFacts): string {
  const reason = `${inventory.node(member)?.name ?? member} may still run a version that is not a singleton`
  return context.stateOf(member) === 'alive' ? reason : `${reason}; ${forgetHint}`
}

export const forgetHint = 'if a node is permanently lost, run `starling nodes forget NODE`'

/**
 * Whether the job has become strict again since the allocation was admitted. Its promises say nothing about the
 * instances of the version in between.
 */
export function predatesConversion(body: AllocationBody, facts: ConversionFacts): boolean {
  const job = facts.inventory.job(body.job)
  if (job === undefined || body.createdStamp > job.stamp || !isStrict(job.spec)) return false
  const plain = versionsOf(body.job, facts).find(({ spec }) => !isStrict(spec))
  return plain !== undefined && plain.stamp > body.createdStamp && isUnconverted(body, facts)
}

interface KnownVersion extends JobBody {
  readonly version: string
  readonly stamp: Stamp
}

/** The newest comes first. */
function versionsOf(job: JobId, { context }: ConversionFacts): KnownVersion[] {
  return [...(context.versions?.(kinds.spec.key(job)) ?? [])].flatMap((written) => {
    const body = kinds.spec.read(written.body)
    return body === undefined
      ? []
      : { ...body, version: nameOf(written, body), stamp: written.stamp }
  })
}

function nameOf({ author, counter }: Written, { generation }: JobBody): string {
  return jobVersion(generation, author, counter)
}

/** The newest version without leases, which may be known only as the stable one. */
export function lastPlainVersion(job: JobId, facts: ConversionFacts): KnownVersion | undefined {
  const proven = facts.context.read(kinds.proven.key(job))
  const provenBody = kinds.proven.read(proven?.body ?? null)
  const versions = versionsOf(job, facts)
  if (provenBody !== undefined) versions.push({ ...provenBody, stamp: proven!.stamp })
  return versions.find(({ spec }) => !isStrict(spec))
}

/** A plain version that has left the history is older than any that the allocation names. */
function knewOf(
  { job, convertedFrom }: AllocationBody,
  plain: KnownVersion,
  facts: ConversionFacts,
): boolean {
  if (convertedFrom === undefined || convertedFrom === plain.version) return true
  return convertedFrom !== null && !isInHistory(plain.version, job, facts)
}

/** Returns the newest plain version, if the allocation is older. */
export function outlivedVersion(body: AllocationBody, facts: ConversionFacts): string | undefined {
  const plain = lastPlainVersion(body.job, facts)
  return plain !== undefined && body.createdStamp <= plain.stamp ? plain.version : undefined
}

/** Whether the job brings no plain version to the slot, and this member has no plain instance there. */
export function mayRuleOut(slot: Slot, facts: ConversionFacts): boolean {
  const job = facts.inventory.job(slot.job)
  if (job === undefined || hostsPlainInstance(slot, facts)) return false
  return isStrict(job.spec) || (isBelowPartition(job, slot.slot) && isStrict(job.proven!.spec))
}

export function hostsPlainInstance({ job, slot }: Slot, facts: ConversionFacts): boolean {
  return ofSlot(facts.inventory.allocationsOf(job), slot).some(
    ({ member, body }) => member === facts.context.self && !body.isStrict && !isEnded(body.state),
  )
}

/** Whether it got its lease behind a network partition from a plain version, and still has to ask the other members. */
export function owesConversion(body: AllocationBody, facts: ConversionFacts): boolean {
  const plain = body.state === 'running' ? lastPlainVersion(body.job, facts) : undefined
  return plain !== undefined && body.createdStamp > plain.stamp && !knewOf(body, plain, facts)
}

/** Whether the history shows that the version was written without knowledge of the plain one. */
function isConcurrent(version: string, plain: KnownVersion, { context }: ConversionFacts): boolean {
  const history = [...(context.versions?.(kinds.spec.key(plain.spec.id)) ?? [])]
  const named = (name: string): Written | undefined =>
    history.find((written) => {
      const body = kinds.spec.read(written.body)
      return body !== undefined && nameOf(written, body) === name
    })
  const wanted = named(plain.version)
  let last = named(version)
  if (wanted === undefined || last === undefined) return false
  // The newest comes first, so a version follows the one that has replaced it.
  for (const written of history)
    if (written.author === last.replaces?.author && written.counter === last.replaces.counter) {
      if (written === wanted) return false
      last = written
    }
  return last.replaces !== undefined
}

/**
 * Whether the job has had a version without leases, and no strict instance has run in the slot since. What has run
 * behind a network partition does not count, because nobody was asked about a version that it did not know.
 */
function isUnconverted({ job, slot }: Slot, facts: ConversionFacts): boolean {
  const { context, inventory } = facts
  const plain = lastPlainVersion(job, facts)
  if (plain === undefined) return false
  const isOlder = (body: AllocationBody): boolean => body.createdStamp <= plain.stamp
  const hasRunSince = ({ body }: Placed): boolean =>
    body.isStrict === true &&
    body.runningSince !== null &&
    (isOlder(body) ? body.convertedFrom === plain.version : knewOf(body, plain, facts))
  const instances = ofSlot(inventory.allocationsOf(job), slot)
  if (instances.some(hasRunSince)) return false
  // An instance that has outlived the plain version proves a later one without asking anybody.
  const hasOutlived = (placed: Placed): boolean =>
    placed.body.isStrict === true &&
    !isEnded(placed.body.state) &&
    isOlder(placed.body) &&
    !hasRunSince(placed)
  if (inventory.allocationsOf(job).some(hasOutlived)) return true
  const proven = kinds.proven.read(context.read(kinds.proven.key(job))?.body ?? null)
  const isProvenSince =
    proven !== undefined &&
    isStrict(proven.spec) &&
    !proven.isPartial &&
    proven.generation > plain.generation &&
    !isConcurrent(proven.version, plain, facts)
  // A version can prove itself while the node of one slot is away, and still runs the old one.
  return !isProvenSince || instances.some(({ body }) => !body.isStrict && !isEnded(body.state))
}
