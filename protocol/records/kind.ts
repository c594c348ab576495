/**
 * A kind of replicated record: what its keys look like, who writes it, and what its body has to be. All kinds are
 * listed in kinds.ts.
 */
import { interned } from '../base/interned.ts'
import { check, type Schema } from '../base/schema.ts'
import { areRecordsShared } from '../base/sharing.ts'
import { isSameContent, type Value } from '../base/value.ts'
import { type Moved, unmoved } from './moved-times.ts'

/**
 * Who writes records of a kind:
 * - `owner`: the member that the key names, and nobody else. Such a key keeps one version.
 * - `people`: whoever sends a command to any member. A steward never writes them, so its old news cannot undo what a
 *   person wanted. It only deletes those of a batch that has ended, as of that end (see `Replica.expire`).
 * - `stewards`: any member that finds a fact. The body holds nothing that only its author can know, so every member
 *   that finds the fact writes the same. People only delete such records, together with the job that they are about.
 */
export type Writer = 'owner' | 'people' | 'stewards'

/** One string for each `<name>` in a pattern. */
type IdsIn<Pattern extends string> = Pattern extends `${string}<${string}>${infer Rest}`
  ? [string, ...IdsIn<Rest>]
  : []

export interface RecordKindOptions<Body> {
  readonly writer: Writer
  readonly body: Schema<Body>
  /** True if these records end without a tombstone, by their owner's list of those that it keeps. See kept.ts. */
  readonly isListed?: boolean
  /** Returns the body with corrected times, after a wrong clock had written them. Left out if the body has no times. */
  readonly moveTimes?: (body: Body, moved: Moved) => Body
  /**
   * True if bodies may be sealed before the core sees them. Snapshots leave such bodies out. Only the newest version
   * of each key is kept, so that nothing stays that an old key of the cluster can open. By default false.
   */
  readonly isConfidential?: boolean
  /**
   * True if readers join the bodies of all versions. Then the newest version of each author stays longer than any that
   * its author has replaced. Otherwise a member that was away and writes often would push out what others have found.
   * By default false.
   */
  readonly isJoined?: boolean
}

const keysMax = 4096

export class RecordKind<Ids extends readonly string[] = readonly string[], Body = unknown> {
  readonly writer: Writer
  readonly isListed: boolean
  readonly schema: Schema<Body>
  readonly isConfidential: boolean
  readonly isJoined: boolean
  /** What the keys begin with, up to the first id, and what they end with, after the last one. */
  readonly prefix: string
  readonly suffix: string
  readonly #idCount: number
  readonly #moveTimes: (body: Body, moved: Moved) => Body
  /** A body is immutable, so it is checked once. In a simulator, many members share it. */
  readonly #read = new WeakMap<object, Body | undefined>()
  /** Simulated members ask for the same keys, and a new string has to be hashed again for each lookup. */
  readonly #keys = new Map<string, string>()

  constructor(pattern: string, options: RecordKindOptions<Body>) {
    const { writer, body, isListed = false, moveTimes = unmoved } = options
    this.writer = writer
    this.isListed = isListed
    this.schema = body
    this.isConfidential = options.isConfidential ?? false
    this.isJoined = options.isJoined ?? false
    this.prefix = pattern.slice(0, pattern.indexOf('<'))
    this.suffix = pattern.slice(pattern.lastIndexOf('>') + 1)
    this.#idCount = pattern.split('<').length - 1
    this.#moveTimes = moveTimes
  }

  /** A `/` within an id is written `%2F`, so that every key can be taken apart again. */
  key(...ids: Ids): string {
    if (ids.length !== 1 || !areRecordsShared()) return this.#keyOf(ids)
    let key = this.#keys.get(ids[0]!)
    if (key !== undefined) return key
    if (this.#keys.size >= keysMax) this.#keys.clear()
    key = interned(this.#keyOf(ids))
    this.#keys.set(ids[0]!, key)
    return key
  }

  #keyOf(ids: Ids): string {
    let key = this.prefix
    for (let i = 0; i < ids.length; i++) key += i === 0 ? escaped(ids[i]!) : `/${escaped(ids[i]!)}`
    return key + this.suffix
  }

  isKindOf(key: string): boolean {
    return key.startsWith(this.prefix) && key.endsWith(this.suffix)
  }

  /** Returns the ids in a key of this kind. An id that a malformed key lacks is empty. */
  idsOf(key: string): Ids {
    const ids = key.slice(this.prefix.length, key.length - this.suffix.length).split('/')
    while (ids.length < this.#idCount) ids.push('')
    return (key.includes('%') ? ids.map(unescaped) : ids) as readonly string[] as Ids
  }

  /** Returns the body if it is well formed. A malformed body of another member counts as absent, and is no error. */
  read(body: Value): Body | undefined {
    if (typeof body !== 'object' || body === null) return undefined
    const known = this.#read.get(body)
    if (known !== undefined || this.#read.has(body)) return known
    const result = check(this.schema, body)
    const read = result.ok ? result.value : undefined
    this.#read.set(body, read)
    return read
  }

  /** From now on this very object counts as malformed. */
  refuseToRead(body: object): void {
    this.#read.set(body, undefined)
  }

  /**
   * Returns the body in the form in which it is read, if that says the same. Then only one of the two has to be kept.
   */
  inReadForm(body: Value): Value {
    const read = this.read(body) as Value | undefined
    if (read === undefined || !isSameContent(read, body)) return body
    this.#read.set(read as object, read as Body)
    return read
  }

  moveTimes(body: Value, moved: Moved): Value {
    return body === null ? null : (this.#moveTimes(body as Body, moved) as Value)
  }
}

export function recordKind<const Pattern extends string, Body>(
  pattern: Pattern,
  options: RecordKindOptions<Body>,
): RecordKind<IdsIn<Pattern>, Body> {
  return new RecordKind(pattern, options)
}

function escaped(id: string): string {
  return id.includes('/') ? id.replaceAll('/', '%2F') : id
}

function unescaped(id: string): string {
  return id.replaceAll('%2F', '/')
}
