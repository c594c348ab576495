/** The overview: whether all is well, and if not, what is worst. */

import type { BriefJob as Job } from '../../api/jobs.ts'
import type { Node } from '../../api/nodes.ts'
import { counted, duration } from '../../client/units.ts'
import { caller } from '../data/caller.ts'
import { jobs, nodes } from '../data/cluster.ts'
import { instead } from '../data/instead.ts'
import { staleMs } from '../data/link.ts'
import { fullest, quantityOf, totalsOf } from '../nodes/totals.ts'
import { ConflictList } from '../parts/conflicts.tsx'
import { Opening } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import { Agreement } from './agreement.tsx'
import { BestAdvice } from './best-advice.tsx'
import { Capacity } from './capacity.tsx'
import { DeletionList } from './deletions.tsx'
import { Failures } from './failures.tsx'
import { FirstSteps } from './first-steps.tsx'
import { headline } from './headline.ts'
import { LastEvents } from './last-events.tsx'
import './overview.css'
import { alerts, ProblemList } from './problems.tsx'
import { WorstJobs } from './worst-jobs.tsx'

export function OverviewPage() {
  const [allNodes, allJobs] = [nodes.value.value, jobs.value.value]
  if (allNodes === undefined || allJobs === undefined) return <Opening>Loading…</Opening>
  const seesAll = instead.value === undefined && caller.value.value?.folders === null
  const deletions = seesAll && <DeletionList />
  if (allJobs.length === 0)
    return (
      <>
        <FirstSteps nodes={allNodes} />
        {seesAll && <ProblemList />}
        <ConflictList />
        {deletions}
      </>
    )
  return (
    <>
      <Headline nodes={allNodes} jobs={allJobs} />
      {seesAll && <ProblemList />}
      {instead.value === undefined && <ConflictList />}
      <Capacity nodes={allNodes} />
      <div class="cols work">
        <WorstJobs jobs={allJobs} />
        <LastEvents />
      </div>
      <div class="cols thirds">
        {instead.value === undefined && <Failures />}
        <Agreement />
        {instead.value === undefined && <BestAdvice />}
      </div>
      {deletions}
    </>
  )
}

function Headline({ nodes, jobs }: { nodes: readonly Node[]; jobs: readonly Job[] }) {
  // The list of jobs is newer for the other problems.
  const problems = instead.value === undefined ? alerts.value.value?.problems : undefined
  const general = problems?.find(({ job, node }) => (job ?? node) === undefined)
  const { state, say, more, link } = headline(nodes, jobs, general?.say)
  const totals = totalsOf(nodes)
  const full = quantityOf(totals, fullest(totals)).allocated
  const size = `${counted(jobs.length, 'job')} on ${counted(nodes.length, 'node')}, ${full} % reserved.`
  const age = staleMs.value
  const isOld = age !== undefined && state === 'healthy'
  return (
    <Opening
      more={[...more, size].join(' ')}
      actions={
        link && (
          <a class="btn main" href={link}>
            View details
          </a>
        )
      }
    >
      <StateShape state={state} /> {isOld ? `The cluster was healthy ${duration(age)} ago.` : say}
    </Opening>
  )
}
