/** Writes a file into the blocks that it already has. On a full disk, another writer would take any that were freed. */
import { constants, open } from 'node:fs/promises'

/** It is not atomic. `mode` applies if the file does not exist yet. */
export async function overwrite(path: string, data: string | Buffer, mode = 0o666): Promise<void> {
  const file = await open(path, constants.O_WRONLY | constants.O_CREAT, mode)
  try {
    await file.writeFile(data)
    await file.truncate(Buffer.byteLength(data))
  } finally {
    await file.close()
  }
}
