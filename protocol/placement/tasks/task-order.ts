/**
 * The order in which the tasks of an allocation start and stop.
 *
 * ```
 * prepare, init: one after the other ──▶ main, sidecar: together ──▶ main ends ──▶ sidecars end ──▶ last: one by one
 * ```
 * A sidecar with `startsFirst` takes its turn among the first, and goes on beside the rest.
 *
 * A main task that is restarted does not start this anew. It begins anew if nothing of the allocation runs any more
 * when an agent takes over, because what `init` has done may be gone with a restart of the machine. A batch that has
 * no repeat left goes on where it was.
 */
import { isAhead, isBeside, roleOf } from '../../records/job/role.ts'
import { isDone, isRunning } from './task-due.ts'
import { repeated, type TaskRun } from './task-state.ts'

/** Whether it is the task's turn to start, while the allocation is not stopping. */
export function mayStart(run: TaskRun, all: readonly TaskRun[]): boolean {
  const turn = all.findIndex((each, i) => holdsUp(each, i, all))
  if (turn < 0) return isBeside(run.status)
  return run === all[turn] || (run.spec?.startsFirst === true && all.indexOf(run) < turn)
}

/** A sidecar that starts first is waited for only once. If it fails later, the others go on. */
function holdsUp(run: TaskRun, index: number, all: readonly TaskRun[]): boolean {
  if (isAhead(run.status)) return !isDone(run)
  if (!run.spec?.startsFirst) return false
  const isUp = run.spec.checks.every(
    (check, i) => check.for !== 'startup' || run.checks[i]?.hasPassed,
  )
  if (isRunning(run) && isUp) return false
  const behind = all.filter((each, i) => i > index || isMain(each))
  return behind.every(({ status }) => status.startedAt === null)
}

/** Lets the `init` tasks run again. What the others have prepared is on a disk, and so it is still there. */
export function begunAnew(all: readonly TaskRun[]): readonly TaskRun[] {
  const isOver = (run: TaskRun) => isDone(run) && run.status.role === 'init'
  if (!all.some(isOver)) return all
  return all.map((run) => (isOver(run) ? repeated(run) : { ...run, retryAt: null }))
}

/** Whether the task may be asked to stop: sidecars serve the main tasks until those have ended. */
export function mayStop(run: TaskRun, all: readonly TaskRun[]): boolean {
  const { role } = run.status
  if (role === 'last') return false
  return role !== 'sidecar' || all.every((each) => each.status.role === 'sidecar' || isQuiet(each))
}

/** Returns the last task whose turn it is, once all else has ended. */
export function nextLast(all: readonly TaskRun[]): TaskRun | undefined {
  const isOver = (run: TaskRun) => run.status.role === 'last' || isQuiet(run)
  if (!all.every(isOver)) return undefined
  return all.find(({ status }) => status.role === 'last' && status.state !== 'exited')
}

/** True if the task surely does not run, and nothing is awaited that could change that. */
export function isQuiet(run: TaskRun): boolean {
  return !run.mayRun && run.stopping === null
}

export function isMain({ status }: TaskRun): boolean {
  return roleOf(status) === 'main'
}
