/**
 * Finds each `subPath` that could be swapped for a link while its container needs it. The engine follows that link to
 * any file of the machine, at a start and at each copy. A task can swap it if it may write into a directory above.
 */
import type { TaskSpec } from '../../../records/job/task.ts'
import { isInside } from './paths.ts'

export function swappableSubPaths(tasks: readonly TaskSpec[]): string[] {
  return tasks.flatMap((user) =>
    (user.docker?.volumes ?? []).flatMap(({ name, subPath = '' }) => {
      const isSwapper = (task: TaskSpec) =>
        runTogether(task, user) && writablePaths(task, name).some((at) => isAbove(at, subPath))
      return tasks.some(isSwapper) ? subPath : []
    }),
  )
}

function isAbove(directory: string, path: string): boolean {
  return isInside(directory, path) && !isInside(path, directory)
}

/** A task that lists no volumes has all of them as a whole. */
function writablePaths({ docker }: TaskSpec, volume: string): string[] {
  if (docker?.volumes === undefined) return ['']
  const own = docker.volumes.filter(({ name, readOnly }) => name === volume && !readOnly)
  return own.map(({ subPath = '' }) => subPath)
}

function runTogether(a: TaskSpec, b: TaskSpec): boolean {
  if (a === b) return true
  if (a.role === 'last' || b.role === 'last') return false
  const isEarly = ({ role }: TaskSpec) => role === 'init' || role === 'prepare'
  return !(isEarly(a) || isEarly(b)) || a.startsFirst === true || b.startsFirst === true
}
