/**
 * The copy of an artifact that a container mounts. The store may remove its own while the task runs. The files keep
 * their modes and get the present time, so that caches which go by size and time notice a new version.
 */
import { cp, lchown, lstat, readdir, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { isInside } from '../../../protocol/placement/fit/policy/paths.ts'
import type { ArtifactSpec } from '../../../protocol/records/job/artifact.ts'
import { RuntimeFailure } from '../../tasks/runtime/runtime.ts'

export function copyIn(directory: string): string {
  return join(directory, 'mounted')
}

/** `kept` is the file in the store, or the directory that was unpacked from it. */
export async function copyToMount(
  kept: string,
  { subPath = '', owner }: NonNullable<ArtifactSpec['mount']>,
  directory: string,
): Promise<void> {
  // The engine would follow a link, which leads elsewhere from the place of the copy.
  const from = await realpath(join(kept, subPath)).catch(() => undefined)
  if (from === undefined || !isInside(await realpath(kept), from))
    throw new RuntimeFailure('volume-failed', `its artifact has no subPath ${subPath}`, true)
  const copy = copyIn(directory)
  try {
    await cp(from, copy, { recursive: true, verbatimSymlinks: true })
    if (owner !== undefined) await giveTo(owner, copy)
  } catch (error) {
    const message = `an artifact could not be copied for its mount: ${(error as Error).message}`
    throw new RuntimeFailure('volume-failed', message, true, error)
  }
}

async function giveTo(owner: string, path: string): Promise<void> {
  const [uid, gid] = owner.split(':').map(Number) as [number, number]
  // Only root may give files away. The copy of another agent belongs to its own user.
  if (process.getuid!() !== 0) return
  await lchown(path, uid, gid)
  if (!(await lstat(path)).isDirectory()) return
  for (const name of await readdir(path)) await giveTo(owner, join(path, name))
}
