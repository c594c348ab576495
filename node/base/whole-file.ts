/** Writes a file for a person. What was there stays until all of the new content is on the disk. */
import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { access, constants, open, realpath, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** A file that is there keeps its rights. Only its owner can read a new one. */
export async function writeWholeFile(
  path: string,
  content: string | AsyncIterable<Uint8Array>,
): Promise<void> {
  const found = await stat(path).catch(() => undefined)
  // Pipes, devices and what the shell has opened cannot be replaced.
  if (found?.isFile() === false || /^\/dev\/(std|fd\/)/.test(path))
    return await writeFile(path, content)
  if (found) await access(path, constants.W_OK)
  const place = found ? await realpath(path) : path
  const draft = join(dirname(place), `.starling-${randomUUID()}`)
  const file = await open(draft, 'wx', 0o600)
  const interrupt = (signal: NodeJS.Signals) => {
    rmSync(draft, { force: true })
    process.kill(process.pid, signal)
  }
  for (const signal of signals) process.once(signal, interrupt)
  try {
    await writeFile(file, content)
    if (found)
      await file
        .chown(found.uid, found.gid)
        .then(() => file.chmod(found.mode))
        .catch(() => undefined)
    await file.sync()
    await rename(draft, place)
  } finally {
    for (const signal of signals) process.off(signal, interrupt)
    await file.close()
    await rm(draft, { force: true })
  }
}
