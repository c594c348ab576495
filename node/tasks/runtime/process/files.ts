/** Copies files from and to a task that is a process, with the rights of its user. */

import type { FilesReport, FilesTask } from '../../../base/archive/task.ts'
import { passOn } from '../../../base/pass-on.ts'
import {
  type CopyFrom,
  type CopyTo,
  type FilesProcess,
  readWhileRunning,
  startFiles,
  writeWhileRunning,
} from '../files.ts'
import { unshareMounts } from '../isolation/isolation.ts'
import { withMounts } from '../isolation/mounts.ts'
import type { TaskExit, TaskRef } from '../runtime.ts'
import type { TaskRecord } from '../task-directory.ts'

interface Beside {
  readonly record: Pick<TaskRecord, 'user' | 'directory' | 'mounts'>
  readonly exit: TaskExit | undefined
}

/** The mounts of an isolated task may cover the program that copies, so that makes them itself once it is loaded. */
function startBeside({ record: { directory, mounts } }: Beside, work: FilesTask): FilesProcess {
  if (mounts === undefined) return startFiles(work, directory)
  const within = { mounting: withMounts(mounts, ['true']), directory }
  return startFiles({ ...work, within }, '/', unshareMounts)
}

export async function* copyFrom(
  ref: TaskRef,
  task: Beside,
  { path, onReport }: CopyFrom,
): AsyncGenerator<Uint8Array> {
  const { user } = task.record
  const { child, stdin, stdout, report } = startBeside(task, { do: 'pack', path, user })
  stdin.end()
  try {
    yield* readWhileRunning(ref, task, stdout)
    onReport(await report)
  } finally {
    // If the client has gone, it may be waiting for a slow disk.
    child.kill('SIGKILL')
  }
}

export async function copyTo(
  ref: TaskRef,
  task: Beside,
  { path, as, archive }: CopyTo,
): Promise<FilesReport> {
  const { user } = task.record
  const { stdin, report } = startBeside(task, { do: 'unpack', path, as, user })
  const end = () => stdin.destroy()
  passOn(archive, stdin).catch(end)
  return await writeWhileRunning(ref, task, report, end)
}
