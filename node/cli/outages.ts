/** Finds the services and system jobs that lack healthy instances. `status` and `ps` print them first. */
import type { BriefJob } from '../api/jobs.ts'
import { printable } from '../base/printable.ts'
import type { Client } from '../client/client.ts'
import { counted } from '../client/units.ts'
import { jobPath, readFolder } from './names.ts'

const shownMax = 10

/** `scope` is a job, or a folder with a trailing slash. Jobs without any healthy instance come first. */
export async function readOutages(client: Client, scope?: string): Promise<BriefJob[]> {
  const jobs = await readCandidates(client, scope)
  return jobs
    .filter(({ type }) => type !== 'batch')
    .filter(({ count, healthy, comingUp, troubled }) => {
      return healthy + (troubled > 0 ? 0 : comingUp) < count
    })
    .sort((a, b) => Number(a.healthy > 0) - Number(b.healthy > 0))
}

async function readCandidates(client: Client, scope: string | undefined): Promise<BriefJob[]> {
  if (scope === undefined || scope.endsWith('/')) {
    const folder = scope && readFolder(scope)
    const lists = ['failed', 'degraded', 'pending'].map((state) =>
      client.list<BriefJob>('/v1/jobs', { folder, state, brief: true }),
    )
    return (await Promise.all(lists)).flat()
  }
  try {
    return [await client.get<BriefJob>(jobPath(scope))]
  } catch (error) {
    // A stopped job still has allocations for a while.
    if ((error as { status?: number }).status === 404) return []
    throw error
  }
}

export function showOutages(jobs: readonly BriefJob[]): string {
  const [first] = jobs
  if (first === undefined) return ''
  const lines = jobs.slice(0, shownMax).map(showOutage)
  const rest = jobs.length - shownMax
  if (rest > 0) lines.push(`… and ${counted(rest, 'more job')}; \`starling jobs\` lists all`)
  lines.push(`→ \`starling status ${jobs.length === 1 ? first.id : 'JOB'}\` shows why`)
  return `${lines.join('\n')}\n\n`
}

function showOutage({ id, count, healthy, waiting, trouble }: BriefJob): string {
  const state = healthy === 0 ? 'down' : 'degraded'
  const waits = waiting > 0 ? `, ${waiting} waiting` : ''
  const cause = trouble === undefined ? '' : ` (${printable(trouble.split('\n')[0]!)})`
  return `${id} is ${state}: ${healthy} of ${count} healthy${waits}${cause}`
}
