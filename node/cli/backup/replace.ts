/** `backups restore`: unpacks a backup beside the volumes of a running job, and then swaps them. */
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import { compactDuration } from '../../client/units.ts'
import { nameOfVolume } from '../../features/backup/bucket/index-file.ts'
import { print, printJson } from '../command.ts'
import { requireConsent } from '../confirm.ts'
import { defaultTimeoutMs, type WaitOptions, waitFor } from '../wait.ts'
import { waitForJob } from '../wait-job.ts'
import type { OpenBackup } from './open-bucket.ts'
import { isReplaced, planReplacement, type Replacement } from './replace-plan.ts'
import {
  beginRestore,
  cancelRestore,
  lookAtRestore,
  type RestoreIo,
  requireRestoredData,
} from './replace-steps.ts'
import { findJob } from './restore-items.ts'
import { importVolume } from './restore-volumes.ts'

export interface ReplaceOptions extends WaitOptions {
  readonly yes?: boolean
  readonly force?: boolean
  readonly json?: boolean
}

export async function replaceVolumes(
  client: Client,
  job: string,
  backup: OpenBackup,
  options: ReplaceOptions,
): Promise<void> {
  const { id, problems = [] } = backup.index
  const plan = await planReplacement(client, job, backup.index, options.force === true)
  for (const problem of problems) tell(`warning: ${problem}`)
  for (const volume of plan.lost.filter((each) => !isReplaced(each, plan.targets)))
    tell(
      `warning: this deletes ${nameOfVolume(volume)} on ${volume.node}, and the backup does not have it`,
    )
  if (!options.yes) await requireConsent(describe(plan, backup), `Restore ${job}?`)
  tell(`restoring ${job} from backup ${id}; to repeat this, add --backup ${id}`)
  const restore = await beginRestore(ioOf(client, backup), plan)
  const advice = `\`starling backups\` shows it, and \`starling backups cancel ${job}\` ends it`
  await waitFor(
    () => lookAtRestore(client, job, restore),
    options.timeout ?? defaultTimeoutMs,
    (passed) => new CommandFailure(`the restore of ${job} continues after ${passed}`, [advice]),
    `stopped waiting; the restore continues: ${advice}`,
  )
  if (plan.kept.length > 0) tell(`previous data kept as ${restore.previous}. To delete it:`)
  for (const volume of plan.kept) tell(`  starling volume delete ${volume.id}`)
  const type = (await findJob(client, job))?.type
  if (type === undefined || type === 'batch')
    tell(`${job} is not running: start it to use the data`)
  else await waitForJob(client, job, { ...options, anyVersion: true })
  await requireRestoredData(client, job, restore)
  if (options.json) printJson({ id, job, previous: plan.kept.map((volume) => volume.id) })
  else print(`${job} restored from backup ${id}\n`)
}

export async function cancelReplacement(
  client: Client,
  job: string,
  { force = false, json }: ReplaceOptions,
): Promise<void> {
  const advice = '`starling backups` shows what it waits for'
  const pending = (passed: string): CommandFailure =>
    new CommandFailure(`the restore of ${job} has not ended after ${passed}`, [advice])
  const wait: RestoreIo['wait'] = (look) =>
    waitFor(look, spreadMs, pending, `stopped waiting: ${advice}`)
  const written = await cancelRestore({ client, wait }, job, force)
  if (json) printJson(written)
  else print(`restore of ${job} cancelled\n`)
}

function describe({ job, kept, lost, targets }: Replacement, { listed }: OpenBackup): string {
  const age = compactDuration(Date.now() - listed.at)
  const lines = [
    `${job} will be restarted with the data of backup ${listed.id}, which is ${age} old.`,
    ...targets.map(({ volume, node }) => `  restore    ${nameOfVolume(volume)} on ${node.name}`),
    ...kept.map((each) => `  set aside  ${nameOfVolume(each)} on ${each.node} (${each.id})`),
    ...lost.map((each) => `  DELETE     ${nameOfVolume(each)} on ${each.node} (${each.id})`),
  ]
  return `${lines.map((line) => printable(line)).join('\n')}\n`
}

function ioOf(client: Client, backup: OpenBackup): RestoreIo {
  return {
    client,
    importVolume({ volume, node }, owner) {
      tell(`downloading and verifying ${nameOfVolume(volume)} on ${node.name}`)
      return importVolume(client, backup, { ...volume, job: owner }, node)
    },
    wait: (look) => waitFor(look, spreadMs, late, unchanged),
  }
}

const spreadMs = 60_000
const unchanged = 'interrupted; nothing was changed'

function late(passed: string): CommandFailure {
  return new CommandFailure(
    `the staged volumes were not ready within ${passed}: a node is slow, or another restore runs`,
  )
}

function tell(line: string): void {
  process.stderr.write(`${printable(line)}\n`)
}
