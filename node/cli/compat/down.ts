/** `down` stops all jobs of a stack, and deletes its data only if it is told to. */

import { type Command, Option } from 'commander'
import { awaitedBy } from '../../../protocol/records/job/dependencies.ts'
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import type { Job } from '../../api/jobs.ts'
import type { Secret } from '../../api/secrets.ts'
import type { Volume } from '../../api/volumes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, ignoreStatus } from '../../client/failure.ts'
import { projectName } from '../../compat/compose/project/project.ts'
import { folderOfProject, jobOfService, ownFolder, stackLabel } from '../../compat/compose/stack.ts'
import { type CommonOptions, print, talking } from '../command.ts'
import { canAsk, requireConsent } from '../confirm.ts'
import { jobPath, pathOf, secretPath } from '../names.ts'
import { findStopped } from '../packages/installed.ts'
import { addWaiting, type WaitOptions, waitUntilStopped } from '../wait.ts'
import { type Remembered, recall, remember } from './home.ts'
import { jobsOfStack } from './prepare.ts'
import { type ProjectFlags, projectOf, readable, withProjectFlags } from './project.ts'
import { writePartial, writeReleases } from './releases.ts'

interface DownOptions extends CommonOptions, WaitOptions, ProjectFlags {
  readonly volumes?: boolean
  readonly yes?: boolean
}

interface Target {
  readonly name: string
  /** The jobs that its file describes, whether they run or not. */
  readonly described: readonly string[]
}

export function addDown(program: Command): void {
  const verb = talking(
    program,
    'down',
    'Stop the services of a Compose file, and keep their volumes',
  )
  addWaiting(withProjectFlags(verb), 'wait until all instances have stopped (default)')
    .option('--no-wait', 'return at once')
    .option('-v, --volumes', 'also delete its volumes and their data')
    .option('-y, --yes', 'delete the volumes without asking')
    .addOption(new Option('--remove-orphans').hideHelp())
    .act(async (client, options: DownOptions) => down(client, await targetOf(options), options))
}

/** A stack that is named needs no file. */
async function targetOf(options: DownOptions): Promise<Target> {
  try {
    const project = await projectOf(options)
    const services = [...project.document.get('services')!.entries().keys()]
    return { name: project.name, described: services.map((each) => jobOfService(project, each)) }
  } catch (error) {
    const { projectName: given, file } = options
    if (given === undefined || file !== undefined || !(error instanceof CommandFailure)) throw error
    return { name: readable(() => projectName(given)), described: [] }
  }
}

async function down(client: Client, stack: Target, options: DownOptions): Promise<void> {
  const jobs = await jobsOfStack(client, stack)
  const shared = await recall(client, stack)
  const lines = describe(await volumesOf(client, stack), shared)
  if (options.volumes && !options.yes) await agreeToDelete(lines)
  if (jobs.length === 0) print(`the stack ${stack.name} has no jobs\n`)
  await stopInOrder(client, stack, jobs, options)
  await deleteSecrets(client, stack)
  await writeReleases(client, stack.name, [])
  await writePartial(client, stack.name, false)
  if (options.volumes) await deleteVolumes(client, await volumesOf(client, stack), shared)
  else if (lines.length > 0) print('volumes kept; `starling down --volumes` deletes them\n')
  if (options.volumes || shared.volumes.length === 0)
    await remember(client, stack, shared, { node: undefined, volumes: [] })
}

/** A person is always asked. As in Compose, a script that says `--volumes` means it. */
async function agreeToDelete(lines: readonly string[]): Promise<void> {
  if (lines.length === 0 || !canAsk()) return
  await requireConsent(`${lines.join('\n')}\n`, 'Delete these volumes and all their data?')
}

/** A service may need its database to end well, so that stops after it. */
async function stopInOrder(
  client: Client,
  stack: Target,
  jobs: readonly Job[],
  options: DownOptions,
) {
  for (let left = jobs; left.length > 0;) {
    const awaited = left.flatMap(({ spec }) => awaitedBy(spec))
    const free = left.filter(({ id }) => !awaited.includes(id))
    // Jobs from the two sides of a partition can wait for each other.
    const ids = (free.length > 0 ? free : left).map(({ id }) => id)
    for (const id of ids) {
      await client.delete(jobPath(id))
      print(`${id} stopped\n`)
    }
    if (options.wait !== false || options.volumes)
      await waitUntilStopped(client, stack.name, ids, options.timeout)
    left = left.filter(({ id }) => !ids.includes(id))
  }
}

/** The labels of a job tell whose it is, also for an hour after it has stopped. Later only the file does. */
async function volumesOf(client: Client, { name, described }: Target): Promise<Volume[]> {
  const folder = folderOfProject(name)
  const present = await client.list<Job>('/v1/jobs', { folder })
  const near = (await client.list<Volume>('/v1/volumes')).filter(
    ({ job }) => folderOf(job) === folder,
  )
  const own: Volume[] = []
  for (const [id, volumes] of Map.groupBy(near, ({ job }) => job)) {
    const job = present.find((each) => each.id === id) ?? (await findStopped(client, id))
    if (job ? job.spec.labels[stackLabel] === name : described.includes(id)) own.push(...volumes)
  }
  return own
}

function describe(own: readonly Volume[], { node, volumes }: Remembered): string[] {
  return [
    ...own.map((each) => `volume ${each.name} of ${each.job} on ${each.node}`),
    ...volumes.map((name) => `Docker volume ${name} on ${node}`),
  ]
}

async function deleteVolumes(client: Client, own: readonly Volume[], shared: Remembered) {
  const paths = [
    ...own.map(({ id }) => pathOf('volumes', id)),
    ...shared.volumes.map(
      (name) => `${pathOf('nodes', shared.node!)}/engine-volumes/${encodeURIComponent(name)}`,
    ),
  ]
  for (const [i, line] of describe(own, shared).entries()) {
    await client.delete(paths[i]!)
    print(`${line} deleted\n`)
  }
}

/** The next `up` sets them again from their files. The role `deploy` has to leave them. */
async function deleteSecrets(client: Client, stack: Target): Promise<void> {
  for (const { name, jobs } of await client.list<Secret>('/v1/secrets', {
    folder: ownFolder(stack),
  }))
    if (jobs.length === 0) await client.delete(secretPath(name)).catch(ignoreStatus(403))
}
