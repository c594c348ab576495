/** Takes all services of a stack back to one release. */
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import type { Job } from '../../api/jobs.ts'
import type { Written } from '../../api/shapes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import { stackLabel } from '../../compat/compose/stack.ts'
import { print } from '../command.ts'
import { jobPath } from '../names.ts'
import { findStopped } from '../packages/installed.ts'
import type { WaitOptions } from '../wait.ts'
import { waitForJob } from '../wait-job.ts'
import { jobsOfStack } from './prepare.ts'
import { type Release, readReleases, writePartial, writeReleases } from './releases.ts'

export interface Rollback {
  /** One for each service. */
  readonly lines: readonly string[]
  readonly isComplete: boolean
  /** The versions that are being deployed for it. */
  readonly submitted: Release
}

export async function rollBackFolder(
  client: Client,
  folder: string,
  options: WaitOptions,
): Promise<void> {
  const jobs = await client.list<Job>('/v1/jobs', { folder })
  const own = jobs.filter(({ id }) => `${folderOf(id)}/` === folder)
  const [stack] = own.flatMap(({ spec }) => spec.labels[stackLabel] ?? [])
  const [release, ...older] = stack === undefined ? [] : await readReleases(client, stack)
  if (stack === undefined || release === undefined)
    throw new CommandFailure(`${folder} has no earlier release`, [
      '`starling up` records one when it updates a stack, and `starling rollback JOB` rolls back a single job',
    ])
  const { lines, isComplete, submitted } = await rollBackTo(client, stack, release, options)
  if (!isComplete) throw new CommandFailure(`the rollback of ${folder} is incomplete`, lines)
  if (options.wait) await writeReleases(client, stack, older)
  else await writeReleases(client, stack, [release, ...older], submitted)
  await writePartial(client, stack, false)
  print(`${lines.join('\n')}\n`)
}

/** A service that cannot be rolled back does not hold up the others. */
export async function rollBackTo(
  client: Client,
  stack: string,
  release: Release,
  options: WaitOptions,
): Promise<Rollback> {
  const present = (await jobsOfStack(client, { name: stack })).filter((it) => it.type !== 'batch')
  const outcomes = new Map<string, string>()
  const submitted: { [job: string]: string } = {}
  let isComplete = true
  const fail = (id: string, error: unknown): void => {
    if (!(error instanceof CommandFailure)) throw error
    outcomes.set(id, `rollback failed: ${error.message}`)
    isComplete = false
  }
  // A new service may hold a port that a removed one needs.
  for (const { id } of present.filter((job) => !Object.hasOwn(release, job.id))) {
    outcomes.set(id, 'stopped, because the earlier release does not have it')
    await client.delete(jobPath(id)).catch((error) => fail(id, error))
  }
  for (const [id, version] of Object.entries(release)) {
    const job = present.find((each) => each.id === id)
    try {
      const written = await (job ? rollBackJob(client, job, version) : startAgain(client, id))
      const isChanged = written.version !== job?.version || job.deployment?.state === 'running'
      const verb = options.wait ? 'rolled' : 'rolling'
      const outcome = job ? `${verb} back to version ${version}` : 'restarted with its last version'
      outcomes.set(id, isChanged ? outcome : 'unchanged')
      if (isChanged) submitted[id] = written.version!
    } catch (error) {
      fail(id, error)
    }
  }
  if (options.wait)
    for (const id of Object.keys(submitted))
      await waitForJob(client, id, options).catch((it) => fail(id, it))
  return {
    lines: [...outcomes].map(([id, outcome]) => `${id}: ${outcome}`).sort(),
    isComplete,
    submitted,
  }
}

async function rollBackJob(client: Client, job: Job, version: string): Promise<Written> {
  const path = `${jobPath(job.id)}/rollback`
  const written = await client.post<Written>(path, { version })
  const runs = job.deployment?.runs
  if (written.version !== job.version || runs === undefined) return written
  // An earlier rollback to it failed. The same content is deployed again only after another version.
  await client.post(path, { version: runs })
  return await client.post<Written>(path, { version })
}

async function startAgain(client: Client, id: string): Promise<Written> {
  const stopped = await findStopped(client, id)
  if (stopped === undefined)
    throw new CommandFailure('the job was deleted; run `starling up` with the earlier file')
  return await client.post<Written>('/v1/jobs', stopped.spec)
}
