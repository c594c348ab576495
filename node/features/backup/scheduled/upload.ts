/** Writes one backup into the bucket, and deletes those that have expired. It is loaded at the first use. */
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import type { Backend } from '../../../api/backend.ts'
import { nodeName } from '../../../api/find.ts'
import { RequestProblem } from '../../../http/problem.ts'
import type { TaskArtifacts } from '../../artifacts/task-artifacts.ts'
import type { VolumeExports } from '../../volumes/exports.ts'
import { encrypt, putBlob } from '../bucket/blobs.ts'
import { Bucket, BucketFailure } from '../bucket/bucket.ts'
import { backupsIn, deleteBackup, expired, indexKey, type Listed } from '../bucket/catalog.ts'
import { type Blob, type Index, nameOfVolume, type SavedVolume } from '../bucket/index-file.ts'
import { decrypted, filesOf, isNamedBy, itemsOf, type Restorable } from '../state/items.ts'
import type { Attempt, Schedule } from './documents.ts'

const checkMs = 30_000

export interface Sources {
  readonly backend: Backend
  readonly artifacts: Pick<TaskArtifacts, 'fetch'>
  readonly volumes: VolumeExports
}

export type Outcome = Pick<Attempt, 'state' | 'bytes' | 'problems' | 'live'>

/** Rejects with a RequestProblem unless this agent can encrypt, write, list and delete. */
export async function checkAccess(schedule: Schedule): Promise<void> {
  const bucket = new Bucket(schedule, AbortSignal.timeout(checkMs))
  try {
    await bucket.list('')
    await bucket.put('access-check', await buffer(encrypt([], schedule.recipient)))
    await bucket.delete('access-check')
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
  readonly #bucket: Bucket
  readonly #problems: string[] = []
  #bytes = 0

  constructor(
    sources: Sources,
    schedule: Schedule,
    backup: Omit<Listed, 'state'>,
    signal: AbortSignal,
  ) {
    this.#sources = sources
    this.#schedule = schedule
    this.#backup = backup
    this.#signal = signal
    this.#bucket = new Bucket(schedule, signal)
  }

  /** What cannot be read makes the backup partial. It rejects if the bucket fails. */
  async run(): Promise<Outcome> {
    const { backend } = this.#sources
    const { recipient, exclude } = this.#schedule
    const items = this.#items()
    const volumes = volumesOf(backend.view(), exclude)
    const areLive = volumes.map((volume) => isLive(volume, backend.view()))
    const index: Index = {
      format: 'starling-bucket-backup/1',
      id: this.#backup.id,
      items,
      files: await this.#saveFiles(items),
      volumes: await this.#saveVolumes(volumes),
    }
    const live = volumes.filter((_, i) => areLive[i] && index.volumes[i]!.blob !== undefined)
    const state = this.#problems.length === 0 ? 'complete' : 'partial'
    const latest: Listed = { ...this.#backup, state }
    const encrypted = await buffer(encrypt([Buffer.from(JSON.stringify(index))], recipient))
    await this.#bucket.put(indexKey(latest), encrypted)
    await this.#prune(latest).catch((error: Error) =>
      this.#problems.push(`old backups were not deleted: ${error.message}`),
    )
    return {
      state,
      bytes: this.#bytes + encrypted.length,
      problems: this.#problems,
      live: [...new Set(live.map(nameOfVolume))],
    }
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
        const { size } = await stat(path)
        files.push({
          sha256,
          size,
          blob: await this.#put(`file-${sha256}`, createReadStream(path)),
        })
      })
    return files
  }

  async #saveVolumes(volumes: readonly VolumeView[]): Promise<SavedVolume[]> {
    const saved: SavedVolume[] = []
    for (const [i, volume] of volumes.entries()) {
      const { job, slot, name, size, isOfNode, member } = volume
      const node = nodeName(this.#sources.backend.view(), member)
      const blob = await this.#try(`volume ${nameOfVolume(volume)}`, () =>
        this.#put(`volume-${i}`, this.#sources.volumes.read(volume, this.#signal)),
      )
      saved.push({ job, slot, name, size, isOfNode, node, ...(blob && { blob }) })
    }
    return saved
  }

  async #put(name: string, content: AsyncIterable<Uint8Array>): Promise<Blob> {
    const key = `${this.#backup.id}/${name}`
    const blob = await putBlob(this.#bucket, key, encrypt(content, this.#schedule.recipient))
    this.#bytes += blob.bytes
    return blob
  }

  async #try<T>(what: string, save: () => Promise<T>): Promise<T | undefined> {
    try {
      return await save()
    } catch (error) {
      if (error instanceof BucketFailure || this.#signal.aborted) throw error
      this.#problems.push(`${what}: ${(error as Error).message}`)
      return undefined
    }
  }

  async #prune(latest: Listed): Promise<void> {
    const all = backupsIn(await this.#bucket.list(''))
    for (const old of expired(all, latest, this.#schedule.keep))
      await deleteBackup(this.#bucket, old)
  }
}

function volumesOf(view: ClusterView, exclude: readonly string[]): VolumeView[] {
  return view
    .volumes()
    .filter(({ state }) => state !== 'left-behind' && state !== 'deleted')
    .filter(({ job }) => !exclude.some((given) => isNamedBy(given, job)))
}

function isLive({ job, name, allocation, isNodeHere }: VolumeView, view: ClusterView): boolean {
  const spec = view.job(job)?.activeSpec.volumes?.find((each) => each.name === name)
  return isNodeHere && allocation !== null && spec?.snapshot === undefined
}
