/**
 * Ends the tasks of an earlier agent that cannot be adopted, because somebody has deleted their directories. They would
 * run on beside their successors, unknown to all. Where there are control groups, those are swept instead.
 */
import { readlinkSync } from 'node:fs'
import { join, sep } from 'node:path'
import { attempt } from '../../../base/attempt.ts'
import { Cgroup } from '../cgroup.ts'
import { allPids, readProcess } from '../process-identity.ts'
import { type TaskRef, taskKey } from '../runtime.ts'
import { environmentOf } from '../secret-variables.ts'
import { killProcesses, markersIn } from '../task-processes.ts'

/** `known` have the tasks that run or start, by `taskKey`. */
export async function endOrphans(
  dataDir: string,
  ...known: readonly ReadonlyMap<string, unknown>[]
): Promise<void> {
  const own = join(dataDir, 'allocations') + sep
  for (const pid of allPids()) {
    const env = environmentOf(pid)
    if (!env.STARLING_DIRECTORY?.startsWith(own) || !isBesideUs(pid)) continue
    const ref: TaskRef = {
      allocation: env.STARLING_ALLOCATION ?? '',
      task: env.STARLING_TASK ?? '',
    }
    const wrapper = readProcess(pid)
    if (wrapper === undefined || known.some((tasks) => tasks.has(taskKey(ref)))) continue
    await killProcesses({ markers: markersIn(env), wrapper, cgroup: new Cgroup([]) })
  }
}

/** An agent in a container may have a data directory of the same name. */
function isBesideUs(pid: number): boolean {
  return (
    attempt(() => readlinkSync(`/proc/${pid}/ns/pid`) === readlinkSync('/proc/self/ns/pid')) ??
    false
  )
}
