/** Stages the volumes of a backup beside a running job, and asks the cluster to swap them. */
import { previousOwner, type RestoreBody, stagingOwner } from '../../../protocol/records/restore.ts'
import type { Volume } from '../../api/volumes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, ignoreStatus } from '../../client/failure.ts'
import { describeRestore } from '../../features/backup/words.ts'
import { pathOf } from '../names.ts'
import type { Look } from '../wait.ts'
import { type Replacement, restoreOf, type Target, volumesOf } from './replace-plan.ts'

export interface RestoreIo {
  readonly client: Client
  /** Resolves with the ID of the new volume, once its checksum has matched and all of it is on the disk. */
  importVolume(target: Target, owner: string): Promise<string>
  /** Polls until it is done. Rejects after a time limit. */
  wait(look: () => Promise<Look>): Promise<unknown>
}

/** Once this resolves, the cluster finishes the restore by itself. */
export async function beginRestore(io: RestoreIo, plan: Replacement): Promise<RestoreBody> {
  const { job, backup } = plan
  const volumes: string[] = []
  const giveUp = async (error: Error): Promise<never> => {
    // Other staged volumes may belong to another restore. The next one deletes what is left.
    for (const id of volumes) await io.client.delete(pathOf('volumes', id)).catch(() => undefined)
    const outcome = plan.replacesRestore
      ? 'the job may stay stopped: see `starling backups`'
      : 'nothing was changed'
    throw new CommandFailure(`cannot restore ${job}; ${outcome}`, [error.message])
  }
  await stage(io, plan, volumes).catch(giveUp)
  const restore = {
    backup,
    volumes,
    previous: previousOwner(job, new Date(Date.now()).toISOString()),
  }
  const request = {
    ...restore,
    kept: plan.kept.map(({ id }) => id),
    lost: plan.lost.map(({ id }) => id),
  }
  await io.client.post(pathOf('restores', job), request).catch((error: CommandFailure) => {
    if (error.status !== undefined && error.status < 500) return giveUp(error)
    throw new CommandFailure(`the restore of ${job} may have begun: ${error.message}`, [
      'run `starling backups` to check, and `starling volumes` for the result',
    ])
  })
  return restore
}

/** It is done when the job has the restored volumes and may start. */
export async function lookAtRestore(
  client: Client,
  job: string,
  { volumes }: RestoreBody,
): Promise<Look> {
  const countOf = async (owner: string): Promise<number> =>
    (await volumesOf(client, owner)).filter(({ id }) => volumes.includes(id)).length
  const running = await restoreOf(client, job)
  const staged = await countOf(stagingOwner(job))
  if (staged + (await countOf(job)) < volumes.length)
    throw new CommandFailure(
      `the restore of ${job} was cancelled, replaced or lost a volume`,
      running ? ['`starling backups` shows whether another restore continues'] : [],
    )
  if (running && running.step !== 'staging')
    return { text: describeRestore(running), isDone: false }
  return {
    text: `${volumes.length - staged}/${volumes.length} volumes restored`,
    isDone: staged === 0,
  }
}

/** With `keep: node`, an instance that cannot return to its node starts elsewhere with an empty volume. */
export async function requireRestoredData(
  client: Client,
  job: string,
  { volumes }: RestoreBody,
): Promise<void> {
  const held = (await volumesOf(client, job)).filter(({ isOfNode }) => isOfNode)
  const empty = held.filter(({ id, state }) => state === 'in-use' && !volumes.includes(id))
  const unused = held
    .filter(({ id, state }) => state === 'free' && volumes.includes(id))
    .filter(({ name }) => empty.some((each) => each.name === name))
  if (unused.length === 0) return
  throw new CommandFailure(`${job} runs without its restored data`, [
    ...unused.map(
      ({ id, node }) => `no instance has started on ${node}, which has the volume ${id}`,
    ),
    'make sure that the job can run there, and repeat the restore',
  ])
}

/** Resolves once the restore has ended without a swap. With `force` it ends at once, whatever was swapped. */
export async function cancelRestore(
  { client, wait }: Omit<RestoreIo, 'importVolume'>,
  job: string,
  force: boolean,
): Promise<unknown> {
  const staged = new Set((await volumesOf(client, stagingOwner(job))).map(({ id }) => id))
  const written = await client.delete(pathOf('restores', job), { force })
  if (force) return written
  await wait(async () => {
    const running = await restoreOf(client, job)
    if ((await volumesOf(client, job)).some(({ id }) => staged.has(id)))
      throw new CommandFailure(`too late to cancel: ${job} gets the restored data`, [
        '`starling backups` shows the progress, and `starling volumes` the previous data',
      ])
    return { text: 'cancelling', isDone: running === undefined || running.step === 'staging' }
  })
  return written
}

/** Adds each new volume to `ids`. Of two restores, the one that has the first volume goes on. */
async function stage(
  io: RestoreIo,
  { job, targets, isForced }: Replacement,
  ids: string[],
): Promise<void> {
  const owner = stagingOwner(job)
  const list = (): Promise<Volume[]> => io.client.list<Volume>('/v1/volumes', { job: owner })
  const requireOwn = (staged: readonly Volume[]): void => {
    if (!ids.every((id) => staged.some((each) => each.id === id && each.state !== 'deleted')))
      throw new CommandFailure('it was cancelled, or another restore has replaced it')
  }
  // A replaced restore finishes its upload, and then deletes that volume.
  const lookAtRivals = async (): Promise<Look> => {
    const staged = await list()
    requireOwn(staged)
    const isDone = staged.every(({ id, isNodeHere }) => !isNodeHere || ids.includes(id))
    return { text: 'waiting for another restore to end', isDone }
  }
  const lookAtNewest = async (): Promise<Look> => {
    const staged = await list()
    const isDone = staged.some(({ id }) => id === ids.at(-1))
    if (isDone) requireOwn(staged)
    return { text: `${ids.length}/${targets.length} volumes verified`, isDone }
  }
  const upload = (target: Target, retries: number): Promise<string> =>
    io.importVolume(target, owner).catch(async (error: CommandFailure) => {
      if (error.status !== 409 || ids.length === 0 || retries === 0) throw error
      await io.wait(lookAtRivals)
      return upload(target, retries - 1)
    })
  await discardStaged(io, job, isForced)
  for (const target of targets) {
    ids.push(await upload(target, conflictRetries))
    await io.wait(lookAtNewest)
  }
}

const conflictRetries = 3

async function discardStaged(
  { client, wait }: RestoreIo,
  job: string,
  force: boolean,
): Promise<void> {
  const list = (): Promise<Volume[]> =>
    client.list<Volume>('/v1/volumes', { job: stagingOwner(job) })
  const stale = new Set((await list()).map(({ id }) => id))
  if (stale.size === 0) return
  await client.delete(pathOf('restores', job), { stagedOnly: true, force }).catch(ignoreStatus(404))
  await wait(async () => ({
    text: 'deleting staged volumes',
    isDone: !(await list()).some(({ id, isNodeHere }) => isNodeHere && stale.has(id)),
  }))
}
