/** Lets the tasks of a strict slot start only with a lease, keeps their guard informed, and ends them without one. */
import type { Millis } from '../../base/id.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { Reason } from '../../records/reasons.ts'
import { isStrict } from '../job/strict.ts'
import type { Lease, Leases } from '../strict/leases.ts'
import type { AllocationRunner } from './allocation-runner.ts'

const reviewMs = 1000

/** To be called before the allocation goes on. Returns undefined if its slot is not strict. */
export function reviewLease(
  leases: Leases,
  runner: AllocationRunner,
  now: Millis,
): Lease | undefined {
  const { body, spec } = runner
  if (!body.isStrict && !isStrict(spec ?? {}) && !leases.isRequired(body)) return undefined
  const time = leases.timeAt(now)
  runner.needLease(leases.votersOf(body, time), leases.conversionOf(body, time))
  const lease = leases.review(runner.body, runner.mayRun || runner.isStopping, time)
  if (lease.type === 'held') runner.hold(now)
  else if (lease.type === 'waiting') runner.hold(now + 1, noLease(lease.because))
  else runner.stop({ state: 'complete', reason: noLease(lease.because) }, now)
  if (leases.forbidsStarts(runner.body)) endBeforeNextStart(runner, now)
  return lease
}

/** Its replacement waits until no instance without a lease can run. */
function endBeforeNextStart(runner: AllocationRunner, now: Millis): void {
  const reason = noLease('the job has become a singleton again, which needs a new lease')
  const isDue = runner.body.tasks.some(
    ({ role, state }) => role !== 'last' && (state === 'pending' || state === 'backing-off'),
  )
  if (isDue) runner.stop({ state: 'complete', reason }, now)
  else runner.hold(now + reviewMs, reason)
}

/** To be called once the record of the allocation is written. Returns when to look at the lease again. */
export function renewLease(
  leases: Leases,
  runner: AllocationRunner,
  lease: Lease,
  now: Millis,
  out: EffectSink,
): Millis | undefined {
  const { body, hasEnded, mayRun } = runner
  if (hasEnded) return undefined
  const at = now + leases.ask(body, lease, leases.timeAt(now), out)
  if (lease.type === 'waiting') runner.hold(at, noLease(lease.because))
  if (lease.type === 'held' && mayRun)
    out.push({ type: 'extend-lease', allocation: body.id, until: lease.guardedUntil })
  return at
}

function noLease(message: string | null): Reason | null {
  return message === null ? null : { code: 'lease-unavailable', message }
}
