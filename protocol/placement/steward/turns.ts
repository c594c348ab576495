/** Chooses which slots may begin now, where not all of them may begin at once. */
import type { Job } from '../job/job.ts'
import type { Placed } from '../state/placed.ts'
import type { ReconcileInput, WaitReason } from './job-plan.ts'
import type { SlotView } from './verdict.ts'

export function takeTurns(slots: readonly SlotView[], input: ReconcileInput): readonly SlotView[] {
  return input.job.spec.type === 'batch' ? queueBatch(slots, input) : holdForSlot0(slots, input)
}

/**
 * Lets slot 0 of a new service begin alone, if its job asks for that, so that it can found what the others join. They
 * follow once it has been healthy. Later this holds up nobody: a job that has run before may need several instances at
 * once to have a majority.
 */
function holdForSlot0(
  slots: readonly SlotView[],
  { job, allocations, hasUsedVolumes }: ReconcileInput,
): readonly SlotView[] {
  const { spec, proven, born } = job
  if (spec.firstStart !== 'slot-0-first' || proven !== undefined || hasUsedVolumes) return slots
  const wasHealthy = ({ body }: Placed) =>
    body.createdStamp > born && (body.healthy || body.wasHealthy === true)
  if (allocations.some(wasHealthy)) return slots
  return slots.map((view) =>
    view.slot > 0 && view.verdict.type === 'place' ? held(view, 'slot-0') : view,
  )
}

/**
 * At most `batch.parallelism` slots run at the same time, and those with the lowest numbers come first. A slot that is
 * backing off after a failure leaves its turn to the next one. If the batch goes no further, no slot begins.
 */
function queueBatch(
  slots: readonly SlotView[],
  { job, end }: Pick<ReconcileInput, 'job' | 'end'>,
): readonly SlotView[] {
  if (end !== undefined) return slots.map((view) => (isToBegin(view) ? held(view, 'over') : view))
  let left = turnsLeft(job, slots)
  if (left >= job.count) return slots
  return slots.map((view) => {
    if (view.verdict.type !== 'place') return view
    left -= 1
    return left < 0 ? held(view, 'queued') : view
  })
}

function turnsLeft({ spec, count }: Job, slots: readonly SlotView[]): number {
  const parallelism = spec.batch?.parallelism ?? count
  return parallelism >= count ? count : parallelism - slots.filter(hasTurn).length
}

/** Whether something runs in the slot, or may. */
function hasTurn({ verdict }: SlotView): boolean {
  if (verdict.type === 'wait') return verdict.wait.reason !== 'backing-off'
  return verdict.type === 'keep' || verdict.type === 'outdated'
}

function isToBegin({ verdict }: SlotView): boolean {
  if (verdict.type === 'wait') return verdict.wait.reason === 'backing-off'
  return verdict.type === 'place' || verdict.type === 'outdated'
}

function held(view: SlotView, reason: WaitReason): SlotView {
  const verdict = { type: 'wait', wait: { slot: view.slot, reason, until: undefined } } as const
  return { ...view, verdict }
}
