/**
 * Checks S3 for sharded records, which the root hash leaves out. At rest, each holder of a job has exactly the records
 * that its hosts have. So has each node that calls its view of the job complete.
 */
import type { JobId, MemberId } from '../../protocol/base/id.ts'
import type { AllocationView, ClusterView } from '../../protocol/contract/view.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { shardsKey } from '../../protocol/shards/setting.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { witnesses } from './convergence.ts'

/** So many nodes besides the holders are asked about each job. */
const witnessesMax = 10

export function shardFindings(simulator: Simulator): string[] {
  const up = simulator.up()
  const first = up[0]?.core.view()
  const setting = kinds.shards.read(first?.record(shardsKey)?.body ?? null)
  if (first === undefined || setting === undefined) return []
  const views = new Map(up.map(({ id, core }) => [id, core.view()]))
  const own = [...views].flatMap(([member, view]) => view.allocations({ member }))
  const byJob = Map.groupBy(own, ({ body }) => body.job)
  const asked = witnesses([...views.keys()], witnessesMax)
  const readersOf = (job: JobId): MemberId[] => [
    ...(first.holdersOf(job) ?? []),
    ...asked.filter(
      (member) => setting.holders === null || views.get(member)!.knowledgeOf(job) === 'complete',
    ),
  ]
  return [...new Set([...first.jobIds(), ...byJob.keys()])].flatMap((job) => {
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
}

function versionIn(view: ClusterView, { member, body }: AllocationView): string | undefined {
  return view.newestDot(kinds.allocation.key(member, body.id))
}
