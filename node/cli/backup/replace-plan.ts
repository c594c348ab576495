/** Decides which volumes a restore replaces and where the new ones go. It changes nothing. */
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { stagingOwner } from '../../../protocol/records/restore.ts'
import type { Job } from '../../api/jobs.ts'
import type { Node } from '../../api/nodes.ts'
import type { Plan } from '../../api/plan.ts'
import type { Volume } from '../../api/volumes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import {
  type Index,
  nameOfVolume,
  type SavedVolume,
} from '../../features/backup/bucket/index-file.ts'
import {
  isPerNode,
  restoreInPlace,
  restoreObstacles,
} from '../../features/backup/bucket/restore-obstacles.ts'
import type { Restore } from '../../features/backup/state/restore-routes.ts'
import { describeRestore } from '../../features/backup/words.ts'
import { findStopped } from '../packages/installed.ts'
import { isCurrent } from '../volume-names.ts'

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
  readonly node: Node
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
  if (replacesRestore && !isForced)
    refuse(job, [describeRestore(running), 'wait for that restore, or replace it with --force'])
  const jobs = await client.list<Job>('/v1/jobs')
  const spec = (jobs.find(({ id }) => id === job) ?? (await findStopped(client, job)))?.spec
  const held = await volumesOf(client, job)
  if (spec === undefined && held.length === 0)
    refuse(job, ['the job does not exist: `starling restore` restores it with its volumes'])
  const nodes = (await client.list<Node>('/v1/nodes')).filter(
    ({ state }) => state === 'alive' || state === 'suspect',
  )
  const kept = held.filter(({ isNodeHere }) => isNodeHere)
  const lost = held.filter(({ isNodeHere }) => !isNodeHere)
  refuse(job, [
    ...restoreObstacles({
      job,
      spec,
      saved,
      held,
      jobs,
      nodes: new Set(nodes.map(({ name }) => name)),
    }),
    ...saved.flatMap((each) =>
      each.blob ? [] : `the backup lacks ${nameOfVolume(each)}: choose another with --backup`,
    ),
  ])
  const stale = await volumesOf(client, stagingOwner(job))
  const placed = [...kept.filter(isCurrent), ...stale.filter(({ isNodeHere }) => isNodeHere)]
  const targets = await chooseNodes(client, { saved, placed, nodes }, spec)
  refuse(job, diskShortages(targets, stale))
  // This comes last, so that --force is only advised where it is enough.
  if (!isForced) refuse(job, lost.map(describeLoss))
  return { job, backup: index.id, isForced, replacesRestore, kept, lost, targets }
}

function refuse(job: string, obstacles: readonly string[]): void {
  if (obstacles.length > 0)
    throw new CommandFailure(`cannot restore ${job}; nothing was changed`, obstacles)
}

function describeLoss({ id, node }: Volume): string {
  return `volume ${id} is on ${node}, which is down: --force deletes it, and restores onto another node`
}

/** An instance stays on its node, if it has one. */
async function chooseNodes(
  client: Client,
  { saved, placed, nodes }: { saved: SavedVolume[]; placed: Volume[]; nodes: Node[] },
  spec: JobSpec | undefined,
): Promise<Target[]> {
  const homes = new Map<number, string | undefined>()
  for (const { slot, nodeId, isOfNode } of placed)
    if (!isOfNode && !homes.has(slot)) homes.set(slot, nodeId)
  const targets: Target[] = []
  let spare: string[] | undefined
  for (const volume of saved) {
    const isTied = isPerNode(volume, spec, saved)
    if (!isTied && !homes.has(volume.slot) && spec !== undefined) {
      const count = new Set([...homes.keys(), ...saved.map(({ slot }) => slot)]).size
      spare ??= await spareNodes(client, { ...spec, count }, [...homes.values()])
      homes.set(volume.slot, spare.shift())
    }
    const node = nodes.find(({ id, name }) =>
      isTied || !homes.has(volume.slot) ? name === volume.node : id === homes.get(volume.slot),
    )
    if (node === undefined)
      refuse(volume.job, [`${nameOfVolume(volume)} needs a node on which its instance fits`])
    else targets.push({ volume, node })
  }
  return targets
}

/** Plans a copy of the job, because the job itself is tied to the nodes of its volumes. */
async function spareNodes(
  client: Client,
  { needs, after, firstStart, autoscale, services, ...spec }: JobSpec,
  taken: readonly (string | undefined)[],
): Promise<string[]> {
  const { slots } = await client.post<Plan>('/v1/plan', {
    ...spec,
    id: `${spec.id}.restoring`,
    volumes: spec.volumes?.map(({ sharedAs, ...volume }) => volume),
    services: services?.map(({ routes, ...service }, i) => ({
      ...service,
      name: `restoring-${i}`,
    })),
  })
  const spare = slots.flatMap(({ toId }) => toId ?? [])
  for (const id of taken) if (id && spare.includes(id)) spare.splice(spare.indexOf(id), 1)
  return spare
}

/** The previous volumes keep their reservations. On an overcommitted node the job would not start again. */
function diskShortages(targets: readonly Target[], stale: readonly Volume[]): string[] {
  const sizeOf = (all: readonly { size: number }[]): number =>
    all.reduce((sum, { size }) => sum + size, 0)
  return [...Map.groupBy(targets, ({ node }) => node)].flatMap(([node, own]) => {
    const needed = sizeOf(own.map(({ volume }) => volume))
    const released = sizeOf(stale.filter(({ nodeId }) => nodeId === node.id))
    const free = Math.max(0, node.capacity.disk - node.committed.disk + released)
    if (needed <= free) return []
    const shortage = `${node.name} has ${free} MiB of unreserved disk, and needs ${needed}`
    return `${shortage}: delete unused volumes, or ${restoreInPlace}`
  })
}
