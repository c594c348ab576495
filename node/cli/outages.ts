/** Finds the jobs that lack healthy instances, and the nodes that are down. `status` and `ps` print them first. */

import type { Cluster } from '../api/cluster.ts'
import type { BriefJob, Why } from '../api/jobs.ts'
import type { Node } from '../api/nodes.ts'
import { named } from '../base/named.ts'
import { lacksInstances } from '../base/outage.ts'
import { printable } from '../base/printable.ts'
import type { Client } from '../client/client.ts'
import { ignoreStatus } from '../client/failure.ts'
import { counted } from '../client/units.ts'
import type { Alerts } from '../features/alerts/routes.ts'
import { jobPath, readFolder } from './names.ts'

const shownMax = 10

/** `scope` is a job, or a folder with a trailing slash. Jobs without any healthy instance come first. */
export async function readOutages(client: Client, scope?: string): Promise<BriefJob[]> {
  const jobs = (await readCandidates(client, scope))
    .filter(({ type }) => type !== 'batch')
    .filter(lacksInstances)
    .sort((a, b) => Number(a.healthy > 0) - Number(b.healthy > 0))
  return await Promise.all(jobs.map((job, i) => (i < shownMax ? withWaitReason(client, job) : job)))
}

/** What an instance waits for now matters more than how an earlier one has failed. */
async function withWaitReason(client: Client, job: BriefJob): Promise<BriefJob> {
  if (job.waiting === 0) return job
  // With `slot`, the agent ranks the nodes for only one instance.
  const why = await client.get<Why>(`${jobPath(job.id)}/why`, { slot: 0 }).catch(() => undefined)
  const waiting = why?.slots.find(
    ({ state, reason }) => state === 'waiting' && reason !== undefined,
  )
  return waiting?.reason === undefined ? job : { ...job, trouble: waiting.reason }
}

/** Returns a line that names the failed batch jobs, and the last runs of schedules if they have failed. */
export async function readFailedBatches(client: Client): Promise<string> {
  const list = (state: string): Promise<BriefJob[]> =>
    client.list<BriefJob>('/v1/jobs', { type: 'batch', state, brief: true })
  const [failed, scheduled] = await Promise.all([list('failed'), list('scheduled')])
  const ids = [
    ...failed.map(({ id }) => id),
    ...scheduled.flatMap(({ schedule }) =>
      schedule?.last?.state === 'failed' ? schedule.last.id : [],
    ),
  ]
  if (ids.length === 0) return ''
  const names = printable(named(ids))
  return `${ids.length === 1 ? `batch job ${names}` : `batch jobs ${names}`} failed\n\n`
}

/** Returns the problems that `status` has no lines of its own for. Older agents and folder tokens get none. */
export async function readOtherProblems(client: Client): Promise<string> {
  const alerts = await client.get<Alerts>('/v1/alerts').catch(ignoreStatus(403, 404))
  const lines = (alerts?.problems ?? [])
    .filter(({ cause }) => !/^(job-down|down|quorum-.*)$/.test(cause))
    .slice(0, shownMax)
    .map(({ say }) => `${printable(say)}\n`)
  return lines.length === 0 ? '' : `${lines.join('')}\n`
}

export async function readDownNodes(client: Client, { members }: Cluster): Promise<Node[]> {
  if (!members.down) return []
  return await client.list<Node>('/v1/nodes', { state: 'down' })
}

async function readCandidates(client: Client, scope: string | undefined): Promise<BriefJob[]> {
  if (scope === undefined || scope.endsWith('/')) {
    const folder = scope && readFolder(scope)
    const lists = ['failed', 'degraded', 'pending'].map((state) =>
      client.list<BriefJob>('/v1/jobs', { folder, state, brief: true }),
    )
    return (await Promise.all(lists)).flat()
  }
  // A stopped job still has allocations for a while.
  const job = await client.get<BriefJob>(jobPath(scope)).catch(ignoreStatus(404))
  return job ? [job] : []
}

export function showOutages(jobs: readonly BriefJob[], downNodes: readonly Node[] = []): string {
  const [first] = jobs
  const lines = jobs.slice(0, shownMax).map(showOutage)
  const rest = jobs.length - shownMax
  if (rest > 0) lines.push(`… and ${counted(rest, 'more job')}; \`starling jobs\` lists all`)
  if (first !== undefined)
    lines.push(`→ \`starling status ${jobs.length === 1 ? first.id : 'JOB'}\` shows why`)
  const names = printable(named(downNodes.map(({ name }) => name)))
  if (downNodes.length > 0)
    lines.push(downNodes.length === 1 ? `node ${names} is down` : `nodes ${names} are down`)
  const missing = downNodes.filter((node) => node.missing)
  if (missing.length > 0) lines.push(showMissing(missing))
  return lines.length === 0 ? '' : `${lines.join('\n')}\n\n`
}

/** A new machine may have the same name, so the end of the id is shown too. */
function showMissing(nodes: readonly Node[]): string {
  const names = printable(named(nodes.map(({ id, name }) => `${name} (${id.slice(-8)})`)))
  const [are, them] = nodes.length === 1 ? ['is', 'it'] : ['are', 'them']
  return (
    `→ ${names} ${are} missing, and the cluster keeps looking for ${them}. ` +
    'If a machine is permanently lost, run `starling nodes forget NODE`'
  )
}

function showOutage({ id, count, healthy, waiting, trouble }: BriefJob): string {
  const state = healthy === 0 ? 'down' : 'degraded'
  const waits = waiting > 0 ? `, ${waiting} waiting` : ''
  const cause = trouble === undefined ? '' : ` (${printable(trouble.split('\n')[0]!)})`
  return `${id} is ${state}: ${healthy} of ${count} healthy${waits}${cause}`
}
