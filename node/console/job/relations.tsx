/** The jobs that this one waits for before it begins, and those that wait for it, and how they are. */
import type { BriefJob, Job } from '../../api/jobs.ts'
import { jobs } from '../data/cluster.ts'
import { calmWordOf, conditionOf } from '../jobs/condition.ts'
import { JobName } from '../parts/job-name.tsx'
import { Section } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'

/** As many as one reads. The list of jobs has all. */
const shownMax = 20

export function Relations({ job }: { job: Job }) {
  const all = jobs.value.value ?? []
  const later = all.filter(({ awaits }) => awaits?.includes(job.id)).map(({ id }) => id)
  const keepers = job.spec.reserved?.map((each) => each.job) ?? []
  const known = new Map(all.map((each) => [each.id, each]))
  return (
    <>
      <Related title="Dependencies" ids={job.awaits ?? []} known={known} />
      <Related title="Uses capacity reserved by" ids={keepers} known={known} />
      <Related title="Dependents" ids={later} known={known} />
    </>
  )
}

interface RelatedProps {
  readonly title: string
  readonly ids: readonly string[]
  readonly known: ReadonlyMap<string, BriefJob>
}

function Related({ title, ids, known }: RelatedProps) {
  if (ids.length === 0) return null
  return (
    <Section title={title}>
      <ul class="related">
        {ids.slice(0, shownMax).map((id) => {
          const job = known.get(id)
          const { state, text } = job ? conditionOf(job) : missing
          return (
            <li key={id}>
              <StateShape state={state} /> <JobName id={id} />
              <span class="quiet">{text || (job && calmWordOf(job))}</span>
            </li>
          )
        })}
      </ul>
    </Section>
  )
}

const missing = { state: 'waiting', text: 'not found' } as const
