/** Keeps what a client has learned about its cluster for the next command. It holds no token. */
import { hashText } from '../../protocol/base/hash.ts'
import { type Infer, list, natural, object, optional, text } from '../../protocol/base/schema.ts'
import { attempt } from '../base/attempt.ts'
import { readNote } from '../base/json/note-file.ts'
import { userFile, writeUserFile } from './user-files.ts'

export const learnedAgentsMax = 8
const entriesMax = 32
const address = text({ max: 512 })

export const learnedSchema = object({
  /** The value of `clusterHeader`. */
  cluster: text({ max: 256 }),
  at: natural,
  ca: optional(text({ max: 4096 })),
  agents: list(address, learnedAgentsMax),
  /** Agents that have timed out, and when. */
  silent: optional(list(object({ host: address, at: natural }), learnedAgentsMax)),
})

export type Learned = Infer<typeof learnedSchema>

export const cacheSchema = list(
  object({ key: text({ max: 32_768 }), learned: learnedSchema }),
  entriesMax,
)

export class AgentCache {
  readonly #file = userFile('cache', 'agents.json')
  readonly #key: string

  /** One address can lead to several clusters, as a tunnel does. So each token and CA has its own entry. */
  constructor(addresses: readonly URL[], token?: string, ca?: string) {
    // Loading node:crypto would slow down every command, and 32 bits do not give a token away.
    this.#key = [...addresses.map(({ origin }) => origin), hashText(token ?? ''), ca ?? []]
      .flat()
      .join()
  }

  read(): Learned | undefined {
    return this.#entries().find(({ key }) => key === this.#key)?.learned
  }

  /** Removes the entry if `learned` is undefined. */
  write(learned: Learned | undefined): void {
    const all = this.#entries()
    const entries = all.filter(({ key }) => key !== this.#key)
    if (this.#file === undefined || (learned === undefined && entries.length === all.length)) return
    if (learned !== undefined) entries.unshift({ key: this.#key, learned })
    // Commands must work with a full or read-only home.
    attempt(() => writeUserFile(this.#file!, entries.slice(0, entriesMax)))
  }

  #entries(): Infer<typeof cacheSchema> {
    return this.#file === undefined ? [] : (readNote(this.#file, cacheSchema) ?? [])
  }
}
