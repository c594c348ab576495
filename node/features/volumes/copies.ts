/**
 * Copies volumes of this node to others, as often as their jobs ask for it. A copy is a chain of archives: the first
 * has all files, and each other one what had changed since. Other nodes keep them as they keep all files that jobs
 * name, and the record of the volume says which they are.
 *
 * Beside the content of a volume there is what the next copy needs:
 * ```
 * <data>/volumes/<volume>/
 *   data/        the content
 *   manifest     the archives of the newest copy, and the files in them
 *   at-rest      the newest copy has all that is in it. It is removed when a task begins
 *   copying/     the next archive, and the next versions of these two
 *   mounted      the content is a mount point. See mount-point.ts
 *   command      the tag of a snapshot command that may still run
 * ```
 * A restore replaces this whole directory. So a copy that is under way loses `copying/`, and cannot be taken for a copy
 * of the new content.
 */

import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import PQueue from 'p-queue'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import { durationMs } from '../../../protocol/records/job/duration.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { roleOf } from '../../../protocol/records/job/role.ts'
import {
  copiedEveryDefault,
  copiesOf,
  type VolumeSpec,
} from '../../../protocol/records/job/volume.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Context } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { Runtime } from '../../tasks/runtime/runtime.ts'
import type { TaskArtifacts } from '../artifacts/task-artifacts.ts'
import { packInto } from './archive.ts'
import {
  atRest,
  contentOf,
  copying,
  isThere,
  temporaryName,
  type VolumeDirectories,
} from './directories.ts'
import { runSnapshotCommand, takePrepared } from './prepared.ts'
import { type Archive, type Manifest, readManifest, writeManifest } from './snapshot/manifest.ts'
import { takeSnapshot } from './take-snapshot.ts'

const resyncMs = 15_000
/** After a failure, the next copy is tried this much later, unless the instance stops or its health changes. */
const retryMs = 60_000
/** So often other nodes are asked whether they still have the newest copy. */
const auditMs = 300_000
/** A snapshot command may take ten times `every`, and an hour at most. */
const snapshotRounds = 10
export const snapshotMaxMs = 3600_000
const turnMs = 200
/** Each archive takes room on the disk, but one large volume must not hold up all others. */
const packingMax = 2
/** So many are unpacked at most. */
const chainMax = 12
const manifestFile = 'manifest'
/** Earlier releases kept these in place of the manifest. Without them, they take a full snapshot. */
const earlierFiles = ['chain.json', 'index']

const systemDisk = {
  mkdir,
  rename,
  rm,
  writeFile,
  isThere,
  readManifest,
  writeManifest,
  takeSnapshot,
}
export type SnapshotDisk = typeof systemDisk

export interface VolumeCopiesInit extends Pick<Context, 'self' | 'view' | 'tell'> {
  readonly disk?: SnapshotDisk
  readonly directories: VolumeDirectories
  readonly artifacts: Pick<TaskArtifacts, 'keepElsewhere'> &
    Partial<Pick<TaskArtifacts, 'firstLostElsewhere'>>
  readonly runtimes: Pick<Runtime, 'exec'>
}

interface Attempt {
  readonly volume: VolumeView
  readonly settings: Copying
  readonly begunAt: number
  /** What it waits for, for a person. */
  step: string
  /** The temporary volume that is copied in place of this one. See prepared.ts. */
  prepared?: string
}

type Copying = Pick<VolumeSpec, 'copies' | 'every' | 'onLost' | 'snapshot'>

export class VolumeCopies {
  readonly scheduler = new Controller({
    name: 'snapshot-schedule',
    resyncMs,
    startDelayMs: resyncMs / 2,
    isNeeded: () => hasVolumes(this.#init.view()),
    reconcile: () => this.schedule(),
  })
  /** Its keys are volumes. A late snapshot is reported in the record of its volume. */
  readonly worker = new Controller({
    name: 'snapshots',
    keys: () => [],
    concurrency: Infinity,
    stuckMs: 24 * 3600_000,
    reconcile: (id) => this.#attempt(id),
  })
  readonly #init: VolumeCopiesInit
  readonly #disk: SnapshotDisk
  /** Maps each volume to the time when a copy of it last failed, and to its use when that copy began. */
  readonly #failures = new Map<string, { readonly at: number; readonly use: string }>()
  /** Maps each volume to the time when it was last known that other nodes have its copy. */
  #auditedAt = new Map<string, number>()
  readonly #underWay = new Map<string, Attempt>()
  /** The volumes whose snapshot command runs for a backup. */
  readonly #preparing = new Set<string>()
  readonly #packing = new PQueue({ concurrency: packingMax })

  constructor(init: VolumeCopiesInit) {
    this.#init = init
    this.#disk = init.disk ?? systemDisk
  }

  /** Begins the copies that are due, and tells of those that are late. It waits for none of them. */
  async schedule(): Promise<void> {
    const { view, self } = this.#init
    const now = view().time()
    for (const { volume, settings, begunAt, step } of this.#underWay.values()) {
      const { every = copiedEveryDefault } = settings
      if (now >= begunAt + durationMs(every))
        this.#tellFailure(volume, `the snapshot takes longer than ${every}, and ${step}`)
    }
    const idle = view()
      .volumes()
      .filter(
        ({ id, member, isRolledBack }) => member === self && !isRolledBack && !this.isCopying(id),
      )
    this.#auditedAt = new Map(idle.map(({ id }) => [id, this.#auditedAt.get(id) ?? now]))
    for (const volume of idle) {
      const settings = this.#settingsOf(volume)
      if (settings === undefined || this.#isBackingOff(volume, now)) continue
      if (now >= this.#auditedAt.get(volume.id)! + auditMs) await this.#audit(volume, now)
      // Without a manifest the content has come from elsewhere, as by a restore, so the newest copy may not have it.
      const copiedAt = (await this.#disk.isThere(this.#place(volume, manifestFile)))
        ? volume.copiedAt
        : null
      if (!isDue({ ...volume, copiedAt }, settings, now)) continue
      if ((await this.#isUnchanged(volume)) || this.isCopying(volume.id)) continue
      const step = 'its snapshot command still runs'
      this.#underWay.set(volume.id, { volume, settings, begunAt: now, step })
      this.worker.enqueue(volume.id)
    }
  }

  #isBackingOff(volume: VolumeView, now: number): boolean {
    const failure = this.#failures.get(volume.id)
    return failure?.use === this.#useOf(volume) && now < failure.at + retryMs
  }

  /** Names the instance that uses the volume, with its health. */
  #useOf({ allocation }: VolumeView): string {
    if (allocation === null) return 'unused'
    return `${allocation} ${this.#init.view().allocation(allocation)?.body.healthy}`
  }

  /** If no other node has a part of the copy any more, a new one with all files is due at once. */
  async #audit(volume: VolumeView, now: number): Promise<void> {
    this.#auditedAt.set(volume.id, now)
    if (volume.state !== 'in-use' && volume.state !== 'free') return
    if ((await this.#init.artifacts.firstLostElsewhere?.(volume.archives)) === undefined) return
    this.#tellFailure(volume, 'no other node has its last snapshot any more')
    for (const name of [manifestFile, atRest])
      await this.#disk.rm(this.#place(volume, name), { force: true }).catch(() => undefined)
  }

  /** Returns the snapshot to which the next archive can be added. That is of no use without all earlier ones. */
  async #baseOf(volume: VolumeView): Promise<Manifest | undefined> {
    const manifest = await this.#disk.readManifest(this.#place(volume, manifestFile))
    const chain = continued(manifest?.chain ?? [])
    const lost = await this.#init.artifacts.firstLostElsewhere?.(chain.map(({ sha256 }) => sha256))
    return chain.length > 0 && lost === undefined ? manifest : undefined
  }

  isCopying(volume: string): boolean {
    return this.#underWay.has(volume) || this.#preparing.has(volume)
  }

  /** Runs the snapshot command while no copy is made. Resolves as `takePrepared` does. */
  async prepare(volume: VolumeView, aside: string, signal?: AbortSignal): Promise<boolean> {
    const settings = this.#settingsOf(volume)
    if (settings?.snapshot === undefined || volume.allocation === null) return false
    while (this.isCopying(volume.id)) await sleep(turnMs, undefined, { signal })
    this.#preparing.add(volume.id)
    try {
      return await this.#snapshot({ volume, settings }, aside, signal)
    } finally {
      this.#preparing.delete(volume.id)
    }
  }

  /** A stopped job is forgotten after a while. If its volume has a copy then, that is still kept up to date. */
  #settingsOf({ job, name, copiedAt, state }: VolumeView): Copying | undefined {
    const spec = this.#specOf(job)
    if (spec === undefined) return copiedAt === null || state !== 'free' ? undefined : { copies: 1 }
    return spec.volumes?.find((each) => each.name === name)
  }

  #specOf(job: string): JobSpec | undefined {
    const view = this.#init.view()
    return view.job(job)?.activeSpec ?? view.stoppedJob(job)?.spec
  }

  #place({ id }: VolumeView, ...names: string[]): string {
    return join(this.#init.directories.directoryOf(id), ...names)
  }

  #tellFailure({ id }: VolumeView, failure: string): void {
    this.#init.tell({ type: 'volume-copied', volume: id, outcome: { failure } })
  }

  /** Nothing has used it since the newest copy, or what is going to has not begun. */
  async #isUnchanged(volume: VolumeView): Promise<boolean> {
    if (volume.allocation !== null)
      return this.#init.view().allocation(volume.allocation)?.body.state !== 'running'
    const [content, mark] = [contentOf(this.#place(volume)), this.#place(volume, atRest)]
    const isCopied =
      (await this.#disk.isThere(mark)) &&
      (await this.#disk.isThere(this.#place(volume, manifestFile)))
    return isCopied || !(await this.#disk.isThere(content))
  }

  /** Whether the same instance uses it as when the copy began, or still none. */
  #isAsBefore({ id, state, allocation }: VolumeView): boolean {
    const found = this.#init
      .view()
      .volumes()
      .find((each) => each.id === id)
    return found?.state === state && found.allocation === allocation
  }

  async #attempt(id: string): Promise<void> {
    const attempt = this.#underWay.get(id)
    if (attempt === undefined) return
    const { volume } = attempt
    const draft = this.#place(volume, copying)
    const aside = temporaryName(volume.id)
    let isDrafted = false
    this.#failures.delete(volume.id)
    const use = this.#useOf(volume)
    try {
      await this.#disk.rm(draft, { recursive: true, force: true })
      await this.#disk.mkdir(draft)
      isDrafted = true
      if (await this.#snapshot(attempt, aside)) attempt.prepared = aside
      attempt.step = 'waits for the snapshots of other volumes of its node'
      await this.#packing.add(() => {
        attempt.step = 'its files are still being transferred'
        return this.#copy(attempt)
      })
    } catch (error) {
      // Nothing is wrong if the volume was restored or deleted meanwhile.
      if (isDrafted && !(await this.#disk.isThere(draft))) return
      this.#failures.set(volume.id, { at: this.#init.view().time(), use })
      this.#tellFailure(volume, (error as Error).message)
    } finally {
      await this.#disk.rm(draft, { recursive: true, force: true }).catch(() => undefined)
      if (attempt.prepared) await this.#init.directories.remove(aside).catch(() => undefined)
      this.#underWay.delete(volume.id)
    }
  }

  /** Tells which archives make up the copy, once other nodes have them. */
  async #copy({ volume, settings, begunAt, prepared }: Attempt): Promise<void> {
    const place = (name: string) => this.#place(volume, name)
    const draft = (name: string) => this.#place(volume, copying, name)
    const path = draft('archive')
    const isInUse = volume.allocation !== null
    // A task that begins from now on removes this mark.
    if (!isInUse) await this.#disk.writeFile(draft(atRest), '')
    if (!this.#isAsBefore(volume)) return
    const content = contentOf(this.#init.directories.directoryOf(prepared ?? volume.id))
    const manifest: Manifest = prepared
      ? { chain: [await packInto(path, content, { isInUse: false })], tree: new Map() }
      : await this.#disk.takeSnapshot(path, content, { isInUse, base: await this.#baseOf(volume) })
    const { sha256, bytes } = manifest.chain.at(-1)!
    await this.#disk.writeManifest(draft(manifestFile), manifest)
    await this.#init.artifacts.keepElsewhere({ sha256, path, size: bytes }, copiesOf(settings))
    for (const name of earlierFiles) await this.#disk.rm(place(name), { force: true })
    await this.#disk.rename(draft(manifestFile), place(manifestFile))
    const outcome = { at: begunAt, archives: manifest.chain.map((each) => each.sha256) }
    this.#init.tell({ type: 'volume-copied', volume: volume.id, outcome })
    await this.#disk.rename(draft(atRest), place(atRest)).catch(() => undefined)
  }

  async #snapshot(
    { volume: { id, allocation, job }, settings }: Pick<Attempt, 'volume' | 'settings'>,
    aside: string,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const { snapshot, every = copiedEveryDefault } = settings
    if (snapshot === undefined || allocation === null) return false
    const tasks = this.#specOf(job)?.tasks ?? []
    const ref = { allocation, task: tasks.find((each) => roleOf(each) === 'main')!.name }
    const limitMs = Math.min(snapshotRounds * durationMs(every), snapshotMaxMs)
    const { runtimes, directories } = this.#init
    await runSnapshotCommand(directories, id, (tag) =>
      runtimes.exec(ref, snapshot, limitMs, { signal, tag }),
    )
    return await takePrepared(directories, id, aside)
  }
}

export function isDue(
  { state, copiedAt }: Pick<VolumeView, 'state' | 'copiedAt'>,
  volume: Pick<VolumeSpec, 'copies' | 'every' | 'onLost'>,
  now: number,
): boolean {
  if (copiesOf(volume) === 0 || (state !== 'in-use' && state !== 'free')) return false
  const everyMs = durationMs(volume.every ?? copiedEveryDefault)
  return copiedAt === null || state === 'free' || now >= copiedAt + everyMs
}

/** The archives to which the next one belongs. Empty if that should have all files. */
export function continued(chain: readonly Archive[]): readonly Archive[] {
  const [first, ...rest] = chain
  if (first === undefined || chain.length >= chainMax) return []
  return rest.reduce((sum, { bytes }) => sum + bytes, 0) > first.bytes ? [] : chain
}

export function hasVolumes(view: ClusterView): boolean {
  return view.keys(kinds.volume.key(view.self, '')).length > 0
}
