/** Removes the copies that abandoned moves have left: no record has named them for a day, and no task has used them. */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { ClusterView } from '../../../protocol/contract/view.ts'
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
  const deletions: Deletion[] = []
  for (const name of await directories.list()) {
    const isStillDue = async (): Promise<boolean> => {
      const mark = await stat(join(directories.directoryOf(name), unclaimed))
      return (
        Date.now() - mark.mtimeMs > unclaimedMs &&
        view()
          .volumes()
          .every(({ id }) => id !== name)
      )
    }
    // Most directories have no mark, and some, such as `lost+found`, are no volumes.
    if (!(await isStillDue().catch(() => false))) continue
    const reason = 'its move was abandoned a day ago'
    deletions.push({
      kind: 'volume copy',
      name,
      reason,
      isStillDue,
      carryOut: () => directories.remove(name),
    })
  }
  return await gate.delete(deletions)
}
