/** Measures a directory. Unlike `du`, it tells what is new, and has a lower bound at any time. */
import type { Stats } from 'node:fs'
import { constants, lstat, open, opendir } from 'node:fs/promises'
import { deletedFiles } from './deleted-files.ts'
import type { Resource } from './gauge.ts'

export interface Tally {
  used: number
  /** The part of it in files that were created after `since`. */
  created: number
}

interface Walk {
  readonly device: number
  readonly resource: Resource
  /** Unix time in milliseconds. */
  readonly since: number
  readonly signal: AbortSignal
  /** The deleted files that these processes still write count too. */
  readonly pids?: readonly number[]
}

/** The journal shares the thread pool. */
const batchSize = 32
/** A path may have 4,096 bytes. A deeper directory is reached through its descriptor. */
const pathMax = 3500
const descriptorsMax = 4
const linkedMax = 100_000
/** File names need not be UTF-8. */
const encoding = 'latin1'

/** Stays on the device, and follows no link. Never rejects: what cannot be read does not count. */
export async function walk(root: string, options: Walk, tally: Tally): Promise<void> {
  const { device, resource, since, signal, pids = [] } = options
  const linked = new Set<number>()
  const add = (file: Stats): void => {
    const amount = resource === 'space' ? file.blocks * 512 : 1
    tally.used += amount
    if (file.birthtimeMs >= since) tally.created += amount
  }
  const count = async (path: string): Promise<string[]> => {
    const file = await lstat(Buffer.from(path, encoding)).catch(() => undefined)
    if (file?.dev !== device || linked.has(file.ino)) return []
    const isLinked = file.nlink > 1 && !file.isDirectory()
    if (isLinked && linked.size >= linkedMax) return []
    if (isLinked) linked.add(file.ino)
    add(file)
    return file.isDirectory() ? [path] : []
  }
  const visit = async (paths: readonly string[]): Promise<void> => {
    for (const directory of (await Promise.all(paths.map(count))).flat())
      await list(directory).catch(() => undefined)
  }
  const list = async (directory: string): Promise<void> => {
    if (directory.length > pathMax) return await listByDescriptor(directory)
    const batch: string[] = []
    for await (const { name } of await opendir(Buffer.from(directory, encoding), { encoding })) {
      if (signal.aborted) return
      if (batch.push(`${directory}/${name}`) === batchSize) await visit(batch.splice(0))
    }
    await visit(batch)
  }
  let descriptors = 0
  const listByDescriptor = async (directory: string): Promise<void> => {
    if (descriptors >= descriptorsMax) return
    const handle = await open(
      Buffer.from(directory, encoding),
      constants.O_DIRECTORY | constants.O_NOFOLLOW,
    )
    descriptors++
    await list(`/proc/self/fd/${handle.fd}`).finally(() => {
      descriptors--
      return handle.close()
    })
  }
  // These come first, so that a file that is deleted meanwhile does not count twice.
  if ((await lstat(root).catch(() => undefined))?.dev === device)
    for (const file of await deletedFiles(root, pids)) add(file)
  await visit([Buffer.from(root).toString(encoding)])
}
