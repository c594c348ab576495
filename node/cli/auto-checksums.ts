/**
 * Replaces `sha256: auto` in the artifacts of job files. `run` downloads each such source, so the version that it
 * submits pins what the source had then. Commands that change nothing download nothing.
 */
import { createHash } from 'node:crypto'
import { check, isPlainObject } from '../../protocol/base/schema.ts'
import { autoChecksum, sourceSchema } from '../../protocol/records/job/artifact.ts'
import { idProblem } from '../../protocol/records/job/job-id.ts'
import type { Job } from '../api/jobs.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import type { WrittenJob } from './job-file.ts'
import { jobPath } from './names.ts'

type Fields = WrittenJob['job']

/** Returns the jobs with the checksums of what their sources have now. */
export async function withCurrentChecksums(
  jobs: readonly WrittenJob[],
  client: Client,
): Promise<WrittenJob[]> {
  const sources = [...new Set(jobs.flatMap(({ job }) => autoSourcesOf(job)))]
  if (sources.length === 0) return [...jobs]
  const { digestsOf } = await import('./source-digests.ts')
  const found = await digestsOf(sources, () => client)
  const checksums = new Map(found.map(({ source, sha256 }) => [source, sha256]))
  return jobs.map((each) => ({ ...each, job: replaced(each.job, (it) => checksums.get(it)!) }))
}

/** Returns the jobs with the checksums that the cluster's jobs have for the same sources, or else with stand-ins. */
export async function withKnownChecksums(
  jobs: readonly WrittenJob[],
  client: Client,
): Promise<WrittenJob[]> {
  const result: WrittenJob[] = []
  for (const each of jobs) {
    const { job } = each
    const hasAuto = autoSourcesOf(job).length > 0
    const known = hasAuto ? await checksumsOfJob(client, job.id) : new Map<string, string>()
    if (hasAuto)
      process.stderr.write(
        `warning: ${job.id}: only \`run\` downloads artifacts with sha256: auto, so it may find other checksums\n`,
      )
    result.push({ ...each, job: replaced(job, (source) => known.get(source) ?? standIn(source)) })
  }
  return result
}

/** For a job that is only checked. */
export function withStandInChecksums(job: Fields): Fields {
  return replaced(job, standIn)
}

function standIn(source: string): string {
  return createHash('sha256').update(source).digest('hex').slice(0, 8).padStart(64, '0')
}

async function checksumsOfJob(client: Client, id: unknown): Promise<Map<string, string>> {
  if (typeof id !== 'string' || idProblem(id) !== undefined) return new Map()
  try {
    const { spec } = await client.get<Job>(jobPath(id))
    const all = spec.tasks.flatMap(({ artifacts = [] }) => artifacts)
    return new Map(all.map(({ source = '', sha256 }) => [source, sha256]))
  } catch (error) {
    if (error instanceof CommandFailure && error.status === 404) return new Map()
    throw error
  }
}

function autoSourcesOf(job: Fields): string[] {
  const sources: string[] = []
  replaced(job, (source) => {
    sources.push(source)
    return autoChecksum
  })
  return sources
}

/** The job is not checked yet. What has a wrong form stays, and the check names it. */
function replaced(job: Fields, checksumOf: (source: string) => string): Fields {
  const within = (part: Fields, name: string, change: (item: Fields) => Fields): Fields => {
    const list = part[name]
    if (!Array.isArray(list)) return part
    return { ...part, [name]: list.map((item) => (isPlainObject(item) ? change(item) : item)) }
  }
  return within(job, 'tasks', (task) =>
    within(task, 'artifacts', (artifact) => {
      const source = check(sourceSchema, artifact.source)
      const isAuto = artifact.sha256 === autoChecksum && source.ok
      return isAuto ? { ...artifact, sha256: checksumOf(source.value) } : artifact
    }),
  )
}
