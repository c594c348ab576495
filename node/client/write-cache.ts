/** Keeps the read tokens of the last writes, so that the next command sees them at any agent. */
import { type Infer, list, natural, object, text } from '../../protocol/base/schema.ts'
import { attempt } from '../base/attempt.ts'
import { readNote } from '../base/json/note-file.ts'
import { readTokenKeptMs } from '../http/read-token-header.ts'
import { userFile, writeUserFile } from './user-files.ts'

const writesMax = 8

/** `cluster` is the value of `clusterHeader`. */
export const writesSchema = list(
  object({ cluster: text({ max: 256 }), readToken: text({ max: 16_384 }), at: natural }),
  writesMax,
)

export type CachedWrites = Infer<typeof writesSchema>

export class WriteCache {
  readonly #file = userFile('cache', 'writes.json')

  recent(): CachedWrites {
    const all = this.#file === undefined ? [] : (readNote(this.#file, writesSchema) ?? [])
    return all.filter(
      ({ at, readToken }) =>
        Math.abs(Date.now() - at) < readTokenKeptMs && /^[!-~]+$/.test(readToken),
    )
  }

  add(cluster: string, readToken: string): void {
    if (this.#file === undefined) return
    const others = this.recent().filter((each) => each.readToken !== readToken)
    const writes = [{ cluster, readToken, at: Date.now() }, ...others]
    // Commands must work with a full or read-only home.
    attempt(() => writeUserFile(this.#file!, writes.slice(0, writesMax)))
  }
}
