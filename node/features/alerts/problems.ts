/** The problems that cause alerts. They are findings of the doctor's own rules, from the replicated state alone. */

import type { JobId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { ClusterView, JobView } from '../../../protocol/contract/view.ts'
import type { CheckSpec } from '../../../protocol/records/job/check.ts'
import { awaitedBy } from '../../../protocol/records/job/dependencies.ts'
import { durationMs } from '../../../protocol/records/job/duration.ts'
import { jobAsList } from '../../api/whole-cluster.ts'
import { flatMapInSlices } from '../../base/slices.ts'
import { allFindings } from '../doctor/diagnose.ts'
import { type Facts, type Finding, patientOf } from '../doctor/rules/facts.ts'
import { failedVersions } from '../doctor/rules/jobs.ts'

export interface ProblemSources {
  view(): ClusterView
  /** What the view does not show. */
  moreFacts(): Promise<Pick<Facts, 'backups' | 'expiring'>>
}

const diskCauses = ['disk-low', 'disk-full', 'disk-hung']
const causes: ReadonlySet<string> = new Set([
  'job-down',
  'version-failed',
  'quarantined',
  'service-degraded',
  'down',
  'quorum-lost',
  'quorum-at-risk',
  'backup-stale',
  'certificate-expiring',
  ...diskCauses,
])
/** An update that stops its instance first gets this long, before that counts as an outage. */
const updateMs = 120_000
/** `up --atomic` replaces a failed version at once. The sender still has to see it. */
const justFailedMs = 20_000

/** Names a problem for as long as it lasts. */
export function keyOf({ cause, job, host, node }: Finding): string {
  return `${cause} ${job ?? host ?? node ?? ''}`
}

export class Problems {
  readonly #sources: ProblemSources
  readonly #follower: ReturnType<ClusterView['follow']>
  /** Only these and the changed jobs are read. */
  readonly #unwell = new Set<JobId>()

  constructor(sources: ProblemSources) {
    this.#sources = sources
    this.#follower = sources.view().follow()
  }

  async list(): Promise<Finding[]> {
    const more = await this.#sources.moreFacts()
    const jobs = await this.#unwellJobs()
    const view = this.#sources.view()
    const findings = allFindings({
      ...more,
      jobs,
      nodes: view.nodes().map(patientOf),
      quorum: view.quorum(),
      isLocked: undefined,
      now: view.time(),
    })
    return findings.filter(({ cause }) => causes.has(cause))
  }

  /** Failed releases that a newer version has just replaced. It must be called after `list`. */
  justFailed(): Finding[] {
    const view = this.#sources.view()
    const jobs = [...this.#unwell]
      .flatMap((id) => jobAsList(view, id))
      .flatMap((job) => {
        const deployment = replacedFailure(view, job)
        return deployment === undefined ? [] : { ...job, deployment }
      })
    return failedVersions({ jobs })
  }

  isPlanned({ cause, job }: Finding): boolean {
    const view = this.#sources.view()
    const { deployment, troubled, spec } = (cause === 'job-down' && view.job(job!)) || {}
    if (deployment?.state !== 'running' || troubled) return false
    const awaited = awaitedBy(spec!).map((id) => view.job(id))
    if (awaited.some((it) => it?.spec.type === 'batch' && it.live > 0)) return true
    return view.time() < deployment.submittedAt + updateMs
  }

  /** A service in a crash loop is healthy for moments. Its outage counts on until an instance is stable. */
  mayRecur({ cause, job }: Finding): boolean {
    const found = cause === 'job-down' ? this.#sources.view().job(job!) : undefined
    return found !== undefined && found.troubled > 0 && found.proven === 0
  }

  /** A problem can leave the list while it lasts: a restart hides it, or its node no longer reports. */
  isOver({ cause, job, node }: Finding): boolean {
    const view = this.#sources.view()
    const found = job === undefined ? undefined : view.job(job)
    if (cause === 'job-down') return !view.specs(job!)?.count || (found?.healthy ?? 0) > 0
    if (cause === 'service-degraded') return found === undefined || hasBeenChecked(view, found)
    if (cause === 'version-failed') return !hasFailedVersion(found)
    if (cause === 'quorum-at-risk') return view.minority() === undefined
    if (!diskCauses.includes(cause)) return true
    const named = view.nodes().filter(({ body }) => body?.name === node)
    const present = named.find(({ state }) => isPresent(state))
    if (present === undefined) return !named.some(({ isMissing }) => isMissing)
    return !present.body!.conditions?.some(({ code }) => diskCauses.includes(code))
  }

  #unwellJobs(): Promise<JobView[]> {
    const view = this.#sources.view()
    const changes = this.#follower.take()
    for (const id of changes?.jobs ?? view.jobIds()) this.#unwell.add(id)
    for (const member of changes?.members ?? []) {
      for (const { body } of view.allocations({ member })) this.#unwell.add(body.job)
      for (const id of view.shardedJobs({ member })) this.#unwell.add(id)
    }
    return flatMapInSlices([...this.#unwell].sort(), (id) => {
      const unwell = jobAsList(view, id).filter(
        (job) => isUnwell(job) || replacedFailure(view, job),
      )
      if (unwell.length === 0) this.#unwell.delete(id)
      return unwell
    })
  }
}

/** A task that has just started raises no alert, because its check has not failed often enough yet. */
function hasBeenChecked(view: ClusterView, { id, activeSpec, healthy, count }: JobView): boolean {
  const checks = activeSpec.tasks
    .flatMap((task) => task.checks)
    .filter((each) => each.for === 'alert')
  if (checks.length === 0) return true
  const since = view.time() - Math.max(...checks.map(firstFailureMs))
  const tasks = view
    .allocations({ job: id })
    .flatMap(({ state, body }) => (state === 'running' ? body.tasks : []))
  return healthy >= count && tasks.every(({ startedAt }) => (startedAt ?? 0) <= since)
}

function firstFailureMs({ delay = '0s', grace, failures, interval, timeout }: CheckSpec): number {
  const runMs = durationMs(interval) + durationMs(timeout)
  return Math.max(durationMs(delay), durationMs(grace)) + failures * runMs
}

function replacedFailure(view: ClusterView, job: JobView): JobView['deployment'] {
  if (view.time() > (job.deployment?.submittedAt ?? 0) + justFailedMs) return undefined
  const [, deployment] = view.deployments(job.id)
  return hasFailedVersion({ deployment }) ? deployment : undefined
}

function hasFailedVersion(job: Pick<JobView, 'deployment'> | undefined): boolean {
  return job?.deployment?.state === 'reverted' || job?.deployment?.state === 'failed'
}

function isUnwell(job: JobView): boolean {
  const lacksInstance = job.spec.type !== 'batch' && job.healthy < job.count
  return (
    lacksInstance ||
    hasFailedVersion(job) ||
    job.quarantine !== undefined ||
    job.alert !== undefined
  )
}
