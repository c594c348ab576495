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
  const giveUp = async (error: Error): Promise<never> => {
    // The next restore deletes what is left.
    await discardStaged(io, job, false).catch(() => undefined)
    const outcome = plan.replacesRestore
      ? 'the job may stay stopped: see `starling backups`'
      : 'nothing was changed'
    throw new CommandFailure(`cannot restore ${job}; ${outcome}`, [error.message])
  }
  const volumes = await stage(io, plan).catch(giveUp)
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
      running ? [describeRestore(running)] : [],
    )
  if (running && running.step !== 'staging')
    return { text: describeRestore(running), isDone: false }
  return {
    text: `${volumes.length - staged}/${volumes.length} volumes restored`,
    isDone: staged === 0,
  }
}

async function stage(io: RestoreIo, { job, targets, isForced }: Replacement): Promise<string[]> {
  const owner = stagingOwner(job)
  await discardStaged(io, job, isForced)
  const ids: string[] = []
  for (const target of targets) ids.push(await io.importVolume(target, owner))
  await io.wait(async () => {
    const { length } = (await volumesOf(io.client, owner)).filter(({ id }) => ids.includes(id))
    return { text: `${length}/${ids.length} volumes verified`, isDone: length === ids.length }
  })
  return ids
}

async function discardStaged(
  { client, wait }: RestoreIo,
  job: string,
  force: boolean,
): Promise<void> {
  const list = (): Promise<Volume[]> =>
    client.list<Volume>('/v1/volumes', { job: stagingOwner(job) })
  if ((await list()).length === 0) return
  await client.delete(pathOf('restores', job), { stagedOnly: true, force }).catch(ignoreStatus(404))
  await wait(async () => ({
    text: 'deleting staged volumes',
    isDone: !(await list()).some(({ isNodeHere }) => isNodeHere),
  }))
}
