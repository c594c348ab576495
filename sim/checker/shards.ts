/**
 * Checks S3 for sharded records, which the root hash leaves out. At rest, each holder of a job has exactly the records
 * that its hosts have. So has each node that calls its view of the job complete. All other nodes count the same
 * instances and resources by the hosts' lists.
 */
import type { JobId, MemberId } from '../../protocol/base/id.ts'
import type { AllocationView, ClusterView } from '../../protocol/contract/view.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { holdersIn, shardsKey } from '../../protocol/shards/setting.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { witnesses } from './convergence.ts'

/** So many nodes besides the holders are asked about each job. */
const witnessesMax = 10

export function shardFindings(simulator: Simulator): string[] {
  const up = simulator.up()
  const first = up[0]?.core.view()
  const setting = first?.record(shardsKey)
  if (first === undefined || setting === undefined) return []
  const views = new Map(up.map(({ id, core }) => [id, core.view()]))
  const asked = witnesses([...views.keys()], witnessesMax)
  // Lists come last, and a run asks each second until then. So the cheap comparison is first.
  const late = wrongNodeCounts(first, views)
  if (late.length > 0) return late
  const own = [...views].flatMap(([member, view]) => view.allocations({ member }))
  const byJob = Map.groupBy(own, ({ body }) => body.job)
  const readersOf = (job: JobId): MemberId[] => [
    ...(first.holdersOf(job) ?? []),
    ...asked.filter(
      (member) =>
        holdersIn(setting) === undefined || views.get(member)!.knowledgeOf(job) === 'complete',
    ),
  ]
  const differences = [...new Set([...first.jobIds(), ...byJob.keys()])].flatMap((job) => {
    const expected = (byJob.get(job) ?? []).map((each) => versionIn(views.get(each.member)!, each))
    const differs = (view: ClusterView | undefined): boolean => {
      const held = view
        ?.allocations({ job })
        .filter(({ member, body }) => body.job === job && views.has(member))
      return `${held?.map((each) => versionIn(view!, each)).sort()}` !== `${expected.sort()}`
    }
    return readersOf(job)
      .filter((member) => differs(views.get(member)))
      .map((member) => `S3: ${member} and the hosts of ${job} have different allocations`)
  })
  return [...differences, ...asked.flatMap((member) => wrongCounts(views.get(member)!, views))]
}

function wrongCounts(view: ClusterView, views: ReadonlyMap<MemberId, ClusterView>): string[] {
  const ofJob = (at: ClusterView | undefined, job: JobId): string => {
    const { live, running, healthy } = at?.job(job) ?? {}
    return `${live} ${running} ${healthy}`
  }
  const jobs = view
    .shardedJobs({ prefix: '' })
    .filter((job) => ofJob(view, job) !== ofJob(views.get(view.stewardOf(job)!), job))
  return [...jobs.map((job) => wrongSummary(view, job)), ...wrongNodeCounts(view, views)]
}

function wrongNodeCounts(view: ClusterView, views: ReadonlyMap<MemberId, ClusterView>): string[] {
  const ofNode = (at: ClusterView, host: MemberId): string => {
    const { instances, committed } = at.node(host) ?? {}
    return `${instances} ${committed?.cpu} ${committed?.memory}`
  }
  const hosts = [...views].filter(([host, own]) => ofNode(view, host) !== ofNode(own, host))
  return hosts.map(([host]) => wrongSummary(view, host))
}

function wrongSummary(view: ClusterView, subject: string): string {
  return `S3: ${view.self} has a wrong summary of ${subject}`
}

function versionIn(view: ClusterView, { member, body }: AllocationView): string | undefined {
  return view.newestDot(kinds.allocation.key(member, body.id))
}
