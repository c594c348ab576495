/** Keeps the runs of a command from overlapping, also with a run that an earlier agent has left. */
import { readlinkSync, symlinkSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { attempt } from '../../../base/attempt.ts'
import type { Execution } from '../execute.ts'
import { type ProcessIdentity, readProcess } from '../process-identity.ts'
import { type ExecResult, RuntimeFailure } from '../runtime.ts'
import type { ProcessTask } from './task.ts'

/** A script may end before its last child has called setsid. */
const lingerMs = 1000

/**
 * A run is a session, because programs such as `timeout` start their own process group. While it lasts, a note names
 * its leader. The note is a symbolic link, which is written atomically and needs no block on a full disk.
 */
export async function runExclusively(
  task: ProcessTask,
  run: (options: Pick<Execution, 'onSpawn' | 'lingerMs'>) => Promise<ExecResult>,
): Promise<ExecResult> {
  const note = task.paths.exclusive
  const { bootId } = task.record
  const end = async (leader: ProcessIdentity | undefined): Promise<void> => {
    if (leader !== undefined && (await task.killSession(leader)).length > 0)
      throw new RuntimeFailure('exec-failed', 'a run of the command cannot be killed', true)
    await rm(note, { force: true })
  }
  const [boot, pid, startTicks] = attempt(() => readlinkSync(note))?.split(':') ?? []
  await end(boot === bootId ? { pid: Number(pid), startTicks: Number(startTicks) } : undefined)
  let leader: ProcessIdentity | undefined
  const onSpawn = (spawned: number): void => {
    leader = readProcess(spawned)
    attempt(() => leader && symlinkSync(`${bootId}:${leader.pid}:${leader.startTicks}`, note))
  }
  try {
    return await run({ onSpawn, lingerMs })
  } finally {
    await end(leader)
  }
}
