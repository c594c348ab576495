/** A path within a volume, which a container mounts in place of the whole. */
import { chmod, constants, lstat, mkdir, open } from 'node:fs/promises'
import { join } from 'node:path'
import { plainPathOf } from '../../../protocol/records/job/file.ts'
import { succeeds } from '../../base/attempt.ts'
import { RuntimeFailure } from '../../tasks/runtime/runtime.ts'

/** Leaves alone what has that name already. A task that runs may put a link there at any time. */
export async function makeOpenDirectory(volume: string, name: string): Promise<void> {
  const path = join(volume, name)
  try {
    await mkdir(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return
    throw error
  }
  const directory = await open(path, constants.O_DIRECTORY | constants.O_NOFOLLOW)
  await directory.chmod(0o777).finally(() => directory.close())
}

/**
 * Resolves with the path on this node, and makes the directories that are missing. A task may have put a link there
 * that leads to any file of the machine, so links are refused.
 */
export async function prepareSubPath(volume: string, subPath: string): Promise<string> {
  let path = volume
  for (const part of plainPathOf(subPath).split('/')) {
    path = join(path, part)
    const isNew = await succeeds(mkdir(path))
    if ((await lstat(path)).isSymbolicLink()) {
      const message = `the subPath ${subPath} goes through a symlink: use the target of the link`
      throw new RuntimeFailure('volume-failed', message, true)
    }
    if (isNew) await chmod(path, 0o777)
  }
  return path
}
