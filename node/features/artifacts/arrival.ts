/**
 * A file that is on its way to this node. Others can read it while it comes, so a file that passes through several
 * nodes takes hardly longer than one that comes to the first of them. It is kept only if its SHA-256 is the right one.
 * If the sender breaks off, what has come stays for a while, and the next sender goes on behind it.
 */
import { createHash, type Hash } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Readable } from 'node:stream'
import { FilesFailure } from '../../base/archive/failure.ts'
import { requireRoom } from '../../base/archive/room.ts'
import { artifactLimits } from '../../base/limits.ts'
import { ArtifactFailure } from './sources/failure.ts'

export interface Supply {
  /** That of the whole file. Undefined if the sender does not say. */
  readonly size: number | undefined
  /** The content begins behind so many bytes, which have come before. @default 0 */
  readonly behind?: number
  /** Whoever takes it destroys it, also if nothing of it was read. */
  readonly content: Readable
  /** For people: the URL, or the node that sends it. */
  readonly from: string
}

const partBytes = 256 * 1024
/** A sender that sends nothing for so long has gone. */
const silenceMs = 60_000
/** The disk is looked at after so many bytes. */
const lookBytes = 64 * 1024 * 1024

export interface Places {
  /** Where it is while it comes, and where it is kept. */
  readonly incoming: string
  readonly kept: string
}

export interface Underway {
  readonly arrival: Arrival
  /** Resolves when the file is kept, and rejects if it is not. */
  readonly kept: Promise<void>
}

/** How far a file is, and how fast it comes. */
export interface Progress {
  readonly from: string
  readonly received: number
  readonly size: number | undefined
  readonly bytesPerSecond: number
}

export class Arrival {
  readonly #sha256: string
  readonly #supply: Supply
  readonly #places: Places
  readonly #news = new EventEmitter().setMaxListeners(0)
  readonly #begunAt = performance.now()
  #received: number
  /** Undefined while it comes. */
  #end: { readonly failure?: unknown } | undefined

  private constructor(sha256: string, supply: Supply, places: Places) {
    this.#sha256 = sha256
    this.#supply = supply
    this.#received = behindOf(supply)
    this.#places = places
  }

  /** From then on it can be read. `keep` moves the file to its place. */
  static async begin(
    sha256: string,
    supply: Supply,
    places: Places,
    keep: (places: Places) => Promise<void>,
  ): Promise<Underway> {
    const behind = behindOf(supply)
    requireRoom(dirname(places.incoming), supply.size && supply.size - behind)
    const file = await open(places.incoming, 'a+', 0o600)
    const arrival = new Arrival(sha256, supply, places)
    const kept = arrival.#receive(file, keep)
    kept.catch(() => undefined)
    return { arrival, kept }
  }

  async #receive(file: FileHandle, keep: (places: Places) => Promise<void>): Promise<void> {
    try {
      await this.#write(file)
      await keep(this.#places)
      this.#finish({})
    } catch (failure) {
      if (!isBreak(failure)) await rm(this.#places.incoming, { force: true })
      this.#finish({ failure })
      throw failure
    }
  }

  async #write(file: FileHandle): Promise<void> {
    const { content, from, size } = this.#supply
    const silence = new Error(`no data has arrived for ${silenceMs / 1000} s`)
    const hash = createHash('sha256')
    let timer: NodeJS.Timeout | undefined
    try {
      await file.truncate(this.#received)
      await this.#hashEarlier(file, hash)
      timer = setTimeout(() => content.destroy(silence), silenceMs)
      for await (const bytes of content) {
        timer.refresh()
        hash.update(bytes)
        await this.#append(file, bytes)
      }
    } catch (error) {
      if (error instanceof ArtifactFailure || error instanceof FilesFailure) throw error
      const message = `${from} was interrupted: ${(error as Error).message}`
      throw new ArtifactFailure('artifact-unreachable', message, error)
    } finally {
      clearTimeout(timer)
      await file.close()
    }
    const found = hash.digest('hex')
    if (found === this.#sha256) return
    if (size !== undefined && this.#received < size)
      throw new ArtifactFailure('artifact-unreachable', `${from} was interrupted`)
    if (behindOf(this.#supply) > 0) {
      await rm(this.#places.incoming, { force: true })
      const message = `${from} has a different file than the previous sender, so the download restarts`
      throw new ArtifactFailure('artifact-unreachable', message)
    }
    throw new ArtifactFailure(
      'artifact-changed',
      `the file from ${from} has the SHA-256 ${found}, and not ${this.#sha256}: correct the checksum with ` +
        '`starling lock FILE --update` if you trust the new file',
    )
  }

  /** What came before is read again, as a hash cannot be kept. That takes 0.1 s for 100 MB. */
  async #hashEarlier(file: FileHandle, hash: Hash): Promise<void> {
    const buffer = Buffer.allocUnsafe(partBytes)
    for (let position = 0; position < this.#received;) {
      const { bytesRead } = await file.read(buffer, 0, partBytes, position)
      hash.update(buffer.subarray(0, bytesRead))
      position += bytesRead
    }
  }

  async #append(file: FileHandle, bytes: Uint8Array): Promise<void> {
    const before = this.#received
    if (before + bytes.length > artifactLimits.fileBytes)
      throw new ArtifactFailure('artifact-changed', `${this.#supply.from} sends more than 64 GiB`)
    if (Math.floor(before / lookBytes) < Math.floor((before + bytes.length) / lookBytes))
      requireRoom(dirname(this.#places.incoming))
    await file.appendFile(bytes)
    this.#received = before + bytes.length
    this.#news.emit('news')
  }

  #finish(end: { readonly failure?: unknown }): void {
    this.#end = end
    this.#news.emit('news')
  }

  get progress(): Progress {
    const { from, size } = this.#supply
    const seconds = (performance.now() - this.#begunAt) / 1000
    const bytesPerSecond = (this.#received - behindOf(this.#supply)) / seconds
    return { from, received: this.#received, size, bytesPerSecond }
  }

  /** Nobody wants it any more. */
  giveUp(): void {
    this.#supply.content.destroy(new Error('the file is no longer needed'))
  }

  /** The file behind so many bytes, as it comes. Fails if the file turns out to be the wrong one. */
  async *read(signal: AbortSignal, behind = 0): AsyncGenerator<Uint8Array> {
    const file = await this.#open()
    try {
      for (let position = behind; ;) {
        const length = Math.min(partBytes, this.#received - position)
        if (length > 0) {
          const { buffer, bytesRead } = await file.read(
            Buffer.allocUnsafe(length),
            0,
            length,
            position,
          )
          position += bytesRead
          yield buffer.subarray(0, bytesRead)
        } else if (this.#end === undefined) await once(this.#news, 'news', { signal })
        else if (this.#end.failure === undefined) return
        else throw this.#end.failure
      }
    } finally {
      await file.close()
    }
  }

  /** It may be kept, or have failed, before its reader begins. */
  async #open(): Promise<FileHandle> {
    const { incoming, kept } = this.#places
    return await open(incoming).catch(() => {
      if (this.#end?.failure !== undefined) throw this.#end.failure
      return open(kept)
    })
  }
}

function behindOf({ behind = 0 }: Supply): number {
  return behind
}

/** Whether another sender can go on where this one has ended. */
function isBreak(failure: unknown): boolean {
  return failure instanceof ArtifactFailure && failure.code === 'artifact-unreachable'
}
