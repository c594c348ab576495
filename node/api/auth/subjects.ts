/** Finds what a request is about, and refuses it unless all of that is in the folders of the caller. */

import { check } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import type { Grant } from '../../../protocol/records/access-token.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { Subject } from '../../http/need.ts'
import { RequestProblem } from '../../http/problem.ts'
import { specOf } from '../../tasks/instance-spec.ts'
import { isConfined, requireCovered } from './caller.ts'
import {
  foreignTo,
  nameOfEngineVolume,
  requireEntryAllowed,
  requireJobAllowed,
} from './job-reach.ts'

export interface Asked {
  readonly params: { readonly [name: string]: string | undefined }
  readonly body: unknown
}

type Fields = { readonly [name: string]: unknown }

/** Each returns names that are in some folder, and undefined for a thing that is not there. */
const finders: { readonly [subject in Subject]: (asked: Asked, view: ClusterView) => unknown[] } = {
  name: ({ params }) => [params.id ?? params.name],
  allocation: ({ params }, view) => [view.allocation(params.id!)?.body.job],
  inside: (asked, view) => finders.allocation(asked, view),
  volume: ({ params }, view) => [view.volumes().find(({ id }) => id === params.id)?.job],
  gift: (asked, view) => [...finders.volume(asked, view), String(fieldsOf(asked.body).job)],
  spec: ({ params, body }) => [params.id ?? fieldsOf(body).id],
  rollback: ({ params }) => [params.id],
  changes: ({ body }) => Object.keys(fieldsOf(body)),
  'engine-volume': ({ params }) => [nameOfEngineVolume(params.name!)],
  own: () => [],
  shared: () => [],
  cluster: () => [],
}

function fieldsOf(body: unknown): Fields {
  return typeof body === 'object' && body !== null ? (body as Fields) : {}
}

/** Returns the jobs, secrets and variables that the request is about. */
export function namesOf(subject: Subject, asked: Asked, view: ClusterView): string[] {
  return finders[subject](asked, view).filter((name) => typeof name === 'string')
}

/** Returns the jobs, and those whose volumes or capacity they use. In a path, only jobs have an `id`. */
export function jobsOf(subject: Subject, asked: Asked, view: ClusterView): string[] {
  const isOther = subject === 'changes' || (subject === 'name' && asked.params.id === undefined)
  if (isOther) return []
  const { volumes = [], reserved = [] } = jobOf(subject, asked, view) ?? {}
  return [
    ...namesOf(subject, asked, view),
    ...volumes.flatMap(({ sharedAs, from }) => sharedAs ?? from ?? []),
    ...reserved.map(({ job }) => job),
  ]
}

/** Returns what a refused request is about, and what its job names in the folders of others. */
export function attemptedBy(
  grant: Grant,
  subject: Subject,
  asked: Asked,
  view: ClusterView,
): string[] {
  const job = subject === 'inside' ? undefined : jobOf(subject, asked, view)
  return [
    ...namesOf(subject, asked, view),
    ...(job ? foreignTo(grant, job).map(({ name }) => name) : []),
  ]
}

export function requireSubject(grant: Grant, subject: Subject, asked: Asked, view: ClusterView) {
  if (!isConfined(grant)) return
  if (subject === 'spec') requireSpec(grant, asked)
  for (const name of finders[subject](asked, view)) {
    // The route would say so, too. But by then this agent may have heard of it.
    if (typeof name !== 'string') throw absent(subject, asked)
    requireCovered(grant, name)
  }
  const earlier = subject === 'rollback' && jobOf(subject, asked, view)
  if (earlier) requireJobAllowed(grant, earlier)
  if (subject === 'inside') requireEntryAllowed(grant, view, view.allocation(asked.params.id!)!)
}

function absent(subject: Subject, { params }: Asked): RequestProblem {
  const kind = subject === 'volume' || subject === 'gift' ? 'volume' : 'allocation'
  return new RequestProblem('not-found', `no ${kind} ${params.id}`)
}

/** Returns the job that the request submits or enters. */
export function jobOf(subject: Subject, asked: Asked, view: ClusterView): JobSpec | undefined {
  if (subject === 'spec') {
    const checked = checkSpec(asked)
    return checked.ok ? checked.value : undefined
  }
  if (subject === 'rollback') {
    const { version } = fieldsOf(asked.body)
    return view.rollbackOf(asked.params.id!, typeof version === 'string' ? version : null)
  }
  const entered = subject === 'inside' ? view.allocation(asked.params.id!) : undefined
  return entered && (specOf(view, entered) ?? view.job(entered.body.job)?.spec)
}

function checkSpec({ params: { id }, body }: Asked) {
  return check(submittedJobSchema, { ...(id !== undefined && { id }), ...fieldsOf(body) })
}

function requireSpec(grant: Grant, asked: Asked): void {
  const checked = checkSpec(asked)
  if (!checked.ok)
    throw new RequestProblem('invalid', 'the job is not valid', { issues: checked.issues })
  requireJobAllowed(grant, checked.value)
}
