/**
 * Sees to it that three nodes have each file that a job names, also after one of them is lost, and that other files
 * leave the disk when it is short. Nodes need not talk about it: who cares for a file follows from its SHA-256.
 * A volume snapshot that a newer one has replaced is removed without waiting for that.
 */

import type { MemberId } from '../../../protocol/base/id.ts'
import type { ClusterView, JobSpecs, JobView } from '../../../protocol/contract/view.ts'
import { newestVersionOf } from '../../../protocol/placement/job/deployment.ts'
import { byTerms } from '../../../protocol/placement/state/job-index.ts'
import { filesOfUpgrade } from '../../../protocol/upgrade/progress.ts'
import { freeBytes } from '../../base/archive/room.ts'
import { Controller } from '../../base/controller/controller.ts'
import { artifactLimits } from '../../base/limits.ts'
import { filesNeededBy } from '../../http/job-file/needed-files.ts'
import type { Deletion, DeletionGate } from '../deletions/gate.ts'
import { absentMembers } from '../deletions/versions.ts'
import { type Artifacts, keepersAsked } from './artifacts.ts'
import { type Cluster, carersOf, isCarer, type Wanted } from './peers.ts'
import type { ArtifactStore, KeptFile } from './store.ts'

export interface Cared {
  readonly store: Pick<ArtifactStore, 'list' | 'describe' | 'remove' | 'room'>
  readonly artifacts: Pick<Artifacts, 'obtain'>
  readonly cluster: Pick<Cluster, 'self' | 'members'>
  readonly gate: DeletionGate
  view(): ClusterView
  /** The clock of `usedAt`. */
  now(): number
  isKeptBy(member: MemberId, sha256: string): Promise<boolean | undefined>
}

/** While a new version takes its place, a job also runs the one before. */
type Naming = Pick<JobView, 'spec' | 'activeSpec'>

interface SnapshotArchive {
  readonly volume: string
  readonly namedAt: number
  /** The absences that began before a snapshot first named it. */
  readonly unknownTo: readonly string[]
}

/** A node that restarts is back by then, so nothing is copied because of it. */
const resyncMs = 60_000
/** By then all nodes know of the newer snapshot, so no recovery begins with the older one. */
const replacedKeptMs = 2 * resyncMs
/** A file arrives before the job or the snapshot record that names it. */
const newKeptMs = 2 * resyncMs

export class ArtifactCare {
  readonly controller = new Controller({
    name: 'artifacts',
    resyncMs,
    startDelayMs: resyncMs,
    stuckMs: 24 * 3600_000,
    reconcile: () => this.reconcile(),
  })
  readonly #cared: Cared
  /** The files that are or were part of a snapshot. One that is missed, as in a restart, goes like any unnamed file. */
  #snapshots = new Map<string, SnapshotArchive>()
  /** The absences at the last pass. */
  #absences: readonly string[] = []
  /** The files here that a job has named with a source. They are only a cache. */
  #downloads = new Set<string>()

  constructor(cared: Cared) {
    this.#cared = cared
  }

  /** What cannot be had now is looked for again the next time. */
  async reconcile(): Promise<void> {
    const { artifacts, cluster } = this.#cared
    const members = cluster.members()
    await this.tidy()
    for (const wanted of this.#named().values())
      if (isCarer(cluster.self, wanted.sha256, members, artifactLimits.copies))
        await artifacts.obtain(wanted).catch(() => undefined)
    await this.#removeReplaced(this.#cared.now())
  }

  /** Gets the files that would be lost with the member's machine. Rejects if that fails. */
  async evacuate(member: MemberId): Promise<void> {
    const { artifacts, cluster, view, isKeptBy } = this.#cared
    for (const { sha256, source } of this.#named().values()) {
      if (source !== undefined || (await isKeptBy(member, sha256)) === false) continue
      let isSafe = false
      // A cordoned node may be the next to go.
      for (const other of carersOf(sha256, cluster.members()).slice(0, keepersAsked))
        if (other !== member && other !== cluster.self && !view().node(other)?.cordoned)
          isSafe ||= (await isKeptBy(other, sha256)) === true
      if (!isSafe) await artifacts.obtain({ sha256 })
    }
  }

  async #removeReplaced(now: number): Promise<void> {
    const { store, view, gate } = this.#cared
    const files = await store.list()
    const copied = view()
      .volumes()
      .filter(({ archives }) => archives.length > 0)
    for (const { id, archives } of copied)
      for (const sha256 of archives) {
        const unknownTo = this.#snapshots.get(sha256)?.unknownTo ?? this.#absences
        this.#snapshots.set(sha256, { volume: id, namedAt: now, unknownTo })
      }
    const absences = copied.length > 0 ? absencesIn(view()) : []
    this.#absences = absences
    const here = new Set(files.map(({ sha256 }) => sha256))
    const named = this.#named()
    for (const sha256 of this.#snapshots.keys())
      if (!here.has(sha256) && !named.has(sha256)) this.#snapshots.delete(sha256)
    const stillCopied = new Set(copied.map(({ id }) => id))
    const replaced = files.filter(({ sha256, usedAt }) => {
      const was = this.#snapshots.get(sha256)
      if (was === undefined || named.has(sha256) || !stillCopied.has(was.volume)) return false
      // An absent node may have begun a recovery from a snapshot that it knows.
      if (absences.some((each) => !was.unknownTo.includes(each))) return false
      return now >= Math.max(was.namedAt, usedAt) + replacedKeptMs
    })
    await gate.delete(
      replaced.map((file) => ({
        ...this.#deletionOf(file, 'a newer snapshot has replaced it'),
        quorum: absences.length > 0 ? 'all-but-one' : 'all',
      })),
    )
  }

  #named(): Map<string, Wanted> {
    const view = this.#cared.view()
    const others = [...view.volumes().flatMap(({ archives }) => archives), ...filesOfUpgrade(view)]
    return new Map([
      ...namedIn(jobsWithFiles(view)),
      ...others.map((sha256) => [sha256, { sha256 }] as const),
    ])
  }

  /** Removes what no job names, if the disk is short. */
  async tidy(): Promise<void> {
    const { store, gate, now } = this.#cared
    const files = await store.list()
    if (files.length === 0) return
    const room = await store.room()
    const named = this.#named()
    const isDownload = (sha256: string): boolean =>
      named.has(sha256) ? named.get(sha256)!.source !== undefined : this.#downloads.has(sha256)
    this.#downloads = new Set(files.map(({ sha256 }) => sha256).filter(isDownload))
    const deletions: Deletion[] = []
    for (const file of surplus(
      files.filter(({ sha256 }) => !named.has(sha256)),
      room,
    ))
      if (this.#downloads.has(file.sha256)) await store.remove(file.sha256)
      else if (now() >= file.usedAt + newKeptMs)
        deletions.push(this.#deletionOf(file, 'nothing uses it, and the disk is short'))
    await gate.delete(deletions)
  }

  #deletionOf({ sha256, usedAt }: KeptFile, reason: string): Deletion {
    const { store } = this.#cared
    return {
      kind: 'file',
      name: sha256,
      reason,
      isRoutine: true,
      isStillDue: async () => {
        const file = await store.describe(sha256).catch(() => undefined)
        return file?.usedAt === usedAt && !this.#named().has(sha256)
      },
      carryOut: () => store.remove(sha256),
    }
  }
}

/** Identifies the absence of each absent node. A node that returns gets a new incarnation. */
function absencesIn(view: ClusterView): string[] {
  return absentMembers(view).map((id) => `${id} ${view.node(id)?.incarnation}`)
}

const withFiles = byTerms((job) =>
  namedIn([{ spec: newestVersionOf(job).spec, activeSpec: job.spec }]).size > 0 ? [''] : [],
)

/** Returns the jobs that name any file. */
export function jobsWithFiles(view: ClusterView): JobSpecs[] {
  return view
    .index(withFiles)
    .idsWith('')
    .flatMap((id) => view.specs(id) ?? [])
}

/** The files that jobs name, by SHA-256. */
export function namedIn(jobs: readonly Naming[]): Map<string, Wanted> {
  const named = jobs.flatMap(({ spec, activeSpec }) => [activeSpec, spec]).flatMap(filesNeededBy)
  return new Map(named.map(({ sha256, source }) => [sha256, { sha256, source }]))
}

/** Which of the files that no job names have to go. Those that were used last stay. */
export function surplus(
  files: readonly KeptFile[],
  { free, total }: { readonly free: number; readonly total: number },
): KeptFile[] {
  const oldest = [...files].sort((a, b) => a.usedAt - b.usedAt)
  const kept = files.reduce((sum, { bytes }) => sum + bytes, 0)
  let excess = Math.max(
    kept - total * artifactLimits.cacheShare,
    artifactLimits.freeFactor * freeBytes - free,
  )
  return oldest.filter(({ bytes }) => {
    const isSurplus = excess > 0
    excess -= bytes
    return isSurplus
  })
}
