/**
 * Copies volumes to other nodes, one after the other. As with other files between nodes, at most 1 MiB is under way, so
 * the messages of the cluster are not late (see artifacts/uploads.ts).
 *
 * A volume that comes here gets its place only when all of it is on the disk. It is used once the protocol has a record
 * of it. One without a record belongs to a move that was given up, and is removed after a day.
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import PQueue from 'p-queue'
import type { SendVolumes } from '../../../protocol/contract/effect.ts'
import type { Event } from '../../../protocol/contract/event.ts'
import type { ImportedVolume } from '../../../protocol/records/volume.ts'
import type { Network } from '../../cluster/network/network.ts'
import { archiveType } from '../../http/archive.ts'
import { RuntimeFailure } from '../../tasks/runtime/runtime.ts'
import { send } from '../artifacts/peers.ts'
import { packDirectory, packFiles, uncompressed, unpackInto } from './archive.ts'
import { contentOf, isThere, unclaimed, type VolumeDirectories } from './directories.ts'
import { unreadable } from './snapshot/pax.ts'

/** A slow disk may have gigabytes to write after the last byte has come. */
const answerMs = 600_000

/** The code of the failure that a client has to mend. */
export const damaged = 'archive-damaged'

export class VolumeTransfers {
  readonly #directories: VolumeDirectories
  readonly #network: Pick<Network, 'openStream'>
  readonly #tell: (event: Event) => void
  readonly #wasUsed: (volume: string) => boolean
  readonly #queue = new PQueue({ concurrency: 1 })

  constructor(
    directories: VolumeDirectories,
    network: Pick<Network, 'openStream'>,
    tell: (event: Event) => void = () => undefined,
    wasUsed: (volume: string) => boolean = () => false,
  ) {
    this.#wasUsed = wasUsed
    this.#tell = tell
    this.#directories = directories
    this.#network = network
  }

  /** Resolves when the other node has all of them. Rejects with a RuntimeFailure. */
  async send({ to, volumes }: Pick<SendVolumes, 'to' | 'volumes'>): Promise<void> {
    await this.#queue.add(async () => {
      for (const { volume, as } of volumes) await this.#sendOne(volume, to, as)
    })
  }

  async #sendOne(volume: string, to: string, as: string): Promise<void> {
    const content = contentOf(this.#directories.directoryOf(volume))
    if (!(await isThere(content))) {
      // No task has begun with it yet, so there is nothing to copy.
      if (!this.#wasUsed(volume)) return
      const message =
        `the directory of volume ${volume} is gone from its node: ${content}. ` +
        `Restore it, or run \`starling volume recover ${volume}\``
      throw new RuntimeFailure('volume-not-copied', message, true)
    }
    const { signal } = new AbortController()
    const sent = { method: 'PUT', path: `/v1/volume-copies/${as}`, type: archiveType, signal }
    try {
      const packed = await packDirectory(content, { isInUse: false })
      const stream = await this.#network.openStream(to, signal).catch((error) => {
        packed.content.destroy()
        throw error
      })
      const answer = await send(stream, { ...sent, patienceMs: answerMs }, packed.content)
      const { sha256, detail } = (await json(answer)) as { sha256?: string; detail?: string }
      if (answer.statusCode !== 200) throw new Error(detail ?? `it answered ${answer.statusCode}`)
      if (sha256 !== (await packed.done))
        throw new Error('the received data differs from what was sent')
    } catch (error) {
      const message = `volume ${volume} could not be copied: ${(error as Error).message}`
      throw new RuntimeFailure('volume-not-copied', message, true, error)
    }
  }

  /** All that is in a volume, as a tar archive. Fails at the end if something could not be read. */
  async *pack(volume: string, isInUse: boolean): AsyncGenerator<Uint8Array> {
    const directory = contentOf(this.#directories.directoryOf(volume))
    yield* packFiles(directory, { isInUse })
  }

  /** Takes a volume from another node, and resolves with the SHA-256 of the archive. */
  async receive(id: string, archive: Readable): Promise<string> {
    return await this.#unpack(id, archive, async (incoming) => {
      await writeFile(join(incoming, unclaimed), '')
    })
  }

  /** Puts what is in an archive in the place of all that is in a volume, unless somebody uses that by then. */
  async restore(id: string, archive: Readable, isFree: () => boolean): Promise<string> {
    const sha256 = await this.#fill(id, archive, () => {
      if (!isFree()) throw new RuntimeFailure('volume-in-use', `volume ${id} is in use now`, true)
    })
    this.#tell({ type: 'volume-restored', volume: id })
    return sha256
  }

  /** Creates a volume. `requireNew` throws if it is no longer wanted when the archive is unpacked. */
  async import(
    id: string,
    owner: ImportedVolume,
    archive: Readable,
    requireNew: () => void,
  ): Promise<void> {
    await this.#fill(id, archive, requireNew)
    this.#tell({ type: 'volume-restored', volume: id, owner })
  }

  #fill(id: string, archive: Readable, check: () => void): Promise<string> {
    return this.#unpack(id, uncompressed(archive), async () => check()).catch((error) => {
      if (!(error instanceof RuntimeFailure) || error.code !== unreadable) throw error
      const why = `this is not a valid tar archive, plain or gzip (${error.message})`
      throw new RuntimeFailure(damaged, `${why}: volume ${id} is unchanged`, true, error)
    })
  }

  async #unpack(
    id: string,
    archive: AsyncIterable<Buffer>,
    complete: (incoming: string) => Promise<void>,
  ): Promise<string> {
    return await this.#directories.replace(id, async (incoming) => {
      const sha256 = await unpackInto(contentOf(incoming), archive)
      await complete(incoming)
      return sha256
    })
  }
}
