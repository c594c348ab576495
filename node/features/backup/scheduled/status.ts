/** How the status of backups changes when an attempt ends, and what follows from it. */
import { hashText } from '../../../../protocol/base/hash.ts'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { nodeNames } from '../../../api/find.ts'
import { nameOfVolume } from '../bucket/index-file.ts'
import { planRestore } from '../restore/plan.ts'
import { type Attempt, noteLength, notesMax, type Status, savedVolumesMax } from './documents.ts'
import { isCurrent } from './volume-plan.ts'

export interface Outcome extends Pick<Attempt, 'state' | 'bytes' | 'problems' | 'live'> {
  /** The names of the volumes whose data it has. */
  readonly saved: readonly string[]
}

export function failure(problem: string): Outcome {
  return { state: 'failed', bytes: 0, problems: [problem], live: [], saved: [] }
}

export function ended(status: Status, outcome: Outcome, endedAt: number): Status {
  const { state, bytes, problems, live, saved } = outcome
  const { waitsFor, ...attempt } = status.last!
  const { reporter = attempt.member, ...rest } = status
  const last = { ...attempt, state, bytes, problems: brief(problems), live: brief(live), endedAt }
  const next = problems.length > 0 ? { ...rest, last, reporter } : { ...rest, last }
  if (state !== 'complete') return { ...next, failures: status.failures + 1 }
  const complete = {
    id: last.id,
    at: last.startedAt,
    volumes: saved.slice(0, savedVolumesMax).map(hashOf),
  }
  return { ...next, failures: 0, completeAt: last.startedAt, complete }
}

/** The node that raises the alert. It stays the same until a backup succeeds, whichever nodes retry. */
export function reporterOf(
  { last, failures, reporter }: Status,
  view: ClusterView,
): MemberId | undefined {
  if (last === undefined) return undefined
  const isFailing =
    last.state === 'running' ? failures > 0 || reporter !== undefined : last.problems.length > 0
  if (!isFailing) return undefined
  const first = reporter ?? last.member
  return isPresent(view.memberState(first)) ? first : view.stewardOf('backups')
}

interface Restorable {
  readonly backup: string
  readonly volumes: string[]
  readonly obstacles: { job: string; message: string }[]
  readonly unchecked: string[]
}

/** Each job costs a dry run. */
const checkedJobsMax = 8

/** The volumes on absent nodes that the newest complete backup has. */
export function restorableVolumes(
  { complete, completeAt }: Status,
  view: ClusterView,
  only?: string,
): Restorable | undefined {
  // An earlier release does not update `complete`.
  if (complete === undefined || complete.at !== completeAt) return undefined
  const saved = new Set(complete.volumes)
  const isSaved = (volume: VolumeView): boolean => saved.has(hashOf(nameOfVolume(volume)))
  const absent = view
    .volumes(only)
    .filter((each) => !each.isNodeHere && isSaved(each))
    .slice(0, savedVolumesMax)
  const jobs = [...new Set(absent.filter(isCurrent).map(({ job }) => job))]
  return {
    backup: complete.id,
    volumes: absent.map(({ id }) => id),
    obstacles: jobs.slice(0, checkedJobsMax).flatMap((job) => {
      const message = obstacleOf(job, isSaved, view)
      return message === undefined ? [] : { job, message }
    }),
    unchecked: jobs.slice(checkedJobsMax),
  }
}

/** Agents cannot read the index of a backup, so the current volumes stand for the saved ones. */
function obstacleOf(
  job: string,
  isSaved: (volume: VolumeView) => boolean,
  view: ClusterView,
): string | undefined {
  const nameOf = nodeNames(view)
  const all = view.volumes(job).filter(isSaved)
  // During a recovery, an instance has no current volume.
  const saved = [...Map.groupBy(all, nameOfVolume).values()]
    .flatMap((same) => (same.some(isCurrent) ? same.filter(isCurrent) : same.slice(0, 1)))
    .map((each) => ({ ...each, node: nameOf(each.member) }))
  return planRestore(view, job, saved).obstacles[0]
}

export function brief(notes: readonly string[]): string[] {
  const first = notes.slice(0, notesMax - 1).map((note) => note.slice(0, noteLength).toWellFormed())
  return notes.length > first.length ? [...first, `and ${notes.length - first.length} more`] : first
}

function hashOf(name: string): number {
  return hashText(name) >>> 0
}
