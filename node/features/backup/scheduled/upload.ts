/** Writes one backup into the bucket, and deletes those that have expired. It is loaded at the first use. */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import type { Backend } from '../../../api/backend.ts'
import { nodeName } from '../../../api/find.ts'
import type { Timers } from '../../../base/controller/timers.ts'
import { RequestProblem } from '../../../http/problem.ts'
import type { TaskArtifacts } from '../../artifacts/task-artifacts.ts'
import type { DeletionGate } from '../../deletions/gate.ts'
import { emptyArchive } from '../../volumes/archive.ts'
import type { VolumeExports } from '../../volumes/exports.ts'
import { type Bytes, encrypt, putBlob } from '../bucket/blobs.ts'
import { Bucket, BucketFailure, type WritableBucket } from '../bucket/bucket.ts'
import {
  backupsIn,
  deleteBackup,
  expired,
  indexKey,
  type Listed,
  manualKey,
} from '../bucket/catalog.ts'
import { type Blob, type Index, nameOfVolume, type SavedVolume } from '../bucket/index-file.ts'
import { decrypted, filesOf, itemsOf, type Restorable } from '../state/items.ts'
import { documentsOf, type Schedule } from './documents.ts'
import type { Progress } from './progress.ts'
import { brief, type Outcome } from './status.ts'
import {
  isInUse,
  isLive,
  missesSnapshot,
  planVolumes,
  scaledSince,
  type VolumePlan,
} from './volume-plan.ts'
import { witness, witnessedAt } from './witness.ts'

const checkMs = 30_000

export interface Sources {
  readonly backend: Backend
  readonly artifacts: Pick<TaskArtifacts, 'fetch'>
  readonly volumes: Pick<VolumeExports, 'read'>
  readonly timers: Timers
  readonly gate: DeletionGate
  /** The default uses the schedule's bucket and public key. */
  readonly storage?: Storage
}

interface Storage {
  readonly bucket: WritableBucket
  encrypt(content: Bytes): AsyncIterable<Uint8Array>
  openFile(path: string): Promise<{ size: number; content: Bytes }>
}

/** Lists the backups. Rejects with a RequestProblem unless this agent can encrypt, write, list and delete. */
export async function checkAccess(schedule: Schedule): Promise<Listed[]> {
  const bucket = new Bucket(schedule, AbortSignal.timeout(checkMs))
  try {
    const names = await bucket.list('')
    await bucket.put('access-check', await buffer(encrypt([], schedule.recipient)))
    await bucket.delete('access-check')
    return backupsIn(names)
  } catch (error) {
    const what = error instanceof BucketFailure ? 'the bucket' : 'the public key'
    throw new RequestProblem('invalid', `${what} cannot be used: ${(error as Error).message}`)
  }
}

export async function listBackups(schedule: Schedule): Promise<Listed[]> {
  return backupsIn(await new Bucket(schedule, AbortSignal.timeout(checkMs)).list(''))
}

export class Upload {
  readonly #sources: Sources
  readonly #schedule: Schedule
  readonly #backup: Omit<Listed, 'state'>
  readonly #signal: AbortSignal
  readonly #storage: Storage
  readonly #problems: string[] = []
  readonly #progress: Progress
  readonly #volumes: SavedVolume[] = []
  readonly #saved: string[] = []
  readonly #live = new Set<string>()
  #bytes = 0
  /** Otherwise an older backup may have writes from behind a network partition that this one lacks. */
  #isConfirmedByAll = false

  constructor(
    sources: Sources,
    schedule: Schedule,
    backup: Omit<Listed, 'state'>,
    signal: AbortSignal,
    progress: Progress,
  ) {
    this.#progress = progress
    this.#sources = sources
    this.#schedule = schedule
    this.#backup = backup
    this.#signal = signal
    this.#storage = sources.storage ?? {
      bucket: new Bucket(schedule, signal),
      encrypt: (content) => encrypt(content, schedule.recipient),
      openFile: async (path) => ({
        size: (await stat(path)).size,
        content: createReadStream(path),
      }),
    }
  }

  /** What cannot be read or may be outdated makes the backup partial. It rejects if the bucket fails. */
  async run(): Promise<Outcome> {
    const { backend } = this.#sources
    const { id, isManual } = this.#backup
    const standing = await this.#confirmState()
    if (isManual) await this.#storage.bucket.put(manualKey(id), Buffer.from('manual\n'))
    const items = this.#items()
    const plan = planVolumes(backend.view(), this.#schedule.exclude)
    const files = await this.#saveFiles(items)
    await this.#saveVolumes(plan)
    for (const job of scaledSince(plan, backend.view()))
      this.#problems.push(`${job} was scaled during the backup, so its data may be incomplete`)
    const index: Index = {
      format: 'starling-bucket-backup/1',
      id,
      items,
      files,
      volumes: this.#volumes,
      problems: brief(this.#problems),
      ...standing,
    }
    this.#progress.begin('the bucket')
    const state = this.#problems.length === 0 ? 'complete' : 'partial'
    const latest: Listed = { ...this.#backup, state }
    const json = Buffer.from(JSON.stringify(index))
    const encrypted = await buffer(this.#storage.encrypt([json]))
    await this.#storage.bucket.put(indexKey(latest), encrypted)
    await this.#prune(latest).catch((error: Error) =>
      this.#problems.push(`old backups were not deleted: ${error.message}`),
    )
    return {
      state,
      bytes: this.#bytes + encrypted.length,
      problems: this.#problems,
      live: [...this.#live],
      saved: this.#saved,
    }
  }

  /**
   * The nodes that this agent knows may all be outdated, for example if they run from old disks. The bucket then has a
   * complete backup that none of them remembers.
   */
  async #confirmState(): Promise<Pick<Index, 'knownUntil'>> {
    const { backend, gate } = this.#sources
    const { at, series } = this.#backup
    this.#progress.begin('the bucket')
    const complete = backupsIn(await this.#storage.bucket.list('')).filter(
      (each) => each.series === series && each.state === 'complete',
    )
    this.#progress.begin('the state of the other nodes')
    this.#isConfirmedByAll = (await gate.doubt('all')) === undefined
    const doubt = this.#isConfirmedByAll ? undefined : await gate.doubt()
    const { since = 0, completeAt = 0 } = documentsOf(backend).status.read() ?? {}
    const knownUntil = Math.max(since, completeAt, witnessedAt(backend.view()))
    if (doubt !== undefined) {
      this.#problems.push(doubt)
      return { knownUntil }
    }
    const unknown = complete.find((each) => each.at > knownUntil && each.at < at)
    if (unknown === undefined)
      await witness(backend, Math.max(at, knownUntil, complete[0]?.at ?? 0))
    else
      this.#problems.push(
        `the cluster state may be outdated, because no node that is up knows the backup ${unknown.id}. ` +
          'Start the other nodes, or restore what is missing and choose a new location with `starling backups set`',
      )
    return {}
  }

  #items(): Restorable[] {
    const { backend } = this.#sources
    return itemsOf(backend.view()).map((item) => {
      const clear = decrypted(item, backend.sealer)
      if (clear === undefined)
        this.#problems.push(`${item.kind} ${item.name}: no key of this agent decrypts it`)
      return clear ?? item
    })
  }

  async #saveFiles(items: readonly Restorable[]): Promise<Index['files']> {
    const files: Index['files'][number][] = []
    for (const { sha256, job } of filesOf(items, false))
      await this.#try(`a file of the job ${job}`, async () => {
        const path = await this.#sources.artifacts.fetch(sha256, undefined, this.#signal)
        const { size, content } = await this.#storage.openFile(path)
        const blob = await this.#put(`file-${sha256}`, verified(content, sha256))
        files.push({ sha256, size, blob })
      })
    return files
  }

  async #saveVolumes({
    single,
    replicated,
    unavailable,
    restoring,
    shrinking,
  }: VolumePlan): Promise<void> {
    for (const job of shrinking)
      this.#problems.push(`a scale-down has not finished: see \`starling status ${job}\``)
    for (const job of restoring)
      this.#problems.push(
        `a restore has not finished: wait for it, or run \`starling backups cancel ${job}\``,
      )
    for (const volume of single) await this.#saveSingle(volume)
    for (const group of replicated) await this.#saveOneOf(group)
    for (const volume of unavailable) {
      this.#problems.push(`volume ${nameOfVolume(volume)}: its instance has no current volume yet`)
      this.#add(volume, undefined)
    }
  }

  async #saveSingle(volume: VolumeView): Promise<void> {
    const { backend } = this.#sources
    const name = nameOfVolume(volume)
    const wasIdle = missesSnapshot(volume, backend.view())
    const blob = await this.#read(volume, false)
    this.#add(volume, blob)
    if (blob === undefined) return
    this.#saved.push(name)
    if (isLive(volume, backend.view())) this.#live.add(name)
    if (wasIdle || missesSnapshot(volume, backend.view()))
      this.#problems.push(
        `volume ${name} may be outdated: its snapshot command could not run, ` +
          'because its instance is stopped while others run',
      )
  }

  /** The data is saved for instance 0. The other instances get empty volumes, and copy it after a restore. */
  async #saveOneOf(group: readonly VolumeView[]): Promise<void> {
    const known = this.#problems.length
    let blob: Blob | undefined
    for (const volume of group.filter(isInUse)) blob ??= await this.#read(volume, true)
    const first = { ...group[0]!, slot: 0 }
    this.#add(first, blob)
    if (blob !== undefined) {
      this.#problems.length = known
      this.#saved.push(nameOfVolume(first))
    }
    for (const volume of group.slice(1))
      this.#add(volume, blob && (await this.#putVolume([emptyArchive])))
  }

  #read(volume: VolumeView, mustRun: boolean): Promise<Blob | undefined> {
    return this.#try(`volume ${nameOfVolume(volume)}`, () =>
      this.#putVolume(this.#sources.volumes.read(volume, this.#signal, mustRun)),
    )
  }

  #add(
    { job, slot, name, size, isOfNode, awaitsHandoff, member }: VolumeView,
    blob: Blob | undefined,
  ): void {
    const node = nodeName(this.#sources.backend.view(), member)
    this.#volumes.push({
      job,
      slot,
      name,
      size,
      isOfNode,
      node,
      ...(awaitsHandoff && { awaitsHandoff }),
      ...(blob && { blob }),
    })
  }

  #putVolume(content: Bytes): Promise<Blob> {
    return this.#put(`volume-${this.#volumes.length}`, content)
  }

  async #put(name: string, content: Bytes): Promise<Blob> {
    const encrypted = this.#storage.encrypt(this.#progress.follow(content))
    const blob = await putBlob(this.#storage.bucket, `${this.#backup.id}/${name}`, encrypted)
    this.#bytes += blob.bytes
    return blob
  }

  async #try<T>(what: string, save: () => Promise<T>): Promise<T | undefined> {
    this.#progress.begin(what)
    try {
      return await save()
    } catch (error) {
      if (error instanceof BucketFailure || this.#signal.aborted) throw error
      this.#problems.push(`${what}: ${(error as Error).message}`)
      return undefined
    }
  }

  /** What has to wait is deleted after the next complete backup. */
  async #prune(latest: Listed): Promise<void> {
    const { bucket } = this.#storage
    const all = backupsIn(await bucket.list(''))
    const { schedule } = documentsOf(this.#sources.backend)
    const { keep } = this.#schedule
    await this.#sources.gate.delete(
      expired(all, latest, keep).map((old) => ({
        kind: 'backup',
        name: old.id,
        reason: `the backup ${latest.id} is complete, and the schedule keeps ${keep}`,
        isRetriedRarely: true,
        isStillDue: () => this.#isConfirmedByAll && (schedule.read()?.keep ?? Infinity) <= keep,
        carryOut: () => deleteBackup(bucket, old),
      })),
    )
  }
}

async function* verified(content: Bytes, sha256: string): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  for await (const bytes of content) {
    hash.update(bytes)
    yield bytes
  }
  if (hash.digest('hex') !== sha256) throw new Error(`the file ${sha256} is damaged on this node`)
}
