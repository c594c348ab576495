/** Starts and stops a task, with the commands that run beside it after its start and before its stop signal. */

import type { Millis } from '../../../protocol/base/id.ts'
import type { RunHandoff, StartTask } from '../../../protocol/contract/effect.ts'
import type { Event } from '../../../protocol/contract/event.ts'
import { durationMs } from '../../../protocol/records/job/duration.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { timerMaxMs } from '../../base/timer.ts'
import { killTagged } from './exec-tag.ts'
import type { CheckMonitor } from './health.ts'
import {
  type Runtime,
  RuntimeFailure,
  type TaskExit,
  type TaskRef,
  type TaskStart,
  type TaskStarted,
} from './runtime.ts'
import { hiddenNamesOf } from './secret-variables.ts'

type Runtimes = Pick<Runtime, 'start' | 'exec' | 'stop'>
export type StopUnderWay = (ref: TaskRef) => Promise<unknown> | undefined

/** Such a command often waits until a database is up. */
const afterStartMs = 5 * 60_000
const handoffMs = 5 * 60_000
/** A task gets this long after its stop signal even if the command has used up all of its time. */
const lastGraceMs = 2000

/** If `afterStart` fails, the task is stopped, and this rejects with a RuntimeFailure. */
export async function startTask(
  runtimes: Runtimes,
  task: TaskStart,
  stopUnderWay: StopUnderWay,
): Promise<TaskStarted> {
  const started = await runtimes.start(task)
  if (task.spec.afterStart !== undefined)
    await runAfterStart(runtimes, task, task.spec, stopUnderWay, async (line) => line)
  return started
}

/** Ends what is left of an earlier agent's `afterStart` command, and runs it again. It fails like `startTask`. */
export async function repeatAfterStart(
  runtimes: Runtimes,
  checks: Pick<CheckMonitor, 'shown'>,
  { id, allocation, task, adopted }: StartTask,
  stopUnderWay: StopUnderWay,
): Promise<Event> {
  const ref = { allocation, task: task.name }
  const secretVariables = hiddenNamesOf(task)
  await killTagged(afterStartTag(ref))
  await runAfterStart(runtimes, ref, task, stopUnderWay, (output) =>
    checks.shown({ ref, secretVariables }, { passing: false, output }),
  )
  return { type: 'task-started', id, ...ref, ...adopted! }
}

async function runAfterStart(
  runtimes: Runtimes,
  ref: TaskRef,
  { afterStart, stopGrace }: Pick<TaskSpec, 'afterStart' | 'stopGrace'>,
  stopUnderWay: StopUnderWay,
  withoutSecrets: (line: string) => Promise<string>,
): Promise<void> {
  const { exitCode, output } = await runtimes
    .exec(ref, afterStart!, afterStartMs, { tag: afterStartTag(ref) })
    .catch((error: Error) => ({ exitCode: null, output: error.message }))
  if (exitCode === 0) return
  const line = await withoutSecrets(output.trim().split('\n').at(-1)!)
  // The command may have failed because the task is stopping. That stop keeps its delay, its hook and its grace.
  await (stopUnderWay(ref) ?? runtimes.stop(ref, durationMs(stopGrace)))
  throw new RuntimeFailure('start-failed', `afterStart command failed: ${line || exitCode}`, true)
}

function afterStartTag({ allocation, task }: TaskRef): string {
  return `after-start/${allocation}/${task}`
}

export async function runHandoff(
  runtimes: Runtimes,
  checks: Pick<CheckMonitor, 'shown'>,
  { id, allocation, task, args }: RunHandoff,
): Promise<Event> {
  const ref = { allocation, task: task.name }
  const command = [...task.handoff!, ...args]
  // A removal that has outlived its agent could otherwise finish after its cancellation.
  const options = { exclusive: task.handoff! }
  const { exitCode, output } = await runtimes.exec(ref, command, handoffMs, options)
  const secretVariables = hiddenNamesOf(task)
  const result = { passing: exitCode === 0, output: output.trim().split('\n').at(-1)! }
  const shown = await checks.shown({ ref, secretVariables }, result)
  return { type: 'handoff-ended', id, exitCode, output: shown }
}

/** The time of the command is taken from the grace. The task is stopped however the command ends. */
export async function stopTask(
  runtimes: Runtimes,
  ref: TaskRef,
  graceMs: Millis,
  command: readonly string[] | undefined,
): Promise<TaskExit> {
  if (command === undefined) return await runtimes.stop(ref, graceMs)
  const begun = performance.now()
  await runtimes.exec(ref, command, Math.min(graceMs, timerMaxMs)).catch(() => undefined)
  const leftMs = Math.round(graceMs - (performance.now() - begun))
  return await runtimes.stop(ref, Math.max(leftMs, Math.min(graceMs, lastGraceMs)))
}
