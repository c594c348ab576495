/** Files that only the agent's user may read, and that a crash must not tear. */
import { open, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { makeDirectory } from './directory.ts'

/** Writes the file whole or not at all, so that a crash cannot leave half a key. */
export async function writeSecret(file: string, content: Uint8Array | string): Promise<void> {
  await makeDirectory(dirname(file))
  const fresh = `${file}.new`
  const handle = await open(fresh, 'w', 0o600)
  try {
    await handle.writeFile(content)
    await handle.sync()
  } finally {
    await handle.close()
  }
  await rename(fresh, file)
}
