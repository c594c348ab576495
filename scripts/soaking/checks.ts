/** Holds the simulator's checkers against the merged records of real agents, and against their processes. */
import { isDeepStrictEqual } from 'node:util'
import type { Snapshot, SnapshotRecord } from '../../protocol/contract/snapshot.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import {
  compareRecords,
  dotName,
  type ReplicaRecord,
} from '../../protocol/replication/store/record.ts'
import type { CheckedHost, CheckedJob } from '../../sim/checker/checked.ts'
import { divergences } from '../../sim/checker/convergence.ts'
import { undoneWrites } from '../../sim/checker/durability.ts'
import { excesses } from '../../sim/checker/starts.ts'
import type { Ledger } from '../../sim/workload/ledger.ts'
import type { LocalAgent } from '../cluster/cluster.ts'
import { capacity } from './bed.ts'
import { statefulPrefix } from './stateful.ts'
import { runningTasks, taskResources } from './tasks.ts'

/** S1 and S5, which hold at every moment. */
export function brokenNow(agents: readonly LocalAgent[]): string[] {
  const look = () => hostsOf(agents).flatMap((host, _, hosts) => excesses(host, hosts))
  // One look at all processes takes time, in which one task can end and the next begin.
  const found = look()
  return found.length === 0 ? [] : look().filter((text) => found.includes(text))
}

/** S2, S3 and S4, which hold some time after the last fault. */
export async function brokenAtRest(
  agents: readonly LocalAgent[],
  ledger: Ledger,
): Promise<string[]> {
  const snapshots = await Promise.all(agents.map((agent) => agent.get<Snapshot>('/v1/snapshot')))
  const { records, clashes } = merged(snapshots)
  const jobs = jobsIn(records)
  const machines = hostsOf(agents).map((host, i) => {
    const { self, digest, nodes } = snapshots[i]!
    const memberState = (member: string) => nodes.find(({ id }) => id === member)?.state
    const view = { digest: () => digest, memberState, jobs: () => jobs }
    return { ...host, id: self, isUp: true, core: { view: () => view } }
  })
  const cluster = { machines, up: () => machines }
  const lacking = snapshots.flatMap((snapshot, i) => {
    const count = records.length - snapshot.records.length
    return count === 0 ? [] : [`S3: ${agents[i]!.name} lacks ${count} records that others have`]
  })
  return [...clashes, ...lacking, ...divergences(cluster), ...undoneWrites(cluster, ledger)]
}

function merged(snapshots: readonly Snapshot[]) {
  const byDot = new Map<string, SnapshotRecord>()
  const clashes: string[] = []
  for (const record of snapshots.flatMap(({ records }) => records)) {
    const known = byDot.get(dotName(record)) ?? record
    if (!isDeepStrictEqual(known, record))
      clashes.push(`S3: two records have the dot ${dotName(record)}`)
    byDot.set(dotName(record), known)
  }
  return { records: [...byDot.values()] as ReplicaRecord[], clashes }
}

function jobsIn(records: readonly ReplicaRecord[]): CheckedJob[] {
  const newest = new Map(records.toSorted(compareRecords).map(({ key, body }) => [key, body]))
  return [...newest].flatMap(([key, body]) => {
    const spec = kinds.spec.isKindOf(key) ? kinds.spec.read(body)?.spec : undefined
    // Those jobs have checks of their own.
    if (spec === undefined || spec.id.startsWith(statefulPrefix)) return []
    const [id] = kinds.spec.idsOf(key) as [string]
    const count = kinds.count.read(newest.get(kinds.count.key(id)) ?? null)?.count ?? spec.count
    return [{ id, count, spec }]
  })
}

function hostsOf(agents: readonly LocalAgent[]): CheckedHost[] {
  const running = runningTasks()
  return agents.map(({ name }) => {
    const tasks = running.filter(({ node }) => node === name)
    const used = {
      ...capacity,
      cpu: tasks.length * taskResources.cpu,
      memory: tasks.length * taskResources.memory,
    }
    return { name, capacity, runtime: { running: () => tasks, used: () => used } }
  })
}
