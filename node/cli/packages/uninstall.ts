/** `uninstall` stops all jobs of a package, and deletes its data only if it is told to. */
import type { Command } from 'commander'
import type { Job } from '../../api/jobs.ts'
import type { Secret } from '../../api/secrets.ts'
import type { Volume } from '../../api/volumes.ts'
import { secretsIn } from '../../catalog/labels.ts'
import type { Client } from '../client.ts'
import { type CommonOptions, clientOf, print, talking } from '../command.ts'
import { isConfirmed } from '../confirm.ts'
import { CommandFailure } from '../failure.ts'
import { jobPath, secretPath } from '../names.ts'
import { addWaiting, type WaitOptions, waitUntilStopped } from '../wait.ts'
import { findStopped, installedAmong, notInstalled } from './installed.ts'

interface UninstallOptions extends CommonOptions, WaitOptions {
  readonly volumes?: boolean
  readonly yes?: boolean
}

export function addUninstall(program: Command): void {
  const what = 'Stop all jobs of an installed package; its volumes stay'
  addWaiting(talking(program, 'uninstall <name>', what), 'until all of it has stopped')
    .option('--volumes', 'delete its volumes, too, with all that is in them')
    .option('-y, --yes', 'delete volumes of jobs that have stopped before without asking')
    .action((name: string, options: UninstallOptions, command: Command) =>
      uninstall(clientOf(options, command), name, options),
    )
}

async function uninstall(client: Client, name: string, options: UninstallOptions): Promise<void> {
  const all = await client.list<Job>('/v1/jobs')
  const installed = installedAmong(all).filter((each) => each.name === name)
  const ids = installed.map(({ job }) => job.id)
  if (ids.length === 0 && !options.volumes) throw notInstalled(name)
  const first = installed[0]?.job ?? (await findStopped(client, name))
  const earlier = await leftBefore(client, name, all)
  if (options.volumes) await agreeToDelete(earlier, options)
  for (const id of ids) {
    await client.ask({ method: 'DELETE', path: jobPath(id) })
    print(`${id} is stopped\n`)
  }
  if (options.wait || options.volumes) await waitUntilStopped(client, name, ids, options.timeout)
  const own = (await client.list<Volume>('/v1/volumes')).filter(({ job }) => ids.includes(job))
  const secrets = await unusedAmong(client, secretsIn(first?.spec.labels ?? {}))
  const volumes = [...own, ...earlier]
  if (!options.volumes && volumes.length > 0) return tellOf(name, volumes, secrets)
  await deleteAll(client, volumes)
  for (const secret of secrets) {
    await client.ask({ method: 'DELETE', path: secretPath(secret) })
    print(`the secret ${secret} is deleted\n`)
  }
}

/** A secret stays as long as any other job names it. */
async function unusedAmong(client: Client, secrets: readonly string[]): Promise<string[]> {
  const held = await client.list<Secret>('/v1/secrets')
  return secrets.filter((name) => held.find((each) => each.name === name)?.jobs.length === 0)
}

/**
 * The volumes of jobs that had stopped before, by a plain `uninstall` or one that was interrupted. Nothing but their
 * names says by then that they were of the package.
 */
async function leftBefore(client: Client, name: string, jobs: readonly Job[]): Promise<Volume[]> {
  const present = new Set(jobs.map(({ id }) => id))
  const volumes = await client.list<Volume>('/v1/volumes')
  return volumes.filter(
    ({ job }) => !present.has(job) && (job === name || job.startsWith(`${name}-`)),
  )
}

async function agreeToDelete(earlier: readonly Volume[], { yes }: UninstallOptions): Promise<void> {
  if (earlier.length === 0 || yes) return
  const lines = earlier.map(({ id, job, slot, node }) => `${id} of ${job}/${slot} on ${node}\n`)
  const plan = `These volumes are of jobs that have stopped before:\n${lines.join('')}`
  if (!(await isConfirmed(plan, 'Delete them with all that is in them?')))
    throw new CommandFailure('nothing was changed')
}

function tellOf(name: string, left: readonly Volume[], secrets: readonly string[]): void {
  const [where, what] = left.length === 1 ? ['a volume', 'it'] : [`${left.length} volumes`, 'them']
  print(`its data stays, in ${where}; \`starling uninstall ${name} --volumes\` deletes ${what}\n`)
  for (const secret of secrets) print(`the secret ${secret} stays, because the data may need it\n`)
}

async function deleteAll(client: Client, volumes: readonly Volume[]): Promise<void> {
  for (const { id, job, slot, node } of volumes) {
    await client.ask({ method: 'DELETE', path: `/v1/volumes/${encodeURIComponent(id)}` })
    print(`the volume ${id} of ${job}/${slot} on ${node} is deleted\n`)
  }
}
