/**
 * Writes the files of a task that come from texts in its job, before the task starts, and the links to those that are
 * kept elsewhere. No name leads through a symbolic link that an earlier run may have left.
 */
import { lchown, rename, rm, symlink, writeFile } from 'node:fs/promises'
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
    const draft = `${file}.new`
    await rm(draft, { force: true })
    if ('text' in each)
      await writeFile(draft, each.text, { flag: 'wx', mode: each.executable ? 0o755 : 0o644 })
    else await symlink(each.source, draft)
    if (user !== undefined) await lchown(draft, user.uid, user.gid)
    await rename(draft, file)
  }
}
