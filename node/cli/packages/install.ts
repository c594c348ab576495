/** `install` runs a whole application by one command. */

import type { Command } from 'commander'
import { stringify } from 'yaml'
import type { Job } from '../../api/jobs.ts'
import type { Secret } from '../../api/secrets.ts'
import type { Volume } from '../../api/volumes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import {
  type Installing,
  planInstallation,
  type StoppedJob,
} from '../../features/packages/installation.ts'
import { asIfSet, randomSecret } from '../../features/packages/new-secrets.ts'
import type { OptionValue, Package } from '../../features/packages/package.ts'
import type { Rendered } from '../../features/packages/render.ts'
import { findPackage } from '../../features/packages/sources.ts'
import { readOption, type Values } from '../../features/packages/values.ts'
import { type CommonOptions, clientOf, collect, print, reading } from '../command.ts'
import { requireConsent } from '../confirm.ts'
import { needsHandoff, undoIfRefused } from '../handoff.ts'
import type { WrittenJob } from '../job-file.ts'
import { jobPath, secretPath } from '../names.ts'
import { submitAll } from '../run.ts'
import { lackOfAddresses } from '../services.ts'
import { addWaiting, type WaitOptions } from '../wait.ts'
import { waitForJob } from '../wait-job.ts'
import { requireFiles, requireFreshChecksums } from './files.ts'
import { explained, findStopped } from './installed.ts'
import { requireNeeded, requireRoom } from './room.ts'

interface InstallOptions extends CommonOptions, WaitOptions {
  readonly as?: string
  readonly set?: readonly string[]
  readonly dryRun?: boolean
  readonly upgrade?: boolean
  readonly yes?: boolean
}

export function addInstall(program: Command): void {
  const verb = reading(
    program,
    'install <package>',
    'Install a package from the catalog, a file or a URL',
  )
  addWaiting(verb, 'wait until all jobs are stable (default)')
    .option('--no-wait', 'return at once, without checking capacity or artifacts')
    .option('--as <name>', 'the id of its first job (default: the name of the package)')
    .option('--set <option=value>', 'may be repeated; `starling describe` lists them', collect)
    .option('--dry-run', 'print the jobs, and submit nothing')
    .option('--upgrade', 'update an installed package; omitted options keep their values')
    .option('-y, --yes', 'upgrade without confirmation')
    .action(async (where: string, options: InstallOptions, command: Command) => {
      const found = await explained(() => findPackage(where))
      await install(clientOf(options, command), found, options)
    })
}

async function findUninstalled(client: Client, name: string): Promise<StoppedJob | undefined> {
  const stopped = await findStopped(client, name)
  if (stopped === undefined) return undefined
  const volumes = await client.list<Volume>('/v1/volumes')
  return {
    ...stopped,
    hasVolumes: volumes.some(({ job, state }) => job === name && state !== 'deleted'),
  }
}

async function install(client: Client, found: Package, options: InstallOptions): Promise<void> {
  const { as: name = found.package, wait = true, upgrade: isUpgrade = false } = options
  const given = givenOptions(found, options.set ?? [])
  const order = { name, given, isUpgrade }
  const plan = (present: readonly Job[], stopped?: StoppedJob) =>
    explained(() => planInstallation(found, order, present, stopped))
  // The jobs of a new package are shown without any agent, too.
  if (options.dryRun && !isUpgrade)
    return show(await plan([], await findUninstalled(client, name).catch(() => undefined)))
  const present = await client.list<Job>('/v1/jobs')
  const planned = await plan(present, isUpgrade ? undefined : await findUninstalled(client, name))
  if (options.dryRun) return show(planned)
  if (wait && !isUpgrade) requireNeeded(name, planned.jobs, present)
  await agreeToLose(planned.dropped, options)
  const written = (job: WrittenJob['job']): WrittenJob => ({
    job,
    source: { document: `job ${job.id}`, placeOf: () => `${found.package}:` },
  })
  const secrets = await missingAmong(client, planned.secrets)
  if (wait && !isUpgrade)
    await requireRoom(
      client,
      name,
      planned.jobs.map((job) => written(asIfSet(job, secrets))),
    )
  if (!options.json) tellKept(name, planned.kept)
  await submitAll(client, planned.jobs.map(written), { ...options, wait: false }, async () => {
    if (wait) requireFreshChecksums(present, planned.jobs)
    if (wait) await requireFiles(client, name, planned.jobs, options.timeout)
    const scaled = await scaleDownFirst(client, present, planned, options)
    await setSecrets(client, secrets)
    return scaled
  })
  if (wait) await waitForAll(client, name, planned, options)
  for (const id of planned.dropped) await stop(client, id)
  const { ready } = planned
  if (ready !== undefined && wait && !options.json)
    print(`\n${ready.trimEnd()}\n${await lackOfAddresses(client)}`)
}

/** A handoff may refuse the lower count, and then nothing else must have changed. */
async function scaleDownFirst(
  client: Client,
  present: readonly Job[],
  { jobs }: Installing,
  options: InstallOptions,
): Promise<Map<string, string>> {
  const versions = new Map<string, string>()
  for (const { id, count } of jobs) {
    const job = present.find((each) => each.id === id)
    if (job === undefined || typeof count !== 'number' || !needsHandoff(job, count)) continue
    if (job.spec.fixedCount !== undefined) continue
    await client.post(`${jobPath(job.id)}/scale`, { count })
    await undoIfRefused(client, job, count, options)
    versions.set(job.id, job.version)
  }
  return versions
}

/** If a job does not come up, the failure also says what has become of the package. */
async function waitForAll(
  client: Client,
  name: string,
  { jobs, replaced }: Installing,
  options: InstallOptions,
): Promise<void> {
  const sets = Object.entries(replaced).map(([option, value]) => ` --set ${option}=${value}`)
  const state = options.upgrade
    ? `${name} is partly upgraded: to roll back, install the previous package with --upgrade${sets.join('')}`
    : `${name} stays installed: --upgrade changes it, and \`starling uninstall ${name}\` removes it`
  for (const { id } of jobs)
    await waitForJob(client, String(id), options).catch((error: unknown) => {
      if (!(error instanceof CommandFailure)) throw error
      const output =
        error.details.length > 0
          ? error.details
          : [`\`starling status ${id}\` shows its last output`]
      throw new CommandFailure(error.message, [...output, state], error.exitCode)
    })
}

function tellKept(name: string, kept: Values): void {
  const options = Object.entries(kept).map(([option, value]) => `${option}=${value}`)
  if (options.length > 0)
    print(`${name} keeps its previous options: ${options.join(' ')}; --set changes them\n`)
}

async function agreeToLose(dropped: readonly string[], { yes }: InstallOptions): Promise<void> {
  if (dropped.length === 0 || yes) return
  const names = dropped.join(', ')
  await requireConsent(`This version removes these jobs: ${names}\n`, 'Stop them?')
}

async function stop(client: Client, job: string): Promise<void> {
  await client.delete(jobPath(job))
  print(`${job} stopped\n`)
}

function show({ jobs }: Pick<Rendered, 'jobs'>): void {
  print(jobs.map((job) => stringify(job)).join('---\n'))
}

function givenOptions(found: Package, set: readonly string[]): Values {
  const options: { [name: string]: OptionValue } = {}
  for (const each of set) {
    const [, option, written] = /^([^=]+)=(.*)$/s.exec(each) ?? []
    if (option === undefined || written === undefined)
      throw new CommandFailure(`--set ${each} is not an option: write --set NAME=VALUE`)
    const [, next = ''] = /,(\w+)=/.exec(written) ?? []
    if (found.options[option]?.type !== 'text' && Object.hasOwn(found.options, next))
      throw new CommandFailure(`--set ${each} has several options: write --set before each of them`)
    options[option] = readOption(found, option, written)
  }
  return options
}

async function missingAmong(client: Client, secrets: readonly string[]): Promise<string[]> {
  if (secrets.length === 0) return []
  const held = (await client.list<Secret>('/v1/secrets')).map(({ name }) => name)
  return secrets.filter((each) => !held.includes(each))
}

/** A secret that is there stays as it is, also if somebody has set it during the download. */
async function setSecrets(client: Client, names: readonly string[]): Promise<void> {
  const headers = { 'if-none-match': '*' }
  for (const name of await missingAmong(client, names)) {
    const body = { value: randomSecret() }
    await client.ask({ method: 'PUT', path: secretPath(name), body, headers })
  }
}
