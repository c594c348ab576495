/** What becomes of a task that has ended: it is done, it is started again, or its allocation gives up. */
import type { AllocationBody, TaskStatus } from '../../records/allocation.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { roleOf } from '../../records/job/role.ts'
import { repeatPolicy, triesOf } from '../job/batch.ts'
import { neverRestart, type RestartPolicy, restartPolicy } from '../job/restart.ts'

export interface EndRule {
  /** Whether it has done its work when it ends with 0. Any other task has to go on for ever. */
  readonly runsToEnd: boolean
  readonly restart: RestartPolicy
  /** What applies in place of `restart` if the task could not even be started. */
  readonly restartUnstarted: RestartPolicy
}

export function endRuleOf(
  task: TaskStatus,
  spec: JobSpec | undefined,
  body: Pick<AllocationBody, 'tries' | 'tasks' | 'handoff'>,
): EndRule {
  const role = roleOf(task)
  const isBatch = spec?.type === 'batch'
  const runsToEnd = role === 'main' ? isBatch || mayFinish(task, spec, body) : role !== 'sidecar'
  const always = (restart: RestartPolicy) => ({ runsToEnd, restart, restartUnstarted: restart })
  if (spec === undefined || role === 'last') return always(neverRestart)
  // Nobody would replace an instance that is being removed.
  if (body.handoff?.action === 'remove') return always({ ...restartPolicy(spec), attempts: null })
  if (!isBatch) return always(restartPolicy(spec))
  // The work goes on without it, and the repeats of a batch are for its work.
  if (role === 'sidecar') return always({ ...restartPolicy(spec), attempts: null })
  // Another node may have what the task lacks here, and a batch has only so many repeats.
  const restart = repeatPolicy(spec, triesOf(body))
  return { runsToEnd, restart, restartUnstarted: neverRestart }
}

/** The last main task of a service has to go on, or the instance would end and be placed again without a pause. */
function mayFinish(
  { name }: TaskStatus,
  spec: JobSpec | undefined,
  { tasks }: Pick<AllocationBody, 'tasks'>,
): boolean {
  if (!spec?.tasks.some((each) => each.name === name && each.mayFinish)) return false
  return tasks.some(
    (each) => each.name !== name && roleOf(each) === 'main' && each.state !== 'exited',
  )
}
