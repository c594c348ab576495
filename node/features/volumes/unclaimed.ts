/**
 * Removes the directories that no record names. Those of abandoned moves go if no task has used them for a day. Those
 * of deleted volumes remain if the agent ends before it has removed them.
 */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Result } from '../../base/controller/controller.ts'
import type { Deletion, DeletionGate } from '../deletions/gate.ts'
import { unclaimed, type VolumeDirectories } from './directories.ts'

/** A move that takes longer begins anew. */
const unclaimedMs = 24 * 3600_000

export async function removeUnclaimed(
  directories: VolumeDirectories,
  gate: DeletionGate,
  view: () => ClusterView,
): Promise<Result> {
  /** Returns why the directory is to go, if it is. Most are in use, and some, such as `lost+found`, are no volumes. */
  const reasonFor = async (name: string): Promise<string | undefined> => {
    const mark = await stat(join(directories.directoryOf(name), unclaimed)).catch(() => undefined)
    const current = view()
    const list = current.record(kinds.removedVolumes.key(current.self))?.body ?? null
    const isDeleted = kinds.removedVolumes.read(list)?.ids.includes(name)
    const isAbandoned = mark !== undefined && Date.now() - mark.mtimeMs > unclaimedMs
    if (!isDeleted && !isAbandoned) return undefined
    if (current.volumes().some(({ id }) => id === name)) return undefined
    return isDeleted ? 'its volume was deleted' : 'its move was abandoned a day ago'
  }
  const deletions: Deletion[] = []
  for (const name of await directories.list()) {
    const reason = await reasonFor(name).catch(() => undefined)
    if (reason === undefined) continue
    deletions.push({
      kind: 'volume copy',
      name,
      reason,
      isStillDue: async () => (await reasonFor(name)) !== undefined,
      carryOut: () => directories.remove(name),
    })
  }
  return await gate.delete(deletions)
}
