/** `ps`: what runs, and where. */

import type { Command } from 'commander'
import type { Allocation } from '../api/allocations.ts'
import type { BriefJob } from '../api/jobs.ts'
import type { Client } from '../client/client.ts'
import { compactDuration } from '../client/units.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { jobPath, readFolder } from './names.ts'
import { readOutages, showOutages } from './outages.ts'
import { stateCell } from './text/colour.ts'
import { type Failure, failedAndAwaited, failuresOf } from './text/failures.ts'
import { type Cell, table } from './text/table.ts'

interface PsOptions extends CommonOptions {
  all?: boolean
}

export function addPs(program: Command): void {
  reading(program, 'ps [job]', 'List running instances')
    .option('-a, --all', 'include instances that have ended')
    .act(async (client, job: string | undefined, options: PsOptions) => {
      const found = job?.endsWith('/')
        ? await client.list<Allocation>('/v1/allocations', { folder: readFolder(job) })
        : await client.list<Allocation>(
            job === undefined ? '/v1/allocations' : `${jobPath(job)}/allocations`,
          )
      const items = options.all ? found : await present(client, found)
      if (options.json) return printJson({ items })
      // Scripts read the table, so standard output has nothing else.
      process.stderr.write(showOutages(await readOutages(client, job)))
      print(showAllocations(items, failuresOf(found), Date.now()))
    })
}

/** What runs. A slot whose program crashes again and again is mostly empty, so its last failure is shown, too. */
async function present(client: Client, found: readonly Allocation[]): Promise<Allocation[]> {
  const hasFailures = found.some(({ state }) => state === 'failed')
  const jobs = hasFailures ? await client.list<BriefJob>('/v1/jobs', { brief: true }) : []
  const awaited = new Set(failedAndAwaited(found, jobs))
  return found.filter((each) => !hasEnded(each) || awaited.has(each))
}

export function hasEnded({ state }: Pick<Allocation, 'state'>): boolean {
  return state === 'complete' || state === 'failed' || state === 'lost'
}

/** While a task of it waits for its next start, an allocation goes on, but people would not call it running. */
export function shownState({ state, tasks, reason, stage, preemptedFor }: Allocation): string {
  if (preemptedFor !== undefined && hasEnded({ state })) return 'preempted'
  if (stage !== undefined) return stage
  if (state !== 'running' && state !== 'starting') return state
  if (reason !== undefined) return 'waiting'
  return tasks.some((task) => task.state === 'backing-off') ? 'backing-off' : state
}

const heads = 'ALLOCATION JOB INSTANCE NODE STATE HEALTHY PORTS RESTARTS AGE'.split(' ')

export function showAllocations(
  allocations: readonly Allocation[],
  failures: ReadonlyMap<Allocation, Failure>,
  now: number,
): string {
  if (allocations.length === 0) return 'no instances\n'
  // The versions matter where an old one runs beside the current one.
  const hasOld = allocations.some((each) => !each.current && !hasEnded(each))
  const reasonOf = (each: Allocation) => {
    const failure = failures.get(each)
    // How the one before has failed does not matter here once this one is healthy.
    const isOver = each.healthy && failure?.allocation !== each
    return each.cause?.message ?? each.reason ?? (isOver ? undefined : failure?.reason)
  }
  const hasAddress = allocations.some(({ address }) => address !== undefined)
  const hasIp = allocations.some(({ meshAddress }) => meshAddress !== undefined)
  const hasReason = allocations.some((each) => reasonOf(each) !== undefined)
  const rows = allocations.map((each): Cell[] => [
    each.id,
    each.job,
    String(each.slot),
    each.node,
    stateCell(shownState(each)),
    each.healthy ? (each.standby ? 'standby' : 'yes') : 'no',
    showPorts(each.ports),
    String(each.tasks.reduce((sum, task) => sum + task.restarts, 0)),
    compactDuration(now - each.createdAt),
    ...(hasIp ? [each.meshAddress ?? '-'] : []),
    ...(hasAddress ? [each.address ?? '-'] : []),
    ...(hasOld ? [each.current ? each.version : `${each.version} (old)`] : []),
    ...(hasReason ? [showReason(reasonOf(each))] : []),
  ])
  const more = [hasIp && 'IP', hasAddress && 'ADDRESS', hasOld && 'VERSION', hasReason && 'REASON']
  return table([...heads, ...more.filter((head) => head !== false)], rows)
}

function showReason(reason = ''): string {
  const [first = ''] = reason.split('\n')
  return first.length > reasonLength ? `${first.slice(0, reasonLength - 1)}…` : first
}

/** What is left of a wide terminal. --json has the whole reason. */
const reasonLength = 60

function showPorts(ports: { readonly [name: string]: number }): string {
  const shown = Object.entries(ports).map(([name, port]) => `${name}:${port}`)
  return shown.join(',') || '-'
}
