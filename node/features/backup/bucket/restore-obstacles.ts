/** Why `backups restore --force` refuses a job. The command and the advice to run it share these checks. */
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { idProblem } from '../../../../protocol/records/job/job-id.ts'
import { previousOwner, restoredVolumesMax } from '../../../../protocol/records/restore.ts'
import type { Volume } from '../../../api/volumes.ts'
import { nameOfVolume, type SavedVolume } from './index-file.ts'

type Saved = Pick<SavedVolume, 'job' | 'slot' | 'name' | 'node' | 'isOfNode'>

export interface RestoreFacts {
  readonly job: string
  readonly spec: JobSpec | undefined
  readonly saved: readonly Saved[]
  /** The volumes that the job has now. */
  readonly held: readonly Pick<Volume, 'id' | 'state' | 'isNodeHere'>[]
  readonly jobs: readonly { readonly id: string; readonly spec: JobSpec }[]
  /** The names of the nodes that are up. */
  readonly nodes: ReadonlySet<string>
}

export const restoreInPlace = 'use `starling backups extract` and `starling volume restore`'

export function restoreObstacles({ job, spec, saved, held, jobs, nodes }: RestoreFacts): string[] {
  const obstacles: string[] = []
  if (idProblem(previousOwner(job, new Date(0).toISOString())))
    obstacles.push(`its name is too long: ${restoreInPlace}`)
  if (Math.max(saved.length, held.length) > restoredVolumesMax)
    obstacles.push(`it has over ${restoredVolumesMax} volumes: ${restoreInPlace}`)
  if (spec?.type === 'batch' && held.some(({ state }) => state === 'in-use'))
    obstacles.push(`the batch job ${job} is running: wait for it, or stop it`)
  for (const { id, state, isNodeHere } of held)
    if (isNodeHere && state === 'moving')
      obstacles.push(`volume ${id} is being moved: wait for that`)
  for (const other of jobs)
    if (other.id !== job && other.spec.volumes?.some(({ sharedAs }) => sharedAs === job))
      obstacles.push(`${other.id} shares its volumes: stop that job first`)
  for (const volume of saved)
    if (isPerNode(volume, spec, saved) && !nodes.has(volume.node))
      obstacles.push(`${nameOfVolume(volume)} needs a node named ${volume.node}`)
  return obstacles
}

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
