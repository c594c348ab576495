/** Removes a directory that a task has written. */
import { rm } from 'node:fs/promises'
import { run } from './run.ts'

/** Node.js goes by whole paths, so it cannot remove a very deep tree. */
export async function removeTree(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true, maxRetries: 3 }).catch(
    async (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENAMETOOLONG') throw error
      await run(['rm', '-rf', '--', path])
    },
  )
}
