/**
 * Thinks a change of a job through without making it: what becomes of each slot, and where new instances would go. It
 * asks the steward's own `reconcile` for the whole roll-out at once, and then finds a node for one slot after the other
 * by the steward's own rules. The answer holds as long as nothing else changes in the cluster.
 */
import type { PlannedSlot } from '../../contract/plan.ts'
import { isLive } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'
import { isHeld } from '../job/held-instances.ts'
import type { Job } from '../job/job.ts'
import { reasonOf } from '../job/stop-reasons.ts'
import { canariesOf } from '../job/update-policy.ts'
import type { Placed } from '../state/placed.ts'
import type { SlotToReplace, Wait } from '../steward/job-plan.ts'
import { describeWait } from '../steward/wait-reasons.ts'
import type { WhyFacts } from '../steward/why.ts'
import { type Place, Room } from './room.ts'

/** The job as if all slots could change at the same time, and as if its canaries were promoted. */
export function atOnce(job: Job): Job {
  const update = { ...job.spec.update, parallel: Math.max(1, job.count), canary: 0 }
  return { ...job, spec: { ...job.spec, update } }
}

/** `facts` are those of the job `atOnce`. `job` is the job as it would be. */
export function dryRun(job: Job, facts: WhyFacts): PlannedSlot[] {
  const { plan, allocations } = facts
  const room = new Room(facts)
  const wanted = new Set([...plan.keep, ...plan.replace.map(({ old }) => old)])
  const handled = new Set([...wanted].map(({ body }) => body.slot))
  const superfluous = allocations.filter(
    (placed) =>
      isLive(placed.body.state) &&
      (placed.body.slot >= job.count || (handled.has(placed.body.slot) && !wanted.has(placed))),
  )
  const started = startAll(plan.place, room)
  const replaced = replaceAll(job, plan.replace, superfluous, room)
  const known = [
    ...started,
    ...replaced,
    ...plan.keep.map(({ member, body }) => slotOf(body.slot, { action: 'keep', from: member })),
    ...[...plan.complete, ...plan.failed.map(({ body }) => body.slot)].map((slot) =>
      slotOf(slot, { action: 'ended' }),
    ),
    ...plan.wait.map((wait) => waiting(wait, allocations)),
    ...superfluous.map(({ member, body }) => slotOf(body.slot, { action: 'stop', from: member })),
  ]
  const slots = new Set(known.map(({ slot }) => slot))
  const stuck = allocations.filter(({ body }) => isLive(body.state) && !slots.has(body.slot))
  const because: Reason = plan.explain ?? {
    code: 'rollout-waiting',
    message: '`update.minHealthy` allows no more instances to stop',
  }
  return [
    ...known,
    ...stuck.map(({ member, body }) =>
      isHeld(job, body)
        ? slotOf(body.slot, { action: 'keep', from: member })
        : slotOf(body.slot, { action: 'replace', from: member, ...waitsFor(because) }),
    ),
  ].sort((a, b) => a.slot - b.slot)
}

type Fate = Partial<PlannedSlot> & Pick<PlannedSlot, 'action'>

function slotOf(slot: number, fate: Fate): PlannedSlot {
  return { from: undefined, to: undefined, because: undefined, waitsFor: undefined, ...fate, slot }
}

/** The instance starts at the place, which is one. */
function startAt(slot: number, fate: Fate, place: Place, room: Room): PlannedSlot {
  const { member: to, preempts } = place
  room.take(slot, place)
  return slotOf(slot, { ...fate, to, ...(preempts && { preempts }) })
}

/** Once the cluster is full, the remaining slots wait without a search, which would use up the search budget. */
function startAll(all: readonly { readonly slot: number }[], room: Room): PlannedSlot[] {
  let full: Place | undefined
  return all.map(({ slot }) => {
    const quota = room.beyondLimit(slot)
    if (quota !== undefined) return slotOf(slot, { action: 'start', ...waitsFor(quota) })
    const place = full ?? room.orPreempt(room.find(slot), slot)
    const { missing } = place
    if (missing === undefined) return startAt(slot, { action: 'start' }, place, room)
    if (place.isFull) full = place
    return slotOf(slot, { action: 'start', ...waitsFor(noNodeFits(missing)), fitsNowhere: true })
  })
}

/**
 * An old instance keeps its room until the new one has proved itself. `update.parallel` slots change at a time, and the
 * next one is placed while the old instance before it is still stopping.
 */
function replaceAll(
  { spec, count }: Job,
  all: readonly SlotToReplace[],
  superfluous: readonly Placed[],
  room: Room,
): PlannedSlot[] {
  const canaries = canariesOf(spec, count)
  const leaving: Placed[] = []
  return all.map((wanted, i) => {
    const atATime = i < canaries ? canaries : spec.update.parallel
    while (leaving.length > atATime) room.free(leaving.shift()!)
    // What is over the count stops by itself, while the first slots change.
    if (i === (wanted.stopsOld === 'first' ? 0 : spec.update.parallel))
      for (const placed of superfluous) room.free(placed)
    return replace(wanted, leaving, room)
  })
}

function replace(
  { slot, old, cause, stopsOld }: SlotToReplace,
  leaving: Placed[],
  room: Room,
): PlannedSlot {
  const because = cause === 'update' ? undefined : reasonOf(cause).message
  const fate = { action: 'replace', from: old.member, because } as const
  const quota = room.beyondLimit(slot)
  if (quota !== undefined) return slotOf(slot, { ...fate, ...waitsFor(quota) })
  const free = stopsOld === 'first' ? undefined : findBeside(old, leaving, room)
  const mayPreempt = free !== undefined && !(stopsOld === 'for-room' && room.fitsInPlaceOf(old))
  const beside = mayPreempt ? room.orPreempt(free, slot) : free
  if (beside !== undefined && beside.missing === undefined) {
    leaving.push(old)
    return startAt(slot, fate, beside, room)
  }
  if (stopsOld === 'when-replaced')
    return slotOf(slot, { ...fate, ...waitsFor(noRoomBeside(beside?.missing)) })
  room.free(old)
  const place = room.find(slot)
  if (place.missing === undefined) return startAt(slot, fate, place, room)
  return slotOf(slot, { ...fate, ...waitsFor(noNodeFits(place.missing)) })
}

/** If there is no room for one more, the slot waits until the instances before it have stopped. */
function findBeside(old: Placed, leaving: Placed[], room: Room): Place {
  const place = room.find(old.body.slot, old)
  if (place.missing === undefined || leaving.length === 0) return place
  for (const placed of leaving.splice(0)) room.free(placed)
  return room.find(old.body.slot, old)
}

function noRoomBeside(missing: string | undefined): Reason {
  const message = `no node has capacity for one more instance beside the old one (${missing})`
  return { code: 'no-node-fits', message }
}

function noNodeFits(missing: string): Reason {
  return { code: 'no-node-fits', message: `no node fits (${missing})` }
}

function waitsFor(cause: Reason): Pick<PlannedSlot, 'waitsFor' | 'cause'> {
  return { waitsFor: cause.message, cause }
}

function waiting(wait: Wait, allocations: readonly Placed[]): PlannedSlot {
  const { slot } = wait
  const held = allocations.findLast(({ body }) => body.slot === slot && isLive(body.state))
  const action = held === undefined ? 'start' : 'keep'
  return slotOf(slot, { action, from: held?.member, ...waitsFor(describeWait(wait)) })
}
