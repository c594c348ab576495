/** What the checkers see of a cluster. The simulator is such a one, and `scripts/soak` makes one of real agents. */

import type { AllocationId, JobId, MemberId } from '../../protocol/base/id.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import type { Machine } from '../machine/machine.ts'
import type { RunningTask, TaskRuntime } from '../machine/runtime.ts'

export type CheckedTask = Pick<RunningTask, 'job' | 'slot' | 'allocation' | 'isGuarded' | 'image'>

export interface CheckedJob {
  readonly id: JobId
  readonly count: number
  readonly spec: { readonly type: string }
  readonly activeSpec?: Pick<JobSpec, 'tasks'>
  readonly handoff?: { readonly text: string }
}

export interface CheckedView {
  digest(): string
  memberState(member: MemberId): string | undefined
  jobs(): readonly CheckedJob[]
  allocation?(id: AllocationId): { readonly isCurrent: boolean } | undefined
}

/** What runs on a machine, whatever its agent says. */
export interface CheckedHost extends Pick<Machine, 'name' | 'capacity'> {
  readonly runtime: Pick<TaskRuntime, 'used'> & { running(): readonly CheckedTask[] }
}

export interface CheckedMachine extends CheckedHost, Pick<Machine, 'id' | 'isUp'> {
  readonly core: { view(): CheckedView }
}

export interface CheckedCluster {
  readonly machines: readonly CheckedMachine[]
  up(): readonly CheckedMachine[]
}
