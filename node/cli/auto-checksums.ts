/**
 * Replaces `sha256: auto` in the artifacts of job files. `run` downloads each such source, so the version that it
 * submits pins what the source had then. Commands that change nothing download nothing.
 */
import { createHash } from 'node:crypto'
import { check, isPlainObject } from '../../protocol/base/schema.ts'
import { gitSourceOf, isAuto, pinnedTo } from '../../protocol/input/artifact-forms.ts'
import { autoChecksum, sourceSchema } from '../../protocol/records/job/artifact.ts'
import { idProblem } from '../../protocol/records/job/job-id.ts'
import type { Job } from '../api/jobs.ts'
import type { Client } from '../client/client.ts'
import { ignoreStatus } from '../client/failure.ts'
import type { WrittenJob } from './job-file.ts'
import { jobPath } from './names.ts'

type Fields = WrittenJob['job']

interface Open {
  readonly source: string
  readonly sha256: string
  /** The name of its task, and its index there. */
  readonly place: string
}

/** Returns the jobs with the checksums of what their sources have now. */
export async function withCurrentChecksums(
  jobs: readonly WrittenJob[],
  client: Client,
): Promise<WrittenJob[]> {
  const open = jobs.flatMap(({ job }) => openArtifactsOf(job))
  if (open.length === 0) return [...jobs]
  const { digestsOf } = await import('./source-digests.ts')
  const found = await digestsOf(
    open.filter(({ source }) => !gitSourceOf(source)),
    () => client,
  )
  const checksums = new Map(found.map(({ source, sha256 }) => [source, sha256]))
  for (const { source } of open) {
    if (checksums.has(source)) continue
    const { pushRepository } = await import('./artifacts/git-archive.ts')
    checksums.set(source, await pushRepository(client, gitSourceOf(source)!))
  }
  return jobs.map((each) => ({
    ...each,
    job: replaced(each.job, ({ source }) => checksums.get(source)!),
  }))
}

/** Returns the jobs with the checksums that the cluster's jobs have for the same sources, or else with stand-ins. */
export async function withKnownChecksums(
  jobs: readonly WrittenJob[],
  client: Client,
): Promise<WrittenJob[]> {
  const result: WrittenJob[] = []
  for (const each of jobs) {
    const { job } = each
    const hasAuto = openArtifactsOf(job).length > 0
    const known = hasAuto ? await checksumsOfJob(client, job.id) : new Map<string, string>()
    if (hasAuto)
      process.stderr.write(
        `warning: ${job.id}: only \`run\` downloads artifacts with sha256: auto, so it may find other checksums\n`,
      )
    const checksumOf = (open: Open): string =>
      known.get(gitSourceOf(open.source) ? open.place : open.source) ?? standIn(open)
    result.push({ ...each, job: replaced(job, checksumOf) })
  }
  return result
}

/** For a job that is only checked. */
export function withStandInChecksums(job: Fields): Fields {
  return replaced(job, standIn)
}

function standIn({ source }: Open): string {
  return createHash('sha256').update(source).digest('hex').slice(0, 8).padStart(64, '0')
}

/** An artifact without a source, such as a repository, is known by its place. */
async function checksumsOfJob(client: Client, id: unknown): Promise<Map<string, string>> {
  if (typeof id !== 'string' || idProblem(id) !== undefined) return new Map()
  const job = await client.get<Job>(jobPath(id)).catch(ignoreStatus(404))
  return new Map(
    job?.spec.tasks.flatMap(({ name, artifacts = [] }) =>
      artifacts.map(({ source, sha256 }, i) => [source ?? `${name} ${i}`, sha256] as const),
    ),
  )
}

function openArtifactsOf(job: Fields): Open[] {
  const all: Open[] = []
  replaced(job, (open) => {
    all.push(open)
    return autoChecksum
  })
  return all
}

/** The job is not checked yet. What has a wrong form stays, and the check names it. */
function replaced(job: Fields, checksumOf: (open: Open) => string): Fields {
  const within = (
    part: Fields,
    name: string,
    change: (item: Fields, i: number) => Fields,
  ): Fields => {
    const list = part[name]
    if (!Array.isArray(list)) return part
    return {
      ...part,
      [name]: list.map((item, i) => (isPlainObject(item) ? change(item, i) : item)),
    }
  }
  return within(job, 'tasks', (task) =>
    within(task, 'artifacts', (artifact, i) => {
      const { source, sha256 } = artifact
      const isOpen = gitSourceOf(source)
        ? sha256 === autoChecksum
        : isAuto(sha256) && check(sourceSchema, source).ok
      if (!isOpen) return artifact
      const open = { source: String(source), sha256: String(sha256), place: `${task.name} ${i}` }
      return pinnedTo(artifact, checksumOf(open))
    }),
  )
}
