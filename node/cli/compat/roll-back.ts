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
import { type Release, readReleases, writeReleases } from './releases.ts'

export interface Rollback {
  /** One for each service. */
  readonly lines: readonly string[]
  readonly isComplete: boolean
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
  const { lines, isComplete } = await rollBackTo(client, stack, release, options)
  if (!isComplete) throw new CommandFailure(`the rollback of ${folder} is incomplete`, lines)
  await writeReleases(client, stack, older)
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
  const changed: string[] = []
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
      const written = await (job
        ? client.post<Written>(`${jobPath(id)}/rollback`, { version })
        : startAgain(client, id))
      const isChanged = written.version !== job?.version
      const outcome = job ? `rolled back to version ${version}` : 'started again as it ran last'
      outcomes.set(id, isChanged ? outcome : 'unchanged')
      if (isChanged) changed.push(id)
    } catch (error) {
      fail(id, error)
    }
  }
  if (options.wait)
    for (const id of changed) await waitForJob(client, id, options).catch((it) => fail(id, it))
  return { lines: [...outcomes].map(([id, outcome]) => `${id}: ${outcome}`).sort(), isComplete }
}

async function startAgain(client: Client, id: string): Promise<Written> {
  const stopped = await findStopped(client, id)
  if (stopped === undefined)
    throw new CommandFailure('the job was deleted; run `starling up` with the earlier file')
  return await client.post<Written>('/v1/jobs', stopped.spec)
}
