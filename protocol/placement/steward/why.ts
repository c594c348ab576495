/**
 * Explains why the slots of a job are where they are, or why they wait. It runs the steward's own search. Any member
 * can do that with what it knows, but only the steward knows which members it is asking right now.
 */

import type { Config } from '../../base/config.ts'
import type { MemberId, Stamp } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import type { WhyCandidate, WhySlot, WhyView } from '../../contract/view.ts'
import { isLive, stageOf, troubleOf, unfinishedTasks } from '../../records/allocation.ts'
import { readReason } from '../../records/cause.ts'
import type { OpenHandoff } from '../../records/job/handoff.ts'
import { describeHandoff } from '../../records/job/handoff.ts'
import { hasOnlyRuns } from '../../records/job/job.ts'
import { add } from '../../records/job/resources.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Move } from '../../records/rebalance.ts'
import type { Contest } from '../contention/contest.ts'
import { describeRefusal, isTooSmallFor } from '../fit/feasibility.ts'
import { nameOfNewest } from '../job/deployment.ts'
import { holdOf, isHeld } from '../job/held-instances.ts'
import type { Job } from '../job/job.ts'
import { nodeLost } from '../job/run-end.ts'
import { changedSettings, newValuesOf, type Setting } from '../job/settings.ts'
import { isHashOf, withoutSettings } from '../job/spec-hash.ts'
import { isStrict } from '../job/strict.ts'
import { waitsFor } from '../job/system-rollout.ts'
import { stopsFirst } from '../job/update-policy.ts'
import { findCandidates } from '../search/candidates.ts'
import type { SlotSearch } from '../search/slot-search.ts'
import type { IsolationWait } from '../state/isolation.ts'
import type { Placed } from '../state/placed.ts'
import { keyOfSlot, type PlacementRing } from '../state/placement-ring.ts'
import type { JobPlan, Wait } from './job-plan.ts'
import { declinedFor } from './unplaced.ts'
import { describeWait } from './wait-reasons.ts'

export interface WhyFacts {
  readonly job: Job
  readonly steward: MemberId | undefined
  readonly allocations: readonly Placed[]
  readonly plan: JobPlan
  readonly moves: readonly Move[]
  readonly handoff?: OpenHandoff | undefined
  /** What the next run of a schedule waits for, if that follows other jobs. */
  readonly awaitedRuns: string | undefined
  /** Why the version is quarantined, if it is. */
  readonly quarantine?: Reason | undefined
  /** Why the job waits, if that is because this member reaches too few others. */
  readonly isolated?: IsolationWait | undefined
  readonly ring: PlacementRing
  readonly slotSearch: SlotSearch
  readonly contest: Contest
  /** The same for the last proven version, and the slots that are to get it. Undefined if there are none. */
  readonly fallback?: FallbackFacts | undefined
  /** Returns why the slot may not take the room that there is, if that is kept for a slot of another job. */
  readonly keptFrom?: (slot: number) => Reason | undefined
  readonly config: Config
  /** The variables and secrets of the job that somebody has set after this time. */
  readonly settingsSince: (since: Stamp) => readonly Setting[]
  /** The member that the steward is asking for the slot. */
  readonly asked: (slot: number) => MemberId | undefined
  /** Why the member has declined the slot a moment ago. */
  readonly declined: (slot: number, member: MemberId) => Reason | undefined
}

export interface FallbackFacts extends Pick<WhyFacts, 'slotSearch' | 'contest'> {
  readonly slots: ReadonlySet<number>
}

/** Returns the search and the contest of the version that the slot is to get. */
function versionFor(slot: number, facts: WhyFacts): Omit<FallbackFacts, 'slots'> {
  return facts.fallback?.slots.has(slot) ? facts.fallback : facts
}

interface SlotStatus extends Pick<WhySlot, 'member' | 'state' | 'until'> {
  readonly reason?: Reason | undefined
}

function whySlot(
  slot: number,
  { reason, ...status }: SlotStatus,
  candidates: WhyCandidate[],
): WhySlot {
  return { slot, ...status, ...(reason && { reason: reason.message, cause: reason }), candidates }
}

/** With `only` the others have no candidates, except where the note may have to tell of them. */
export function explainJob(facts: WhyFacts, only?: number): WhyView {
  const statuses = slotStatuses(facts)
  const isExplained = (slot: number) =>
    only === undefined || only === slot || facts.plan.replace.some((each) => each.slot === slot)
  const contested = contestNote(facts, statuses)
  let budget: number = limits.candidatesPerStep
  const slots = statuses.map((status, slot) => {
    // No node takes a slot whose secret is not set, whatever else it has.
    const isClear =
      status.reason !== undefined &&
      [facts.plan.missing, contested].some((each) => each?.message === status.reason?.message)
    if (isClear || !isExplained(slot)) return whySlot(slot, status, [])
    const breadth = isPlaced(status) ? facts.config.candidates : facts.ring.members.length
    const candidates = explainSlot(slot, status, Math.min(breadth, budget), facts)
    budget -= candidates.length
    return whySlot(slot, status, candidates)
  })
  const [first] = facts.plan.place
  const cause =
    facts.quarantine ??
    facts.isolated?.reason ??
    runsNote(facts) ??
    facts.plan.missing ??
    facts.plan.explain ??
    handoffNote(facts) ??
    contested ??
    (first && facts.keptFrom?.(first.slot)) ??
    stuckBecause(facts, slots) ??
    policyNote(slots) ??
    (first && versionFor(first.slot, facts).contest.hindrance(first.slot))
  const note =
    cause?.message ??
    moveNote(facts) ??
    revertNote(facts.job) ??
    settingsNote(facts.job) ??
    unfinishedNote(facts) ??
    (facts.job.scaling && facts.job.count === 0 ? 'scaled to zero while idle' : undefined)
  const isolated = facts.isolated && { isolatedUntil: facts.isolated.endsAt }
  return {
    job: facts.job.id,
    steward: facts.steward,
    note,
    ...(cause && { cause }),
    ...isolated,
    slots,
  }
}

function handoffNote({ handoff }: WhyFacts): Reason | undefined {
  return handoff && { code: 'handoff', message: handoff.text }
}

function runsNote({ job, awaitedRuns }: WhyFacts): Reason | undefined {
  if (awaitedRuns !== undefined) return { code: 'waiting-for-job', message: awaitedRuns }
  if (!hasOnlyRuns(job.spec)) return undefined
  return { code: 'runs-only', message: 'only the runs of this job have instances' }
}

/** Tells of the first slot that waits for a quota, or for others to stop. */
function contestNote(facts: WhyFacts, statuses: readonly SlotStatus[]) {
  const open = statuses.flatMap((status, slot) => (isPlaced(status) || !status.reason ? [] : slot))
  for (const slot of [...open, ...facts.plan.replace.map((each) => each.slot)]) {
    const note = versionFor(slot, facts).contest.explain(slot)
    if (note !== undefined) return note
  }
  return undefined
}

function moveNote({ moves, slotSearch }: WhyFacts): string | undefined {
  const nameOf = (member: MemberId) => slotSearch.candidate(member).node?.name ?? member
  const told = moves.slice(0, 3).map(({ slot, to }) => `instance ${slot} to ${nameOf(to)}`)
  const more = moves.length > told.length ? `, and ${moves.length - told.length} more` : ''
  return told.length === 0 ? undefined : `a rebalance is moving ${told.join(', ')}${more}`
}

const lastingRefusals: readonly unknown[] = [
  'policy-refused',
  'network-policy-unenforced',
  'mesh-unavailable',
  'mesh-range-full',
]

/** Room may come by itself, but these refusals stay until a person changes the node or the job. */
function policyNote(slots: readonly WhySlot[]): Reason | undefined {
  const stuck = slots.filter(
    ({ state, candidates }) => state === 'waiting' && candidates.every(({ refusal }) => refusal),
  )
  const refusals = stuck.flatMap(({ candidates }) => candidates.map(({ cause }) => cause))
  return refusals.find((refusal) => lastingRefusals.includes(refusal?.code))
}

function revertNote(job: Job): string | undefined {
  const { version, deployment } = job
  if (deployment?.reverted === undefined) return undefined
  const isSameSpec = deployment.reverted.version === version
  const again = isSameSpec
    ? 'rolled back to the previous values'
    : `rolled back to version ${version}`
  return `${nameOfNewest(job)} failed: ${deployment.failure?.message}; ${again}`
}

/** Nobody has submitted the job again, so it would not be clear where the roll-out comes from. */
function settingsNote(job: Job): string | undefined {
  const changed = newValuesOf(changedSettings(job.proven, job))
  return changed && broughtBySettings(changed)
}

function broughtBySettings(changed: string): string {
  return `rolling out ${changed}`
}

/** A task that helps the others often has no end of its own, and then the batch has none either. */
function unfinishedNote({ job, plan }: WhyFacts): string | undefined {
  if (job.spec.type !== 'batch') return undefined
  for (const { body } of plan.keep) {
    const unfinished = unfinishedTasks(body)
    if (unfinished !== undefined)
      return `waiting for all tasks to finish: in instance ${body.slot} ${unfinished}; helpers need \`role: sidecar\``
  }
  return undefined
}

const changes = {
  drain: 'drain',
  update: 'rollout',
  constraints: 'move',
  move: 'move',
  leave: 'move',
  mesh: 'change of addresses',
} as const

/** A healthy allocation is not stopped for a new version that has room nowhere. Returns what is missing. */
function stuckBecause({ plan, job }: WhyFacts, slots: readonly WhySlot[]): Reason | undefined {
  for (const { slot, cause } of plan.replace) {
    const candidates = slots[slot]?.candidates ?? []
    if (candidates.length === 0 || candidates.some(({ refusal }) => refusal === undefined)) continue
    const what = changes[cause]
    const missing = [...new Set(candidates.map(({ refusal }) => refusal))].slice(0, 3).join('; ')
    const mayHelp = cause === 'update' && candidates.some(lacksDevices)
    const cure = mayHelp && !stopsFirst(job) ? '; `update.order: stop-first` would help' : ''
    const message = `the ${what} is blocked: instance ${slot} would fit on no node (${missing})${cure}`
    return { code: 'no-node-fits', message }
  }
  return undefined
}

/** GPUs, dedicated cores and other devices are often too few for an old and a new instance at once. */
function lacksDevices({ cause }: WhyCandidate): boolean {
  if (cause?.code !== 'insufficient-resources') return false
  const { shortages = [] } = cause
  return shortages.some(({ resource }) => !['cpu', 'memory', 'disk'].includes(resource))
}

/** A system job has one slot on each node that is meant to run it. Each node is the only candidate for its slot. */
export function explainSystemJob(facts: WhyFacts): WhyView {
  const live = facts.allocations.filter(isLiveOne)
  const holders = new Map(live.map((placed) => [placed.member, placed]))
  const slots = facts.ring.members.map((member): WhySlot => {
    const held = holders.get(member)
    if (held !== undefined)
      return whySlot(0, { member, state: 'placed', reason: whyNotHealthy(held.body) }, [])
    const reason = failureOf(facts.allocations.filter((placed) => placed.member === member))
    const state = reason === undefined ? 'waiting' : 'backing-off'
    const candidates = [explainCandidate(member, { slot: 0 }, facts)]
    return whySlot(0, { member: undefined, state, reason }, candidates)
  })
  const cause =
    facts.quarantine ??
    handoffNote(facts) ??
    systemNote(facts) ??
    quotaNote(slots, facts) ??
    policyNote(slots)
  return {
    job: facts.job.id,
    steward: undefined,
    note: cause?.message,
    ...(cause && { cause }),
    slots,
  }
}

function quotaNote(slots: readonly WhySlot[], { contest }: WhyFacts): Reason | undefined {
  const able = slots.flatMap(({ candidates }) => candidates).find(({ refusal }) => !refusal)
  const message = able && contest.refusalOn(able.member)
  return message === undefined ? undefined : { code: 'quota-exceeded', message }
}

function systemNote(facts: WhyFacts): Reason | undefined {
  const { job, allocations, slotSearch, plan } = facts
  if (plan.missing !== undefined) return plan.missing
  const held = allocations.filter((each) => isLiveOne(each) && isHeld(job, each.body))
  if (held.length > 0) return holdOf(job, held.length)
  const awaited = waitsFor(job, allocations)
  const values = newValuesFor(facts)
  const blocked = awaited === undefined ? blockedNode(facts) : undefined
  if (blocked !== undefined) return blocked
  if (awaited === undefined)
    return values === undefined
      ? undefined
      : { code: 'rollout-waiting', message: broughtBySettings(values) }
  const { member, body } = awaited
  const node = slotSearch.candidate(member).node?.name ?? member
  const trouble = whyNotHealthy(body)?.message ?? 'not healthy for long enough yet'
  const what = values === undefined ? '' : ` of ${values}`
  const message = `the rollout${what} is waiting: ${node} has version ${body.version}: ${trouble}`
  return { code: 'rollout-waiting', message }
}

/** Names a node that keeps its old instance because the new version could not start there. */
function blockedNode({ job, allocations, slotSearch }: WhyFacts): Reason | undefined {
  for (const placed of allocations) {
    if (!isLiveOne(placed) || isHashOf(job, placed.body.specHash)) continue
    const { node } = slotSearch.candidate(placed.member)
    const port = slotSearch.takenPortOn(placed.member)
    if (node === undefined || (port === undefined && !isTooSmallFor(job.spec, node))) continue
    const problem =
      port === undefined
        ? `is too small for version ${job.version}`
        : `uses port ${port} for another job`
    return { code: 'rollout-waiting', message: `the rollout is waiting: ${node.name} ${problem}` }
  }
  return undefined
}

/** The settings that have changed since the instances began that have to be replaced only for that reason. */
function newValuesFor({ job, allocations, settingsSince }: WhyFacts): string | undefined {
  const work = withoutSettings(job.specHash)
  const outdated = allocations.filter(
    (placed) =>
      isLiveOne(placed) &&
      !isHashOf(job, placed.body.specHash) &&
      withoutSettings(placed.body.specHash) === work,
  )
  if (outdated.length === 0) return undefined
  return newValuesOf(settingsSince(Math.min(...outdated.map(({ body }) => body.createdStamp))))
}

/** Why a live allocation is not healthy, or was not a moment ago. */
function whyNotHealthy(body: Placed['body']): Reason | undefined {
  if (body.reason !== null) return readReason('stop', body)
  const message = troubleOf(body) ?? (body.healthy ? undefined : (stageOf(body) ?? 'not healthy'))
  return message === undefined ? undefined : { code: 'not-healthy', message }
}

function whyUnfinished(body: Placed['body']): Reason | undefined {
  const message = unfinishedTasks(body)
  return message === undefined ? undefined : { code: 'tasks-running', message }
}

function whyPending({ body }: Placed): Pick<SlotStatus, 'reason'> {
  return body.state === 'pending' ? { reason: readReason('stop', body) } : {}
}

function slotStatuses(facts: WhyFacts): SlotStatus[] {
  const { job, plan, allocations, asked, slotSearch, contest } = facts
  const statuses: SlotStatus[] = Array.from({ length: job.count }, () => ({
    member: undefined,
    state: 'waiting' as const,
  }))
  const set = (slot: number, status: SlotStatus): void => {
    statuses[slot] = status
  }
  const holders = new Map<number, Placed>()
  for (const placed of allocations) if (isLiveOne(placed)) holders.set(placed.body.slot, placed)
  for (const { body, member } of plan.keep)
    set(body.slot, {
      member,
      state: 'placed',
      reason: whyNotHealthy(body) ?? whyUnfinished(body),
    })
  for (const { slot, old } of plan.replace)
    set(slot, { member: old.member, state: 'placed', ...whyPending(old) })
  for (const slot of plan.complete) set(slot, { member: undefined, state: 'complete' })
  for (const { member, body } of plan.failed)
    set(body.slot, { member, state: 'failed', reason: readReason('stop', body) ?? nodeLost })
  for (const wait of plan.wait) {
    const { slot, until } = wait
    const status = slotStatus(wait, holders.get(slot)?.member, asked)
    const ofSlot = allocations.filter(({ body }) => body.slot === slot)
    const host = status.member && (slotSearch.candidate(status.member).node?.name ?? status.member)
    const reason: Reason | undefined =
      wait.reason === 'away' && isStrict(job.spec)
        ? { code: 'node-away', message: `${host} may still be running the instance` }
        : reasonOf(wait, ofSlot, job)
    set(slot, {
      ...status,
      reason: wait.reason === 'asked' ? contest.awaited(slot) : reason,
      until,
    })
  }
  for (const [slot, holder] of holders)
    if (statuses[slot]?.state === 'waiting')
      set(slot, { member: holder.member, state: 'placed', ...whyPending(holder) })
  for (const [slot, { member, body }] of holders) {
    if (body.handoff === undefined || slot >= job.count) continue
    const reason: Reason = { code: 'handoff', message: describeHandoff(body.handoff) }
    set(slot, { member, state: 'placed', reason })
  }
  for (const { slot } of plan.place) {
    const version = versionFor(slot, facts)
    const reason =
      version.contest.explain(slot) ??
      version.slotSearch.volumeProblem(slot) ??
      facts.isolated?.reason
    set(slot, { member: undefined, state: 'waiting', reason })
  }
  return statuses
}

function slotStatus(
  { slot, reason }: Wait,
  holder: MemberId | undefined,
  asked: WhyFacts['asked'],
): SlotStatus {
  if (reason === 'asked') return { member: asked(slot) ?? holder, state: 'placing' }
  if (reason === 'backing-off') return { member: holder, state: 'backing-off' }
  if (reason === 'queued' || reason === 'slot-0') return { member: holder, state: 'queued' }
  if (reason === 'over') return { member: holder, state: 'failed' }
  return { member: holder, state: holder === undefined ? 'waiting' : 'placed' }
}

function reasonOf(wait: Wait, ofSlot: readonly Placed[], job: Job): Reason | undefined {
  const { reason } = wait
  const described = describeWait(wait)
  switch (reason) {
    case 'queued':
      return {
        ...described,
        message: `parallelism limit of ${job.spec.batch?.parallelism} reached`,
      }
    case 'over':
      return failureOf(ofSlot) ?? { ...described, message: 'not started' }
    case 'backing-off':
      return failureOf(ofSlot)
    case 'draining': {
      const message =
        'the instance stays on the draining node until it finishes or the drain deadline passes'
      return job.spec.restart.attempts > 0 ? { ...described, message } : described
    }
    case 'suspect':
    case 'away':
    case 'stopping':
      return { ...described, message: reason }
    default:
      return described
  }
}

/** How the latest allocation has failed. */
function failureOf(allocations: readonly Placed[]): Reason | undefined {
  const latest = allocations.at(-1)?.body
  return latest?.state === 'failed' ? readReason('stop', latest) : undefined
}

function isPlaced({ state }: SlotStatus): boolean {
  return state !== 'placing' && state !== 'waiting' && state !== 'backing-off'
}

/** Returns the best candidates first, and then the others in the order of the walk. */
function explainSlot(
  slot: number,
  status: SlotStatus,
  breadth: number,
  facts: WhyFacts,
): WhyCandidate[] {
  const { ring, job, config } = facts
  const { slotSearch } = versionFor(slot, facts)
  const own = status.member
  const held = facts.allocations.findLast(
    (placed) => placed.member === own && placed.body.slot === slot && isLiveOne(placed),
  )
  const isKept = facts.plan.replace.some(
    (each) => each.slot === slot && each.stopsOld === 'when-replaced',
  )
  if (own !== undefined) slotSearch.occupancy.remove(own)
  const explained = new Map<MemberId, WhyCandidate>()
  for (const member of ring.walk(keyOfSlot(job.id, slot))) {
    if (explained.size >= breadth) break
    const candidate = explainCandidate(member, { slot, held: isKept ? undefined : held }, facts)
    const declined = facts.declined(slot, member)
    explained.set(
      member,
      declined === undefined ? candidate : refusing(member, declinedFor(declined)),
    )
  }
  if (own !== undefined) slotSearch.occupancy.add(own)
  const score = (member: MemberId): number | undefined => explained.get(member)?.score
  const chosen = findCandidates(explained.keys(), score, config)
  const first = new Set(chosen.map((each) => each.member))
  const rest = [...explained.values()].filter((each) => !first.has(each.member))
  return [...chosen.map((each) => explained.get(each.member)!), ...rest]
}

/** Judges the member as if `held`, an allocation that is not needed any more, were gone. */
function explainCandidate(
  member: MemberId,
  { slot, held }: { slot: number; held?: Placed | undefined },
  facts: WhyFacts,
): WhyCandidate {
  const { slotSearch } = versionFor(slot, facts)
  const seen = slotSearch.candidate(member)
  const isOwn = held?.member === member
  const candidate = isOwn ? { ...seen, free: add(seen.free, held.body.resources) } : seen
  const refusal = slotSearch.refusal(candidate, slot)
  const cause =
    refusal === undefined
      ? slotSearch.portProblem(member, slot, ({ body }) => body.id === held?.body.id)
      : describeRefusal(refusal, candidate, slotSearch.requirements.need)
  if (cause !== undefined) return refusing(member, cause)
  const score = slotSearch.score(candidate, slot)
  const trouble = seen.node?.troubles?.[0]
  return { member, score, refusal: undefined, ...(trouble !== undefined && { trouble }) }
}

function refusing(member: MemberId, cause: Reason): WhyCandidate {
  return { member, score: undefined, refusal: cause.message, cause }
}

function isLiveOne({ body }: Placed): boolean {
  return isLive(body.state)
}
