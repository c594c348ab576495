/**
 * Makes a directory and its missing parents. `mkdir` with `recursive` is not used, because it never returns where
 * the system says that a parent is missing whatever one creates, as below /proc.
 */
import { mkdir, stat } from 'node:fs/promises'
import { dirname } from 'node:path'

/** `mode` is that of each new directory. */
export async function makeDirectory(directory: string, mode = 0o777): Promise<void> {
  if (await isDirectory(directory)) return
  const parent = dirname(directory)
  if (parent !== directory) await makeDirectory(parent, mode)
  await mkdir(directory, { mode }).catch(async (error) => {
    // Another process may have made it meanwhile.
    if (await isDirectory(directory)) return
    throw error.code === 'EEXIST' ? new Error(`${directory} is a file`, { cause: error }) : error
  })
}

async function isDirectory(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined))?.isDirectory() ?? false
}
