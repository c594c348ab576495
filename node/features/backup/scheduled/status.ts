/** How the status of backups changes when an attempt ends, and what follows from it. */
import { hashText } from '../../../../protocol/base/hash.ts'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { nodeNames } from '../../../api/find.ts'
import { nameOfVolume } from '../bucket/index-file.ts'
import { restoreObstacles } from '../bucket/restore-obstacles.ts'
import { type Attempt, noteLength, notesMax, type Status, savedVolumesMax } from './documents.ts'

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
}

/** The volumes on absent nodes that the newest complete backup has. */
export function restorableVolumes(
  { complete, completeAt }: Status,
  view: ClusterView,
): Restorable | undefined {
  // An earlier release does not update `complete`.
  if (complete === undefined || complete.at !== completeAt) return undefined
  const saved = new Set(complete.volumes)
  const isSaved = (volume: VolumeView): boolean => saved.has(hashOf(nameOfVolume(volume)))
  const absent = view
    .volumes()
    .filter((each) => !each.isNodeHere && isSaved(each))
    .slice(0, savedVolumesMax)
  return {
    backup: complete.id,
    volumes: absent.map(({ id }) => id),
    obstacles: obstaclesOf(
      absent.filter(({ state }) => state !== 'deleted'),
      isSaved,
      view,
    ),
  }
}

/** Agents cannot read the index of a backup, so the current volumes stand for the saved ones. */
function obstaclesOf(
  absent: readonly VolumeView[],
  isSaved: (volume: VolumeView) => boolean,
  view: ClusterView,
): Restorable['obstacles'] {
  if (absent.length === 0) return []
  const nameOf = nodeNames(view)
  const nodes = new Set(
    view.nodes().flatMap(({ id, state }) => (isPresent(state) ? nameOf(id) : [])),
  )
  const jobs = view.jobs().filter(({ spec }) => spec.volumes?.some(({ sharedAs }) => sharedAs))
  return [...new Set(absent.map(({ job }) => job))].flatMap((job) => {
    const held = view.volumes(job).filter(({ state }) => state !== 'deleted')
    const saved = held.filter(isSaved).map((each) => ({ ...each, node: nameOf(each.member) }))
    const [message] = restoreObstacles({ job, spec: view.job(job)?.spec, saved, held, jobs, nodes })
    return message === undefined ? [] : { job, message }
  })
}

export function brief(notes: readonly string[]): string[] {
  const first = notes.slice(0, notesMax - 1).map((note) => note.slice(0, noteLength).toWellFormed())
  return notes.length > first.length ? [...first, `and ${notes.length - first.length} more`] : first
}

function hashOf(name: string): number {
  return hashText(name) >>> 0
}
