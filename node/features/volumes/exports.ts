/** Reads a volume for a backup, after its `snapshot` command has run. */
import { json } from 'node:stream/consumers'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { rollbackReason } from '../../../protocol/records/volume.ts'
import type { Backend } from '../../api/backend.ts'
import { nodeName } from '../../api/find.ts'
import { ask } from '../../api/proxy.ts'
import { findVolume } from '../../api/volumes.ts'
import { emptyArchive } from './archive.ts'
import { snapshotMaxMs, type VolumeCopies } from './copies.ts'
import { isThere, temporaryName, type VolumeDirectories } from './directories.ts'
import type { VolumeTransfers } from './transfers.ts'

export interface VolumeExportsInit {
  readonly backend: Backend
  readonly directories: VolumeDirectories
  readonly transfers: VolumeTransfers
  readonly copies: VolumeCopies
}

export class VolumeExports {
  readonly #init: VolumeExportsInit

  constructor(init: VolumeExportsInit) {
    this.#init = init
  }

  /** The tar archive of a volume on any node. With `mustRun`, it fails unless the snapshot command can run. */
  async *read(
    { id, member, isNodeHere }: VolumeView,
    signal: AbortSignal,
    mustRun: boolean,
  ): AsyncGenerator<Uint8Array> {
    const { backend } = this.#init
    if (member === backend.self) return yield* this.readOwn(id, signal, mustRun)
    if (!isNodeHere) throw new Error(`its node ${nodeName(backend.view(), member)} is down`)
    // A snapshot may be in progress, and the command then runs once more.
    const waitMs = 2 * snapshotMaxMs
    const path = `/v1/volumes/${id}/export${mustRun ? '?running=true' : ''}`
    const answer = await ask(backend, member, path, signal, waitMs, { method: 'POST' })
    if (answer.statusCode === 200) return yield* answer
    throw new Error(((await json(answer)) as { detail?: string }).detail)
  }

  async *readOwn(id: string, signal: AbortSignal, mustRun: boolean): AsyncGenerator<Uint8Array> {
    const { backend, directories, transfers, copies } = this.#init
    const volume = findVolume(id, backend.view())
    if (volume.member !== backend.self) throw new Error(`volume ${id} is on another node`)
    if (volume.isRolledBack) throw new Error(rollbackReason(id, volume.copiedAt !== null).message)
    if (mustRun && volume.allocation === null) throw new Error('its instance has stopped')
    if (!mustRun && (await this.#isNotCreated(id))) return yield emptyArchive
    const aside = temporaryName(id)
    try {
      const isPrepared = await copies.prepare(volume, aside, signal)
      yield* transfers.pack(isPrepared ? aside : id, !isPrepared && volume.allocation !== null)
    } finally {
      await directories.remove(aside)
    }
  }

  /** No task has come far enough to create its directory, so it has no data. */
  async #isNotCreated(id: string): Promise<boolean> {
    const { backend, directories } = this.#init
    if (await isThere(directories.directoryOf(id))) return false
    const record = backend.view().record(kinds.volume.key(backend.self, id))
    const body = kinds.volume.read(record?.body ?? null)
    return body !== undefined && !body.isUsed && body.used === undefined && body.copy === undefined
  }
}
