/** What is installed: the jobs whose labels name a package. */
import type { Job } from '../../api/jobs.ts'
import type { StoppedJobWithSpec } from '../../api/past-jobs.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, ignoreRefusal } from '../../client/failure.ts'
import { type Installation, installationOf } from '../../features/packages/labels.ts'
import { PackageFailure } from '../../features/packages/package.ts'
import { pathOf } from '../names.ts'

export interface InstalledJob extends Installation {
  readonly job: Job
}

export async function installedJobs(client: Client): Promise<InstalledJob[]> {
  return installedAmong(await client.list<Job>('/v1/jobs'))
}

export function installedAmong(jobs: readonly Job[]): InstalledJob[] {
  return jobs.flatMap((job) => {
    const installation = installationOf(job.id, job.spec.labels)
    return installation === undefined ? [] : [{ ...installation, job }]
  })
}

/** What was installed under the name until somebody stopped it. That is known for an hour. */
export async function findStopped(
  client: Client,
  name: string,
): Promise<StoppedJobWithSpec | undefined> {
  return await client.get<StoppedJobWithSpec>(pathOf('stopped-jobs', name)).catch(ignoreRefusal)
}

export function notInstalled(name: string): CommandFailure {
  return new CommandFailure(
    `${name} is not installed; \`starling packages\` lists the installed packages`,
  )
}

/** Says what is wrong with a package as a command says it. */
export async function explained<T>(act: () => T | Promise<T>): Promise<T> {
  try {
    return await act()
  } catch (error) {
    throw error instanceof PackageFailure ? new CommandFailure(error.message) : error
  }
}
