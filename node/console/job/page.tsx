/** All jobs, or one of them: whether it serves, why it does not go on, and where its instances are. */

import { useEffect, useMemo, useRef } from 'preact/hooks'
import { address, setQuery } from '../data/address.ts'
import { useLive } from '../data/live.ts'
import { JobList } from '../jobs/list.tsx'
import { ConflictList } from '../parts/conflicts.tsx'
import { Opening } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import { leadsTo } from '../routes/condition.ts'
import { RoutesSection } from '../routes/table.tsx'
import { Autoscaling } from './autoscale.tsx'
import { Decisions } from './decisions.tsx'
import { Dock } from './dock.tsx'
import { EndedPage, EndedSection } from './ended.tsx'
import { type Facts, followFacts, followUse } from './facts.ts'
import { headline } from './headline.ts'
import { InstanceDetails } from './instance-details.tsx'
import { InstanceTable } from './instance-table.tsx'
import { chooseInstance, type Instance, listInstances, nameInText } from './instances.ts'
import { TaskSpecs } from './tasks.tsx'
import { JobUsageSection } from './usage.tsx'
import './job.css'
import { failedOf } from './failure.ts'
import { LastWords } from './last-words.tsx'
import { Relations } from './relations.tsx'
import { Rollout } from './rollout.tsx'
import { Runs } from './runs.tsx'
import { StoppedJob } from './stopped-job.tsx'
import { Versions } from './versions.tsx'
import { WhyThere } from './why-there.tsx'

export function JobsPage({ id }: { id: string }) {
  if (id === '') return <JobList />
  const ended = address.value.query.get('ended')
  return ended ? <EndedPage key={ended} id={id} allocation={ended} /> : <JobPage id={id} />
}

function JobPage({ id }: { id: string }) {
  const facts = useMemo(() => followFacts(id), [id])
  const known = useLive(facts)
  const error = facts.error.value
  if (error?.status === 404)
    return (
      <>
        <StoppedJob id={id} onStart={facts.refresh} />
        <EndedSection job={id} />
      </>
    )
  if (error !== undefined && known === undefined)
    return <Opening more={error.message}>Cannot load {id}.</Opening>
  if (known === undefined) return <Opening>Loading…</Opening>
  return <Present facts={known} refresh={facts.refresh} explain={facts.explain} />
}

interface PresentProps {
  readonly facts: Facts
  readonly refresh: () => void
  readonly explain: (slot: number) => void
}

function Present({ facts, refresh, explain }: PresentProps) {
  const { job } = facts
  const instances = listInstances(facts)
  const use = useMemo(() => followUse(job.id), [job.id])
  const uses = useLive(use)
  const last = useRef<Instance | undefined>(undefined)
  const chosen = chooseInstance(instances, address.value.query.get('instance'), last.current)
  last.current = chosen
  const slot = chosen?.slot?.slot
  useEffect(() => explain(slot ?? 0), [slot])
  const { state, say, more } = headline(facts, instances)
  const failed = state === 'failing' ? failedOf(facts, instances) : undefined
  return (
    <>
      <Opening
        more={more.filter((part) => part !== '').join(' ')}
        actions={<Decisions facts={facts} state={state} refresh={refresh} />}
      >
        <StateShape state={state} /> {say}
      </Opening>
      {failed && <LastWords failed={failed} />}
      <ConflictList job={job.id} />
      <Rollout facts={facts} state={state} />
      <div class="job-parts">
        <div class="main-part">
          {job.schedule === undefined && job.state !== 'ready' ? (
            <InstanceTable
              {...{ job, instances, uses, refresh }}
              chosen={chosen}
              choose={(instance) => setQuery({ instance: instance.id })}
            />
          ) : (
            <Runs job={job} />
          )}

          {job.services.length > 0 && <RoutesSection matches={(route) => leadsTo(route, job)} />}
          <JobUsageSection job={job.id} />
          <EndedSection job={job.id} />
          <Versions facts={facts} refresh={refresh} />
        </div>
        <div class="side-part">
          <TaskSpecs job={job} />
          {job.autoscale && <Autoscaling job={job} refresh={refresh} />}
          {chosen?.allocation && <InstanceDetails job={job} instance={chosen} refresh={refresh} />}
          {chosen?.slot && <WhyThere slot={chosen.slot} name={nameInText(chosen)} />}

          <Relations job={job} />
        </div>
      </div>
      <Dock job={job} chosen={chosen} failed={failed} instances={instances} />
    </>
  )
}
