/**
 * Gets the files of a package into the cluster before any job is submitted. So a wrong checksum, a missing file or a
 * full disk leaves nothing half installed, and stops no instance for an upgrade that cannot start.
 */
import type { ArtifactSpec } from '../../../protocol/records/job/artifact.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { Job } from '../../api/jobs.ts'
import { within } from '../../base/within.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, ignoreRefusal } from '../../client/failure.ts'
import type { Holdings } from '../../features/artifacts/holdings.ts'
import { fileNameOf } from '../../features/artifacts/sources/sources.ts'
import { filesNeededBy } from '../../http/job-file/needed-files.ts'
import { staleChecksum } from '../../http/job-file/stale-checksum.ts'
import { sentenceOn } from '../downloads.ts'
import { waitFor } from '../wait.ts'

const lookEveryMs = 2000

/** The jobs must be valid. A download that stalls fails by itself, so there is no time limit unless one is given. */
export async function requireFiles(
  client: Client,
  name: string,
  jobs: readonly object[],
  timeoutMs = Infinity,
): Promise<void> {
  const lists = (jobs as JobSpec[]).map(filesNeededBy).filter((files) => files.length > 0)
  if (lists.length === 0) return
  const asking = new AbortController()
  const fetched = fetchAll(client, lists, asking.signal).then(() => true)
  const look = async () => {
    const isDone = await within(fetched, lookEveryMs, () => false)
    const state = isDone ? 'downloaded' : await progressOf(client, lists.flat())
    return { text: `${name}: ${state}`, isDone }
  }
  const late = (passed: string) =>
    new CommandFailure(
      `the download of ${name} timed out after ${passed}, so nothing was changed: raise --timeout`,
    )
  await waitFor(look, timeoutMs, late, 'nothing was changed').finally(() => asking.abort())
}

export function requireFreshChecksums(present: readonly Job[], jobs: readonly object[]): void {
  for (const job of jobs as JobSpec[]) {
    const before = present.find(({ id }) => id === job.id)
    const stale = before && staleChecksum(before.spec, job)
    if (stale !== undefined)
      throw new CommandFailure(stale, [
        'nothing was changed; if it is the same file, --no-wait takes it',
      ])
  }
}

async function fetchAll(
  client: Client,
  lists: readonly ArtifactSpec[][],
  signal: AbortSignal,
): Promise<void> {
  try {
    for (const artifacts of lists)
      await client.ask({ method: 'POST', path: '/v1/needed-files', body: { artifacts }, signal })
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error
    throw new CommandFailure(error.message, [...error.details, 'nothing was changed'])
  }
}

async function progressOf(client: Client, files: readonly ArtifactSpec[]): Promise<string> {
  const names = new Map(files.map(({ sha256, source }) => [sha256, source && fileNameOf(source)]))
  // An agent does not ask all nodes of a large cluster.
  const held = await client.get<Holdings>('/v1/artifacts').catch(ignoreRefusal)
  if (held === undefined) return 'downloading'
  const own = held.items.filter(({ sha256 }) => names.has(sha256))
  const there = own.filter(({ nodes }) => nodes.length > 0).length
  const coming = sentenceOn(own.map((each) => ({ ...each, name: names.get(each.sha256) })))
  return `${there}/${names.size} files downloaded${coming === undefined ? '' : `; ${coming}`}`
}
