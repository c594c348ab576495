/**
 * Follows the jobs that the rules of this node depend on. Those are the local ones, or all while the cluster has a
 * restriction. Only jobs that have changed are read again.
 */

import type { JobId } from '../../../protocol/base/id.ts'
import { isSameContent, type Value } from '../../../protocol/base/value.ts'
import type { Changes, Follower } from '../../../protocol/contract/changes.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { hasRestrictions } from '../../../protocol/network-policy/own-rules.ts'
import { openEndedPorts, readWorkload } from '../../../protocol/network-policy/read-workload.ts'
import { selectorOf } from '../../../protocol/network-policy/selected-jobs.ts'
import type { Folder, Workload } from '../../../protocol/network-policy/workload.ts'
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import type { Labels } from '../../../protocol/records/job/label-match.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { topFolder } from '../../../protocol/records/network-policy.ts'
import { byService, serviceOfKey } from '../../../protocol/views/service.ts'
import { flatMapInSlices, forEachInSlices } from '../../base/slices.ts'
import { HeldBlocks } from './held-blocks.ts'

/** Returns the labels of a folder, which come from its Kubernetes namespace. */
export type FolderLabels = (folder: string) => Labels

interface HeldFolder {
  labels: Labels
  readonly workloads: Map<JobId, Workload>
}

export class Workloads {
  readonly blocks = new HeldBlocks()
  readonly #view: ClusterView
  readonly #follower: Follower
  readonly #loadLabels: () => Promise<FolderLabels>
  readonly #folders = new Map<string, HeldFolder>()
  #labelsOf: FolderLabels | undefined
  /** The service addresses of these jobs depend on other jobs. */
  #moved: readonly JobId[] = []
  #isComplete = false
  #isRestricting = false

  constructor(view: ClusterView, loadLabels: () => Promise<FolderLabels>) {
    this.#view = view
    this.#follower = view.follow()
    this.#loadLabels = loadLabels
  }

  /** Whether anything in the cluster is under a policy. */
  get isRestricting(): boolean {
    return this.#isRestricting
  }

  close(): void {
    this.#follower.close()
  }

  folders(): Folder[] {
    return [...this.#folders].map(([name, { labels, workloads }]) => {
      const all = [...workloads.values()]
      const isGuarded = all.some(({ restrictions }) => restrictions.ingress.length > 0)
      const openEnded = isGuarded ? openEndedPorts(this.#view, name) : []
      return { name, labels, workloads: all, openEnded }
    })
  }

  /** Resolves with the sharded jobs to which the node has to subscribe, as of the last update. */
  async selected(): Promise<JobId[]> {
    const sharded = new Set(this.#isRestricting ? this.#view.shardedJobs({ prefix: '' }) : [])
    if (sharded.size === 0) return []
    const folders = this.folders()
    const selects = selectorOf(this.#view, folders)
    const all = folders.flatMap((folder) =>
      folder.workloads.map((workload) => ({ folder, workload })),
    )
    return await flatMapInSlices(all, ({ folder, workload }) =>
      sharded.has(workload.id) && selects(folder, workload) ? [workload.id] : [],
    )
  }

  /** Resolves with whether anything has changed. Two updates must not overlap. */
  async update(): Promise<boolean> {
    const taken = this.#follower.take()
    const isQuiet =
      taken !== undefined && taken.keys.size + taken.jobs.size + taken.members.size === 0
    if (isQuiet && this.#isComplete) return false
    const [wasRestricting, wasComplete] = [this.#isRestricting, this.#isComplete]
    this.#isComplete = false
    this.#isRestricting = hasRestrictions(this.#view)
    const changes = wasComplete && wasRestricting === this.#isRestricting ? taken : undefined
    let hasChanged =
      changes === undefined || (this.#isRestricting && [...changes.keys].some(serviceOfKey))
    if (this.blocks.update(this.#view, changes?.members)) hasChanged = true
    await forEachInSlices(changes ? this.#concernedBy(changes) : this.#everything(), (id) => {
      if (this.#read(id)) hasChanged = true
    })
    const mayBeRelabelled = hasChanged || [...changes!.keys].some(isDocument)
    if (mayBeRelabelled && (await this.#readLabels())) hasChanged = true
    this.#isComplete = true
    return hasChanged
  }

  #everything(): Set<JobId> {
    const held = [...this.#folders.values()].flatMap(({ workloads }) => [...workloads.keys()])
    if (!this.#isRestricting) return new Set([...held, ...this.#jobsOn(this.#view.self)])
    return new Set([...held, ...this.#view.jobIds(), ...this.#view.placedJobIds()])
  }

  #jobsOn(member: string): JobId[] {
    return this.#view.allocations({ member }).map(({ body }) => body.job)
  }

  #concernedBy({ keys, jobs, members }: Changes): Set<JobId> {
    const { self } = this.#view
    if (!this.#isRestricting) {
      const isOwn = (key: string) => key.startsWith(`${kinds.allocation.prefix}${self}/`)
      const isAnyHeld = [...jobs].some((id) => this.#folders.get(folderOf(id))?.workloads.has(id))
      return members.has(self) || isAnyHeld || [...keys].some(isOwn)
        ? this.#everything()
        : new Set()
    }
    const before = this.#moved
    this.#moved = this.#view.movedAddresses().map(({ job }) => job)
    const ofMembers = [...members].flatMap((member) => this.#jobsOn(member))
    const ofPolicies = [...keys].flatMap((key) => this.#restrictedBy(key))
    const ofServices = [...keys].flatMap((key) => this.#offering(key))
    return new Set([...jobs, ...before, ...this.#moved, ...ofMembers, ...ofPolicies, ...ofServices])
  }

  /** The document of a service may change its address, or give it endpoints outside the cluster. */
  #offering(key: string): JobId[] {
    const name = serviceOfKey(key)
    return name === undefined ? [] : this.#view.index(byService).idsWith(name)
  }

  #restrictedBy(key: string): JobId[] {
    const kind = [kinds.isolation, kinds.networkPolicy].find((each) => each.isKindOf(key))
    if (kind === undefined) return []
    const [folder] = kind.idsOf(key)
    const isCovered = (name: string) => `${name || topFolder}/`.startsWith(`${folder}/`)
    return [...this.#folders].flatMap(([name, { workloads }]) =>
      isCovered(name) ? [...workloads.keys()] : [],
    )
  }

  /** Returns whether the job has changed. */
  #read(id: JobId): boolean {
    const name = folderOf(id)
    const folder = this.#folders.get(name) ?? { labels: {}, workloads: new Map<JobId, Workload>() }
    const before = folder.workloads.get(id)
    const found = readWorkload(this.#view, id, before)
    const matters = this.#isRestricting || found?.instances.some(({ isLocal }) => isLocal)
    const after = matters ? found : undefined
    if (after === undefined) folder.workloads.delete(id)
    else folder.workloads.set(id, after)
    if (folder.workloads.size === 0) this.#folders.delete(name)
    else this.#folders.set(name, folder)
    return JSON.stringify(before) !== JSON.stringify(after)
  }

  /** Resolves with whether the labels of a folder have changed. */
  async #readLabels(): Promise<boolean> {
    if (!this.#isRestricting) return false
    this.#labelsOf ??= await this.#loadLabels()
    let hasChanged = false
    for (const [name, folder] of this.#folders) {
      const labels = this.#labelsOf(name)
      if (!isSameContent(labels as Value, folder.labels as Value)) hasChanged = true
      folder.labels = labels
    }
    return hasChanged
  }
}

function isDocument(key: string): boolean {
  return kinds.document.isKindOf(key)
}
