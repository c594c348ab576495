/** Tells which saved volumes belong to a node, and not to an instance. */
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { SavedVolume } from './index-file.ts'

type Saved = Pick<SavedVolume, 'slot' | 'name' | 'node' | 'isOfNode'>

/** A backup has no spec of a stopped system job, but it has the same volume from several nodes. */
export function isPerNode(
  volume: Saved,
  spec: JobSpec | undefined,
  saved: readonly Saved[],
): boolean {
  if (volume.isOfNode) return true
  if (spec !== undefined) return spec.type === 'system'
  return saved.some(
    ({ slot, name, node }) => slot === volume.slot && name === volume.name && node !== volume.node,
  )
}
