/**
 * Writes the files of a task that come from texts in its job, before the task starts, and the links to those that are
 * kept elsewhere. No name leads through a symbolic link that an earlier run may have left. A file that is up to date
 * stays, so that a restart needs no disk space for it.
 */
import { constants, lchown, open, readlink, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { makeDirectory } from '../../../base/archive/share.ts'
import type { User } from '../command.ts'
import type { FileLink, TextFile } from '../runtime.ts'

export async function writeTexts(
  files: readonly (TextFile | FileLink)[],
  directory: string,
  user: User | undefined,
): Promise<void> {
  for (const each of files) {
    const parts = each.path.split('/').filter((part) => part !== '' && part !== '.')
    let at = directory
    for (const part of parts.slice(0, -1)) {
      at = join(at, part)
      await makeDirectory(at, user)
    }
    const file = join(at, parts.at(-1)!)
    if (await isUpToDate(file, each, user).catch(() => false)) continue
    const draft = `${file}.new`
    await rm(draft, { force: true })
    if ('text' in each) await writeFile(draft, each.text, { flag: 'wx', mode: modeOf(each) })
    else await symlink(each.source, draft)
    if (user !== undefined) await lchown(draft, user.uid, user.gid)
    await rename(draft, file)
  }
}

function modeOf({ executable }: TextFile): number {
  return executable ? 0o755 : 0o644
}

async function isUpToDate(
  path: string,
  wanted: TextFile | FileLink,
  user: User | undefined,
): Promise<boolean> {
  if (!('text' in wanted)) return (await readlink(path)) === wanted.source
  // An earlier run may have left a link or a named pipe in its place.
  const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  try {
    const [found, bytes] = [await file.stat(), Buffer.from(wanted.text)]
    // The umask may have taken permissions from the group and from others.
    const hasMode = ((found.mode & 0o7777) | (0o055 & modeOf(wanted))) === modeOf(wanted)
    const isOwn =
      found.isFile() && found.nlink === 1 && found.uid === (user?.uid ?? process.getuid!())
    return isOwn && hasMode && found.size === bytes.length && bytes.equals(await file.readFile())
  } finally {
    await file.close()
  }
}
