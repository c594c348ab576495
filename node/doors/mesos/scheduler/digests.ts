/** A job names its files by their SHA-256, so the agent that takes a launch reads each URI first. */
import { digestOfSource } from '../../../artifacts/sources/digest.ts'
import { shown } from '../../../artifacts/sources/download.ts'
import { thisMachine } from '../../../artifacts/sources/sources.ts'

const bytesMax = 8 * 1024 ** 3
const fetchMs = 600_000
/** A framework launches many tasks with the same files. One that has changed is seen after this time. */
const keptMs = 30_000
/** So many are being read or are remembered: 256 × 2 KiB of text, and as many connections at worst. */
const urisMax = 256

export class Unfetched extends Error {
  override name = 'Unfetched'
}

export class Digests {
  readonly #known = new Map<string, Promise<string>>()

  /** Leaves out what is no URL of http or https. Rejects with `Unfetched`. */
  async of(uris: readonly string[]): Promise<Map<string, string>> {
    const digests = new Map<string, string>()
    for (const uri of uris.filter((each) => /^https?:\/\//.test(each)))
      digests.set(uri, await (this.#known.get(uri) ?? this.#read(uri)))
    return digests
  }

  #read(uri: string): Promise<string> {
    if (this.#known.size >= urisMax)
      throw new Unfetched(`This agent fetches ${urisMax} files already. Try again later.`)
    const bounds = { bytesMax, signal: AbortSignal.timeout(fetchMs) }
    const read = digestOfSource(uri, thisMachine, bounds).then(
      ({ sha256 }) => {
        setTimeout(() => this.#known.delete(uri), keptMs).unref()
        return sha256
      },
      (error: Error) => {
        this.#known.delete(uri)
        throw new Unfetched(`Failed to fetch '${shown(uri)}': ${error.message}`)
      },
    )
    this.#known.set(uri, read)
    return read
  }
}
