/** What is checked before a volume is given up so that its slot continues from the newest copy. */
import { readdir, stat } from 'node:fs/promises'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import type { Backend } from '../../api/backend.ts'
import { nodeName } from '../../api/find.ts'
import { RequestProblem } from '../../http/problem.ts'
import { firstLostArchive } from '../artifacts/kept-copies.ts'
import { clusterOf } from '../artifacts/peers.ts'
import { ArtifactStore } from '../artifacts/store.ts'
import { contentIn } from './directories.ts'
import { isUnmounted } from './mount-point.ts'

/** Rejects with a RequestProblem if the volume is lost and its copy is not intact. */
export async function checkRecovery(
  backend: Backend,
  volume: VolumeView,
  signal: AbortSignal,
): Promise<{ readonly isMissing: boolean }> {
  const { id, member, isNodeHere, state, isRolledBack } = volume
  const isMissing = member === backend.self && (await isGone(contentIn(backend.directory, id)))
  // The protocol refuses the other cases at once, and says why.
  if ((isMissing || isRolledBack || !isNodeHere) && state !== 'deleted')
    await requireCopy(backend, volume, signal)
  signal.throwIfAborted()
  return { isMissing }
}

async function requireCopy(
  backend: Backend,
  { id, member, archives }: VolumeView,
  signal: AbortSignal,
): Promise<void> {
  const cluster = clusterOf({ network: backend, view: () => backend.view() })
  const store = new ArtifactStore(backend.directory)
  const lost = await firstLostArchive(archives, { cluster, store }, signal)
  if (lost === undefined) return
  const node = nodeName(backend.view(), member)
  throw new RequestProblem(
    'exists',
    `the snapshot of volume ${id} cannot be used: no node that is up has its archive ${lost.slice(0, 12)} intact. ` +
      `Nothing was discarded. Bring back ${node} or a node with the snapshot, ` +
      `or let the instance start empty with \`starling volume delete ${id} --force\``,
  )
}

/** A recovery erases a volume that is gone, so a mount point with files in it does not count. */
async function isGone(directory: string): Promise<boolean> {
  const names = (await isUnmounted(directory)) && (await readdir(directory).catch(() => undefined))
  if (names && names.length === 0) return true
  return await stat(directory).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT',
  )
}
