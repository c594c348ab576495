/** A job names its files by their SHA-256, so the agent that takes a launch reads each URI first. */
import { digestOfSource } from '../../../features/artifacts/sources/digest.ts'
import { shown } from '../../../features/artifacts/sources/download.ts'
import { thisMachine } from '../../../features/artifacts/sources/sources.ts'
import type { Agent } from '../../shared/agent.ts'
import type { CommandUri } from '../wire/messages.ts'

const bytesMax = 8 * 1024 ** 3
const fetchMs = 600_000
/** A file with `cache` that has changed is seen after this time. */
const cachedMs = 30_000
/** Frameworks render small files for each request, so those are read only once: 256 × 1 MiB at worst. */
const keptMax = 1024 ** 2
/** So many are being read or are remembered: 256 × 2 KiB of text, and as many connections at worst. */
const urisMax = 256

export class Unfetched extends Error {
  override name = 'Unfetched'
}

export class Digests {
  readonly #agent: Pick<Agent, 'keepFile'>
  /** The key is the URI. A space is added if it may be cached, so a launch without `cache` never gets an old read. */
  readonly #known = new Map<string, Promise<string>>()

  constructor(agent: Pick<Agent, 'keepFile'>) {
    this.#agent = agent
  }

  /** Leaves out what is no URL of http or https. Rejects with `Unfetched`. */
  async of(uris: readonly CommandUri[]): Promise<Map<string, string>> {
    const digests = new Map<string, string>()
    for (const { value, cache = false } of uris) {
      const uri = value.trim()
      const key = cache ? `${uri} ` : uri
      if (/^https?:\/\//.test(uri) && !digests.has(uri))
        digests.set(uri, await (this.#known.get(key) ?? this.#remember(key, uri, cache)))
    }
    return digests
  }

  /** Launches that come while a file is read share that read. */
  #remember(key: string, uri: string, cache: boolean): Promise<string> {
    if (this.#known.size >= urisMax)
      throw new Unfetched(`This agent is already fetching ${urisMax} files. Try again later.`)
    const [read, forget] = [this.#read(uri), () => this.#known.delete(key)]
    read.then(() => (cache ? setTimeout(forget, cachedMs).unref() : forget()), forget)
    this.#known.set(key, read)
    return read
  }

  async #read(uri: string): Promise<string> {
    const bounds = { bytesMax, keptMax, signal: AbortSignal.timeout(fetchMs) }
    try {
      const { sha256, content } = await digestOfSource(uri, thisMachine, bounds)
      if (content !== undefined) await this.#agent.keepFile(sha256, content)
      return sha256
    } catch (error) {
      throw new Unfetched(`Failed to fetch '${shown(uri)}': ${(error as Error).message}`)
    }
  }
}
