/** One step of the core, as an allocation takes part in it: the time, the effects, and ids for them. */
import type { EffectId, Millis } from '../../base/id.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Lease } from '../strict/leases.ts'
import type { OwnVolumes } from '../volumes/own-volumes.ts'

export interface Step {
  readonly now: Millis
  readonly out: EffectSink
  /** Returns the id for a new effect. The answer to that effect goes to the allocation that asked for the id. */
  issue(): EffectId
}

/** A step of an allocation that may start tasks. */
export interface RunStep extends Step {
  /** Returns why the task cannot start anywhere now, if it names a secret that is not set. */
  missingDocument(task: TaskSpec): Reason | undefined
  readonly volumes: Pick<OwnVolumes, 'forTasks'>
  /** That of a strict slot. */
  readonly lease?: Lease | undefined
}
