/** Finds out which volumes a restore replaces and where the new ones go. It changes nothing. */
import type { Volume } from '../../api/volumes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import {
  type Index,
  nameOfVolume,
  type SavedVolume,
} from '../../features/backup/bucket/index-file.ts'
import type { RestorePlan } from '../../features/backup/restore/plan.ts'
import type { Restore } from '../../features/backup/restore/routes.ts'
import { describeRestore } from '../../features/backup/words.ts'
import { pathOf } from '../names.ts'

export interface Replacement {
  readonly job: string
  readonly backup: string
  readonly isForced: boolean
  /** It takes the place of a restore that has stopped the job. */
  readonly replacesRestore: boolean
  /** The job's volumes on nodes that are up. */
  readonly kept: readonly Volume[]
  /** The job's volumes on nodes that are down. */
  readonly lost: readonly Volume[]
  readonly targets: readonly Target[]
}

export interface Target {
  readonly volume: SavedVolume
  readonly node: RestorePlan['nodes'][number]
}

export async function volumesOf(client: Client, job: string): Promise<Volume[]> {
  const all = await client.list<Volume>('/v1/volumes', { job })
  return all.filter(({ state }) => state !== 'deleted')
}

export async function restoreOf(client: Client, job: string): Promise<Restore | undefined> {
  return (await client.list<Restore>('/v1/restores')).find((each) => each.job === job)
}

export async function planReplacement(
  client: Client,
  job: string,
  index: Pick<Index, 'id' | 'volumes'>,
  isForced: boolean,
): Promise<Replacement> {
  const saved = index.volumes.filter((each) => each.job === job)
  if (saved.length === 0)
    throw new CommandFailure(`backup ${index.id} has no volume of ${job}`, [
      `it has volumes of: ${[...new Set(index.volumes.map((each) => each.job))].join(', ') || 'no job'}`,
    ])
  const running = await restoreOf(client, job)
  const replacesRestore = running !== undefined && running.step !== 'staging'
  const held = await volumesOf(client, job)
  const { obstacles, nodes } = await client.post<RestorePlan>(`${pathOf('restores', job)}/plan`, {
    volumes: saved.map(({ slot, name, size, node, isOfNode, awaitsHandoff }) => ({
      slot,
      name,
      size,
      node,
      isOfNode,
      awaitsHandoff,
    })),
  })
  const kept = held.filter(({ isNodeHere }) => isNodeHere)
  const lost = held.filter(({ isNodeHere }) => !isNodeHere)
  refuse(job, [
    ...obstacles,
    ...saved.flatMap((each) =>
      each.blob ? [] : `the backup lacks ${nameOfVolume(each)}: choose another with --backup`,
    ),
  ])
  const targets = saved.map((volume, i) => ({ volume, node: nodes[i]! }))
  const losses = lost.map((volume) => describeLoss(volume, targets))
  // These come last, so that --force is only advised where it is enough.
  if (replacesRestore && !isForced)
    refuse(job, [
      describeRestore(running),
      'wait for that restore, or replace it with --force',
      ...losses,
    ])
  if (!isForced) refuse(job, losses)
  return { job, backup: index.id, isForced, replacesRestore, kept, lost, targets }
}

function refuse(job: string, obstacles: readonly string[]): void {
  if (obstacles.length > 0)
    throw new CommandFailure(`cannot restore ${job}; nothing was changed`, obstacles)
}

/** Whether the backup has a volume that takes the place of this one. */
export function isReplaced(
  { name, slot, isOfNode, nodeId }: Volume,
  targets: readonly Target[],
): boolean {
  return targets.some(
    ({ volume, node }) =>
      volume.name === name && (isOfNode ? node.id === nodeId : volume.slot === slot),
  )
}

function describeLoss(volume: Volume, targets: readonly Target[]): string {
  const outcome = isReplaced(volume, targets)
    ? 'restores onto another node'
    : 'the backup does not have it'
  return `volume ${volume.id} is on ${volume.node}, which is down: --force deletes it, and ${outcome}`
}
