/** The id of a job as a link. Its folder is quieter than its name. */
import { linkTo } from '../data/address.ts'

export function JobName({ id }: { id: string }) {
  const end = id.lastIndexOf('/') + 1
  return (
    <a href={linkTo('jobs', id)}>
      <span class="dir">{id.slice(0, end)}</span>
      <b>{id.slice(end)}</b>
    </a>
  )
}

/** Links to the first `max` jobs, and counts the others. */
export function JobLinks({ jobs, max }: { jobs: readonly string[]; max: number }) {
  return (
    <>
      {jobs.slice(0, max).map((job, i) => (
        <span key={job}>
          {i > 0 && ', '}
          <a href={linkTo('jobs', job)}>{job}</a>
        </span>
      ))}
      {jobs.length > max && ` and ${jobs.length - max} more`}
    </>
  )
}
