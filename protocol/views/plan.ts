/**
 * What submitting a job would do, without doing it. The command's own rule decides whether the job is taken and what is
 * written, and the job is then read from these records as if they were there.
 */

import { type Millis, stampAt } from '../base/id.ts'
import type { Write } from '../commands/command.ts'
import { keepsCount } from '../commands/job.ts'
import type { Requests } from '../commands/requests.ts'
import type { PlannedSlot, PlanView } from '../contract/plan.ts'
import type { Problem } from '../contract/request.ts'
import { deployed, newestVersionOf } from '../placement/job/deployment.ts'
import { missingDocument } from '../placement/job/documents.ts'
import { countOf, type Job, jobRevision, readJob } from '../placement/job/job.ts'
import { securityViolation } from '../placement/job/security-level.ts'
import type { Placement } from '../placement/placement.ts'
import type { Written } from '../placement/state/context.ts'
import { nextTimes } from '../placement/timetable/timetable.ts'
import { awaitedBy } from '../records/job/dependencies.ts'
import type { ResolvedImages } from '../records/job/images.ts'
import { kinds } from '../records/kinds.ts'
import type { Reason } from '../records/reasons.ts'
import type { Replica } from '../replication/replica.ts'
import type { Timekeeper } from '../timekeeping/timekeeper.ts'

interface Sources {
  readonly replica: Replica
  readonly placement: Placement
  readonly requests: Requests
  readonly now: () => Millis
  /** The cluster's time. */
  readonly time: () => Millis
  readonly timekeeper: Pick<Timekeeper, 'scheduleLagMs'>
}

const timesShown = 3

/** Returns the problem for which the job would be refused. */
export function viewPlan(
  spec: unknown,
  ifMatch: string | null,
  sources: Sources,
  images: ResolvedImages = {},
): PlanView | { readonly problem: Problem } {
  const { placement, replica, requests, now } = sources
  const clocks = sources.time() - sources.timekeeper.scheduleLagMs
  const command = { type: 'submit-job', mode: 'upsert', spec, ifMatch, copies: null } as const
  const outcome = requests.foresee({ ...command, images }, now())
  if ('problem' in outcome) return outcome
  const { id } = spec as { readonly id: string }
  const held = placement.inventory.job(id)
  const writes = 'writes' in outcome ? outcome.writes : []
  const job = writes.length === 0 ? held! : foreseenJob(id, writes, sources)
  const records = {
    read: (key: string) => replica.get(key),
    versions: (key: string) => replica.versions(key),
  }
  const isAwaiting = placement.steward.evaluator.awaitedJob(job, now()) !== undefined
  const missing =
    securityViolation(job, records) ??
    missingDocument(job, records) ??
    (isAwaiting ? comeFirst(job) : undefined)
  const slots = placement.dryRun(job, now())
  return {
    effect: held === undefined ? 'create' : writes.length === 0 ? 'none' : 'change',
    from: held && {
      version: held.version,
      revision: jobRevision(newestVersionOf(held).version, replica.get(kinds.count.key(id))),
      count: held.count,
      spec: held.spec,
      images: held.images,
    },
    takenBack: held?.deployment?.reverted?.version,
    to: { ...newestVersionOf(job).spec, count: countOf(job) },
    images: newestVersionOf(job).images,
    keepsCount: keepsCount(spec, held),
    endsPause: writes.length > 0 && held?.deployment?.isPaused === true,
    nextTimes: job.spec.schedule ? nextTimes(job.spec.schedule, clocks, timesShown) : [],
    slots: missing === undefined ? slots : slots.map((each) => awaiting(each, missing)),
  }
}

/**
 * No instance is started or replaced before the secrets of the job are set, and the others before it have ended. If no
 * node can take it, that is shown instead, because it would still wait afterwards.
 */
function awaiting(slot: PlannedSlot, missing: Reason): PlannedSlot {
  if (slot.fitsNowhere && slot.waitsFor !== undefined) return slot
  const { fitsNowhere: _, ...rest } = slot
  const isStarted = slot.action === 'start' || slot.action === 'replace'
  return isStarted ? { ...rest, to: undefined, waitsFor: missing.message, cause: missing } : slot
}

/** How far the others are is left out: they may be submitted together with this one. */
function comeFirst({ spec }: Job): Reason {
  const jobs = awaitedBy(spec)
  const message =
    jobs.length === 1 ? `depends on job ${jobs[0]}` : `depends on jobs ${jobs.join(', ')}`
  return { code: 'waiting-for-job', message }
}

export function viewRollback(job: string, version: string | null, { requests, now }: Sources) {
  const command = { type: 'roll-back-job', job, version, ifMatch: null, copies: null } as const
  const outcome = requests.foresee(command, now())
  const written =
    'writes' in outcome && outcome.writes.find(({ key }) => key === kinds.spec.key(job))
  return written ? kinds.spec.read(written.body)?.spec : undefined
}

function foreseenJob(id: string, writes: readonly Write[], { replica, now }: Sources): Job {
  const stamp = Math.max(stampAt(now()), (replica.get(kinds.spec.key(id))?.stamp ?? 0) + 1)
  const written = new Map(
    writes.map(({ key, body }): [string, Written] => [
      key,
      { author: replica.self, counter: 0, stamp, body },
    ]),
  )
  const records = {
    read: (key: string) => written.get(key) ?? replica.get(key),
    versions: (key: string) => [
      ...(written.has(key) ? [written.get(key)!] : []),
      ...replica.versions(key),
    ],
  }
  return deployed(readJob(records, id)!, records)
}
