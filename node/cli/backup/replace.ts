/** `backups restore`: unpacks a backup beside the volumes of a running job, and then swaps them. */
import type { Volume } from '../../api/volumes.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import { compactDuration } from '../../client/units.ts'
import { nameOfVolume } from '../../features/backup/bucket/index-file.ts'
import { previousOwner, stagingOwner } from '../../features/backup/state/set-aside.ts'
import { print, printJson } from '../command.ts'
import { requireConsent } from '../confirm.ts'
import { pathOf } from '../names.ts'
import { defaultTimeoutMs, type WaitOptions, waitFor } from '../wait.ts'
import { waitForJob } from '../wait-job.ts'
import type { OpenBackup } from './open-bucket.ts'
import { saveDefinition } from './replace-definition.ts'
import { planReplacement, type Replacement, volumesOf } from './replace-plan.ts'
import { requireSameVolumes, swapVolumes } from './replace-swap.ts'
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
  if (!options.yes) await requireConsent(describe(plan, backup), `Restore ${job}?`)
  tell(`restoring ${job} from backup ${id}; to repeat this, add --backup ${id}`)
  const staged = await stage(client, plan, backup).catch(async (error: Error) => {
    // The next restore deletes what is left.
    await discardStaged(client, job).catch(() => undefined)
    throw new CommandFailure(`cannot restore ${job}; nothing was changed`, [error.message])
  })
  const definition = await saveDefinition(client, job)
  const previous = previousOwner(job, new Date())
  for (const note of definition?.notes ?? []) tell(note)
  if (definition?.isRunning) tell(`stopping ${job}; its definition is saved in ${definition.file}`)
  await swapVolumes(client, {
    ...plan,
    staged,
    previous,
    definition: definition?.item,
    wasRunning: definition?.isRunning ?? false,
    timeoutMs: options.timeout ?? defaultTimeoutMs,
  })
  await definition?.removeFile()
  if (plan.kept.length > 0) tell(`previous data kept as ${previous}. To delete it:`)
  for (const volume of plan.kept) tell(`  starling volume delete ${volume.id}`)
  if (definition === undefined) tell(`${job} was not started: submit it to use the data`)
  else await waitForJob(client, job, options)
  if (options.json) printJson({ id, job, previous: plan.kept.map((volume) => volume.id) })
  else print(`${job} restored from backup ${id}\n`)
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

/** A volume exists only once its checksum has matched and all of it is on the disk. */
async function stage(client: Client, plan: Replacement, backup: OpenBackup): Promise<Volume[]> {
  const owner = stagingOwner(plan.job)
  await discardStaged(client, plan.job)
  const ids: string[] = []
  for (const { volume, node } of plan.targets) {
    tell(`downloading and verifying ${nameOfVolume(volume)} on ${node.name}`)
    ids.push(await importVolume(client, backup, { ...volume, job: owner }, node))
  }
  const look = async () => {
    const staged = (await volumesOf(client, owner)).filter(({ id }) => ids.includes(id))
    const text = `${staged.length}/${ids.length} volumes verified`
    return { text, isDone: staged.length === ids.length, staged }
  }
  const { staged } = await waitFor(look, spreadMs, late, unchanged)
  await requireSameVolumes(client, plan)
  return staged
}

async function discardStaged(client: Client, job: string): Promise<void> {
  const stale = await volumesOf(client, stagingOwner(job))
  for (const { id } of stale) await client.delete(pathOf('volumes', id), { force: true })
  const look = async () => {
    const all = await client.list<Volume>('/v1/volumes', { job: stagingOwner(job) })
    return { text: 'deleting staged volumes', isDone: !all.some((each) => each.isNodeHere) }
  }
  if (stale.length > 0) await waitFor(look, spreadMs, late, unchanged)
}

const spreadMs = 60_000
const unchanged = 'interrupted; nothing was changed'

function late(passed: string): CommandFailure {
  return new CommandFailure(`a node did not report its volumes within ${passed}`)
}

function tell(line: string): void {
  process.stderr.write(`${printable(line)}\n`)
}
