/** Finds the deleted files that processes still write, such as temporary files and removed logs. */
import type { Stats } from 'node:fs'
import { constants, lstat, readdir, readFile, readlink, stat } from 'node:fs/promises'
import { basename, dirname } from 'node:path'

const descriptorsMax = 8192

/** Returns those that were below `root`. Never rejects: what cannot be read does not count. */
export async function deletedFiles(root: string, pids: readonly number[]): Promise<Stats[]> {
  // The last two names have the id of the allocation, the volume or the layer.
  const mark = `/${basename(dirname(root))}/${basename(root)}`
  const files = new Map<number, Stats>()
  let left = descriptorsMax
  for (const pid of pids)
    for (const fd of await readdir(`/proc/${pid}/fd`).catch(() => [])) {
      if (left-- === 0) return [...files.values()]
      const file = await deletedFile(pid, fd, mark).catch(() => undefined)
      if (file?.isFile() && file.nlink === 0) files.set(file.ino, file)
    }
  return [...files.values()]
}

async function deletedFile(pid: number, fd: string, mark: string): Promise<Stats | undefined> {
  const link = `/proc/${pid}/fd/${fd}`
  const path = await readlink(link)
  if (!path.endsWith(' (deleted)')) return undefined
  // The mode of the link is the one in which the file was opened.
  if (((await lstat(link)).mode & constants.S_IWUSR) === 0) return undefined
  const isBelow = path.includes(mark) || (await mountOf(pid, fd))?.includes(mark)
  return isBelow ? await stat(link) : undefined
}

/** A task with its own mounts sees other paths. The line of a mount names its directory on the host. */
async function mountOf(pid: number, fd: string): Promise<string | undefined> {
  const [, id] = /^mnt_id:\s(\d+)/m.exec(await readFile(`/proc/${pid}/fdinfo/${fd}`, 'utf8')) ?? []
  const mounts = await readFile(`/proc/${pid}/mountinfo`, 'utf8')
  return mounts.split('\n').find((line) => line.startsWith(`${id} `))
}
