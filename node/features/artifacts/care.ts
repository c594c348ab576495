/**
 * Sees to it that three nodes have each file that a job names, also after one of them is lost, and that other files
 * leave the disk when it is short. Nodes need not talk about it: who cares for a file follows from its SHA-256.
 * A volume snapshot that a newer one has replaced is removed without waiting for that.
 */

import { statfs } from 'node:fs/promises'
import type { ClusterView, JobSpecs, JobView } from '../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import { newestVersionOf } from '../../../protocol/placement/job/deployment.ts'
import { byTerms } from '../../../protocol/placement/state/job-index.ts'
import { freeBytes } from '../../base/archive/room.ts'
import { Controller } from '../../base/controller/controller.ts'
import { artifactLimits } from '../../base/limits.ts'
import { filesNeededBy } from '../../http/job-file/needed-files.ts'
import type { Artifacts } from './artifacts.ts'
import { type Cluster, isCarer, type Wanted } from './peers.ts'
import type { ArtifactStore, KeptFile } from './store.ts'

export interface Cared {
  readonly store: ArtifactStore
  readonly artifacts: Artifacts
  readonly cluster: Cluster
  /** All jobs, whether they run or wait. */
  jobs(): readonly Naming[]
  /** The SHA-256 of files that make up copies of volumes, and of those that an upgrade needs. */
  archives?(): readonly string[]
  volumes?(): readonly Pick<VolumeView, 'id' | 'archives'>[]
  /** Whether this node reaches more than half of the nodes. */
  isInMajority?(): boolean
}

/** While a new version takes its place, a job also runs the one before. */
type Naming = Pick<JobView, 'spec' | 'activeSpec'>

/** A node that restarts is back by then, so nothing is copied because of it. */
const resyncMs = 60_000
/** By then all nodes know of the newer snapshot, so no recovery begins with the older one. */
const replacedKeptMs = 2 * resyncMs

export class ArtifactCare {
  readonly controller = new Controller({
    name: 'artifacts',
    resyncMs,
    startDelayMs: resyncMs,
    stuckMs: 24 * 3600_000,
    reconcile: () => this.reconcile(),
  })
  readonly #cared: Cared
  /** The files here that were part of a snapshot. One that is missed, as in a restart, goes like any unnamed file. */
  #snapshots = new Map<string, { readonly volume: string; readonly namedAt: number }>()

  constructor(cared: Cared) {
    this.#cared = cared
  }

  /** What cannot be had now is looked for again the next time. */
  async reconcile(now = Date.now()): Promise<void> {
    const { artifacts, cluster } = this.#cared
    const members = cluster.members()
    const named = this.#named()
    await this.tidy(named).catch(() => undefined)
    for (const wanted of named.values())
      if (isCarer(cluster.self, wanted.sha256, members, artifactLimits.copies))
        await artifacts.obtain(wanted).catch(() => undefined)
    await this.#removeReplaced(now).catch(() => undefined)
  }

  async #removeReplaced(now: number): Promise<void> {
    const { store, volumes = () => [], isInMajority = () => false } = this.#cared
    const files = await store.list()
    const copied = volumes().filter(({ archives }) => archives.length > 0)
    for (const { id, archives } of copied)
      for (const sha256 of archives) this.#snapshots.set(sha256, { volume: id, namedAt: now })
    const here = new Set(files.map(({ sha256 }) => sha256))
    this.#snapshots = new Map([...this.#snapshots].filter(([sha256]) => here.has(sha256)))
    // The other side of a partition knows no newer snapshot, and may have failed over to this one.
    if (!isInMajority()) return
    const named = this.#named()
    const stillCopied = new Set(copied.map(({ id }) => id))
    for (const { sha256, usedAt } of files) {
      const was = this.#snapshots.get(sha256)
      if (was === undefined || named.has(sha256) || !stillCopied.has(was.volume)) continue
      if (now >= Math.max(was.namedAt, usedAt) + replacedKeptMs) await store.remove(sha256)
    }
  }

  #named(): Map<string, Wanted> {
    const { jobs, archives = () => [] } = this.#cared
    const copies = archives().map((sha256) => [sha256, { sha256 }] as const)
    return new Map([...namedIn(jobs()), ...copies])
  }

  /** Removes what no job names, if the disk is short. */
  async tidy(named: ReadonlyMap<string, Wanted> = this.#named()): Promise<void> {
    const { store } = this.#cared
    const files = await store.list()
    if (files.length === 0) return
    const { bavail, bsize, blocks } = await statfs(store.directory)
    const room = { free: bavail * bsize, total: blocks * bsize }
    const others = files.filter(({ sha256 }) => !named.has(sha256))
    for (const { sha256 } of surplus(others, room)) await store.remove(sha256)
  }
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
