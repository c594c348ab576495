/**
 * Lets the program of another user reach directories within the data directory, which is closed to others. Whatever
 * else lies on the way is closed before the way is opened, and what comes later is made closed.
 */
import type { Stats } from 'node:fs'
import { chmod, readdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Owner } from './readdress.ts'

/** Others may pass through, and see nothing. */
const passage = 0o711

/** Returns the directory above the data directory that the user may not enter, if there is one. */
export async function openWay(
  root: string,
  targets: readonly string[],
  user: Owner,
): Promise<string | undefined> {
  for (let at = dirname(root); at !== dirname(at); at = dirname(at))
    if (!mayEnter(user, await stat(at))) return at
  for (const target of targets)
    for (let at = dirname(target); at.startsWith(root); at = dirname(at)) await open(at)
  return undefined
}

async function open(directory: string): Promise<void> {
  if (((await stat(directory)).mode & 0o777) === passage) return
  for (const name of await readdir(directory)) await close(join(directory, name))
  await chmod(directory, passage)
}

/** What was opened to somebody before stays open. */
async function close(path: string): Promise<void> {
  const found = await stat(path).catch(() => undefined)
  if (found !== undefined && (found.mode & 0o066) !== 0) await chmod(path, found.mode & 0o700)
}

function mayEnter({ uid, gid }: Owner, { uid: owner, gid: group, mode }: Stats): boolean {
  const bit = uid === owner ? 0o100 : gid === group ? 0o010 : 0o001
  return (mode & bit) !== 0
}
