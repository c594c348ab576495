/** `uninstall` stops all jobs of a package, and deletes its data only if it is told to. */

import type { Command } from 'commander'
import { folderOf, isWithin } from '../../../protocol/records/job/job-id.ts'
import type { Job } from '../../api/jobs.ts'
import type { Secret } from '../../api/secrets.ts'
import type { Volume } from '../../api/volumes.ts'
import type { Client } from '../../client/client.ts'
import { ignoreRefusal } from '../../client/failure.ts'
import { pathOf } from '../../client/requests.ts'
import { dependentsOf } from '../../features/packages/dependents.ts'
import { installationOf, secretsIn } from '../../features/packages/labels.ts'
import { type CommonOptions, print, talking } from '../command.ts'
import { canAsk, requireConsent } from '../confirm.ts'
import { jobPath, secretPath } from '../names.ts'
import { addWaiting, type WaitOptions, waitUntilStopped } from '../wait.ts'
import { findStopped, installedAmong, notInstalled } from './installed.ts'

interface UninstallOptions extends CommonOptions, WaitOptions {
  readonly volumes?: boolean
  readonly yes?: boolean
}

export function addUninstall(program: Command): void {
  const what = 'Stop the jobs of an installed package, and keep its volumes'
  addWaiting(talking(program, 'uninstall <name>', what), 'wait until all instances have stopped')
    .option('--volumes', 'also delete its volumes and their data')
    .option('-y, --yes', 'do not ask, even if other jobs depend on it or volumes are deleted')
    .act(uninstall)
}

async function uninstall(client: Client, name: string, options: UninstallOptions): Promise<void> {
  const all = await client.list<Job>('/v1/jobs')
  const installed = installedAmong(all).filter((each) => each.name === name)
  const ids = installed.map(({ job }) => job.id)
  if (ids.length === 0 && !options.volumes) throw notInstalled(name)
  const first = installed[0]?.job ?? (await findStopped(client, name))
  const earlier = await leftBefore(client, name, all)
  await warnOfDependents(name, dependentsOf(ids, all), options)
  if (options.volumes && !options.yes) await agreeToDelete(await volumesOf(client, ids), earlier)
  for (const id of ids) {
    await client.delete(jobPath(id))
    print(`${id} stopped\n`)
  }
  for (const { id, spec } of all) if (ids.includes(spec.run?.job ?? '')) await deleteRun(client, id)
  if (options.wait || options.volumes) await waitUntilStopped(client, name, ids, options.timeout)
  // A team can write any name into the labels of its job.
  const isOwn = (secret: string) =>
    folderOf(first!.id) === '' || isWithin(folderOf(first!.id), secret)
  const secrets = await unusedAmong(client, secretsIn(first?.spec.labels ?? {}).filter(isOwn))
  const volumes = [...(await volumesOf(client, ids)), ...earlier]
  if (!options.volumes && volumes.length > 0) return tellOf(name, volumes, secrets)
  await deleteAll(client, volumes)
  for (const secret of secrets) {
    await client.delete(secretPath(secret))
    print(`secret ${secret} deleted\n`)
  }
}

/** A person is asked. A script continues after the warning. */
async function warnOfDependents(
  name: string,
  dependents: readonly string[],
  { yes }: UninstallOptions,
): Promise<void> {
  if (dependents.length === 0) return
  const warning = `warning: these jobs depend on ${name}: ${dependents.join(', ')}\n`
  if (canAsk() && !yes) await requireConsent(warning, `Uninstall ${name}?`)
  else process.stderr.write(warning)
}

/** A run that somebody has dispatched would outlast its job by a day. One of a schedule has gone with its job. */
async function deleteRun(client: Client, id: string): Promise<void> {
  await client.delete(jobPath(id)).catch(ignoreRefusal)
}

/** A secret stays as long as any other job names it. */
async function unusedAmong(client: Client, secrets: readonly string[]): Promise<string[]> {
  const held = await client.list<Secret>('/v1/secrets')
  return secrets.filter((name) => held.find((each) => each.name === name)?.jobs.length === 0)
}

async function volumesOf(client: Client, jobs: readonly string[]): Promise<Volume[]> {
  return (await client.list<Volume>('/v1/volumes')).filter(({ job }) => jobs.includes(job))
}

/**
 * The volumes of jobs that had stopped before, by a plain `uninstall` or one that was interrupted. For an hour the
 * labels of such a job tell whose it was. After that only the very name counts, since `db-prod` need not belong to
 * `db`.
 */
async function leftBefore(client: Client, name: string, jobs: readonly Job[]): Promise<Volume[]> {
  const present = new Set(jobs.map(({ id }) => id))
  const volumes = await client.list<Volume>('/v1/volumes')
  const left = volumes.filter(({ job }) => !present.has(job))
  const own: Volume[] = []
  for (const [job, ofJob] of Map.groupBy(left, (volume) => volume.job)) {
    const stopped = await findStopped(client, job)
    const owner = stopped === undefined ? job : installationOf(job, stopped.spec.labels)?.name
    if (owner === name) own.push(...ofJob)
    else if (stopped === undefined && job.startsWith(`${name}-`))
      print(
        `volumes of ${job} kept, because they may not belong to ${name}: \`starling volumes\` lists them\n`,
      )
  }
  return own
}

/** A person is always asked. A script that says `--volumes` means those of the jobs that it stops. */
async function agreeToDelete(own: readonly Volume[], earlier: readonly Volume[]): Promise<void> {
  if (earlier.length === 0 && (own.length === 0 || !canAsk())) return
  const listed = (heading: string, volumes: readonly Volume[]) => {
    const lines = volumes.map(({ id, job, slot, node }) => `${id} of ${job}/${slot} on ${node}\n`)
    return lines.length === 0 ? '' : `${heading}:\n${lines.join('')}`
  }
  const plan = listed('Volumes of its jobs', own) + listed('Volumes of stopped jobs', earlier)
  await requireConsent(plan, 'Delete these volumes and all their data?')
}

function tellOf(name: string, left: readonly Volume[], secrets: readonly string[]): void {
  const [where, what] = left.length === 1 ? ['1 volume', 'it'] : [`${left.length} volumes`, 'them']
  print(`${where} kept; \`starling uninstall ${name} --volumes\` deletes ${what}\n`)
  for (const secret of secrets) print(`secret ${secret} kept, because the data may need it\n`)
}

async function deleteAll(client: Client, volumes: readonly Volume[]): Promise<void> {
  for (const { id, job, slot, node } of volumes) {
    await client.delete(pathOf('volumes', id))
    print(`volume ${id} of ${job}/${slot} on ${node} deleted\n`)
  }
}
