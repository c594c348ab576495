/** Commands about a batch. */
import { type JobId, millisOf } from '../base/id.ts'
import { check } from '../base/schema.ts'
import { isSameContent, type Value } from '../base/value.ts'
import type { Problem } from '../contract/request.ts'
import { isComplete } from '../placement/job/batch.ts'
import { dispatchIssues, runIdOf, runOf } from '../placement/job/dispatch.ts'
import { runSpec } from '../placement/job/scheduled-run.ts'
import { hasOnlyRuns } from '../records/job/job.ts'
import { givenSchema } from '../records/job/parameters.ts'
import { kinds } from '../records/kinds.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'
import { keysOf, mismatch, noSuchJob, unchanged, writeSpec } from './job.ts'

export const batchRules: Rules<'cancel-job' | 'dispatch-job'> = {
  'cancel-job': {
    decide: cancel,
    keysOf: ({ job }) => [kinds.cancellation.key(job), ...keysOf(job)],
  },
  'dispatch-job': {
    decide: dispatch,
    keysOf: ({ job, token }) => keysOf(runIdOf(job, token)),
  },
}

function dispatch(command: CommandOf<'dispatch-job'>, facts: Facts): Outcome {
  const { job: of, token } = command
  const job = facts.job(of)
  if (job === undefined) return { problem: noSuchJob(of) }
  if (!hasOnlyRuns(job.spec))
    return {
      problem: refusal('invalid', `${of} cannot be dispatched: it has no parameters or schedule`),
    }
  const given = check(givenSchema, command.given)
  const issues = given.ok ? dispatchIssues(job.spec, given.value) : given.issues
  if (!given.ok || issues.length > 0)
    return {
      problem: { ...refusal('invalid', `${of} cannot be dispatched with these inputs`), issues },
    }
  const id = runIdOf(of, token)
  const spec =
    job.spec.schedule === undefined
      ? runOf(job.spec, id, given.value)
      : runSpec(job.spec, id, millisOf(facts.stamp()), given.value)
  const held = facts.record(kinds.spec.key(id))
  if (held === undefined) {
    const problem = job.spec.schedule?.concurrency === 'forbid' ? whyNotNow(of, facts) : undefined
    return problem === undefined
      ? writeSpec(spec, undefined, facts, { images: job.images })
      : { problem }
  }
  const run = facts.job(id)
  if (run !== undefined && !isSameContent(run.spec.run as Value, spec.run as Value))
    return { problem: refusal('exists', `${id} was already dispatched with different inputs`) }
  // A run that has ended and was deleted since is not begun again either.
  const accepted = run === undefined ? { created: false, id, version: null } : unchanged(run)
  return { accepted, confirm: [kinds.spec.key(id)] }
}

/** This is only for `forbid`. With `replace`, the schedule's steward ends the earlier run (steward/schedules.ts). */
function whyNotNow(of: JobId, facts: Facts): Problem | undefined {
  const [run] = facts.runsUnderWay(of)
  return (
    run &&
    refusal(
      'exists',
      `${run.id} is still running, and ${of} allows one run at a time (schedule.concurrency is forbid): ` +
        'wait until it ends, or cancel it',
    )
  )
}

function cancel({ job: id, ifMatch }: CommandOf<'cancel-job'>, facts: Facts): Outcome {
  const job = facts.job(id)
  const problem = job ? mismatch(id, ifMatch, job, facts) : noSuchJob(id)
  if (job === undefined || problem !== undefined) return { problem: problem! }
  if (job.spec.type !== 'batch')
    return { problem: refusal('invalid', `${id} is a ${job.spec.type} job: delete it to stop it`) }
  if (hasOnlyRuns(job.spec))
    return {
      problem: refusal(
        'invalid',
        `${id} is a scheduled or parameterized job: specify the run to cancel`,
      ),
    }
  const key = kinds.cancellation.key(id)
  if (job.isCancelled) return { accepted: unchanged(job), confirm: [key] }
  if (isComplete(job, facts.allocationsOf(id)) || job.scheduled?.end !== undefined)
    return { problem: refusal('invalid', `${id} has already ended`) }
  return { writes: [{ key, body: { version: job.version } }], accepted: () => unchanged(job) }
}
