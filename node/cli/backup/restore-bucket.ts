/** Restores a backup from a bucket. Each job is submitted only after its volumes are on their nodes. */
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { hasKeptVolumes } from '../../../protocol/records/job/volume.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { compactDuration } from '../../client/units.ts'
import { filesOf, isNamedBy, type Restorable, specsOf } from '../../features/backup/state/items.ts'
import { upload } from '../artifacts/push.ts'
import { print } from '../command.ts'
import { type BucketOptions, openBackup, sendBlob } from './open-bucket.ts'
import { type Choice, choose, describe, isLeftOut, restoreItems } from './restore-items.ts'
import { VolumeRestorer } from './restore-volumes.ts'

interface Options extends BucketOptions, Choice {
  readonly allowEmpty?: boolean
}

export async function restoreFromBucket(
  client: Client,
  url: string,
  options: Options,
): Promise<void> {
  const backup = await openBackup(url, options)
  const { listed, index } = backup
  const byJob = Map.groupBy(index.volumes, ({ job }) => job)
  const items = choose(index.items, options, `\`starling backups show ${url}\``, [...byJob.keys()])
  print(`restoring ${listed.id}, which is ${compactDuration(Date.now() - listed.at)} old\n`)
  for (const problem of index.problems ?? []) print(`warning: ${printable(problem)}\n`)
  const wanted = items.filter((item) => !isLeftOut(item, options))
  const digests = new Set(filesOf(wanted, false).map(({ sha256 }) => sha256))
  const refusals: string[] = []
  for (const { sha256, size, blob } of index.files.filter((each) => digests.has(each.sha256)))
    await sendBlob(backup, blob, (content) => upload(client, { sha256, size, content })).catch(
      (error) => refusals.push(describe(`file ${sha256}`, error)),
    )
  const restorer = new VolumeRestorer(client, backup, options.allowEmpty === true)
  const jobs = new Set(wanted.filter(hasVolumes).map(({ name }) => name))
  const { names } = options
  for (const [job, volumes] of byJob)
    if (!jobs.has(job) && (names.length === 0 || names.some((given) => isNamedBy(given, job))))
      await restorer
        .restore(job, volumes)
        .catch((error) => refusals.push(describe(`the volumes of ${job}`, error)))
  const selection = { all: index.items, chosen: inStartOrder(items) }
  await restoreItems(client, selection, options, refusals, async (item) => {
    if (item.kind !== 'job') return
    await restorer.awaitPlacement()
    const spec = item.spec as JobSpec
    if (jobs.has(item.name)) await restorer.restore(item.name, byJob.get(item.name) ?? [], spec)
  })
  print(
    'the backup schedule and alert receivers are not restored: check `starling backups` and `starling alerts`\n',
  )
}

function hasVolumes(item: Restorable): boolean {
  return specsOf(item).some((spec) => hasKeptVolumes(spec as JobSpec))
}

/** Jobs with volumes cannot move, so they get their nodes before other jobs, but after the jobs that they need. */
function inStartOrder(items: readonly Restorable[]): Restorable[] {
  const ordered: Restorable[] = items.filter(({ kind }) => kind !== 'job')
  const jobs = items.filter((item) => item.kind === 'job')
  const left = new Map(jobs.map((job) => [job.name, job]))
  const add = (name: string): void => {
    const job = left.get(name)
    if (job === undefined) return
    left.delete(name)
    for (const needed of (job.spec as JobSpec).needs ?? []) add(needed)
    ordered.push(job)
  }
  for (const { name } of [...jobs.filter(hasVolumes), ...jobs]) add(name)
  return ordered
}
