/**
 * These are the keys of a running agent, which change during a rotation. Whoever needs a key reads it here at that
 * moment, or follows the changes.
 *
 * A rotated key is written to the data directory. A file that was named with `--key` is never changed, because it is
 * not ours and other agents may share it.
 */
import { join } from 'node:path'
import PQueue from 'p-queue'
import { keyName } from './cluster-key.ts'
import { type Keyring, readKeyring, writeKeyring } from './keyring.ts'

export class LiveKeyring implements Keyring {
  readonly #directory: string
  readonly #listeners: (() => void)[] = []
  #held: Keyring
  #file: string
  readonly #saves = new PQueue({ concurrency: 1 })

  constructor(held: Keyring, { directory, file }: { directory: string; file: string }) {
    this.#held = held
    this.#directory = directory
    this.#file = file
  }

  /** Returns the keys of the given file, unless the data directory has some of this cluster that the file lacks. */
  static async open(given: Keyring, place: { directory: string; file: string }) {
    const file = ownKeyFile(place.directory)
    const own = await readKeyring(file)
    const known = new Set([...given.keys, ...given.former].map(keyName))
    const isNewer =
      own?.cluster === given.cluster && own.keys.some((key) => !known.has(keyName(key)))
    return isNewer ? new LiveKeyring(own, { ...place, file }) : new LiveKeyring(given, place)
  }

  get cluster(): string {
    return this.#held.cluster
  }

  get keys(): Keyring['keys'] {
    return this.#held.keys
  }

  get former(): Keyring['former'] {
    return this.#held.former
  }

  /** This file has the keys. */
  get file(): string {
    return this.#file
  }

  follow(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** The keys count at once. If the promise rejects with an AgentError, they are only in memory. */
  replace({ keys, former }: Pick<Keyring, 'keys' | 'former'>): Promise<void> {
    this.#held = { cluster: this.cluster, keys: [...keys], former }
    this.#file = ownKeyFile(this.#directory)
    for (const listener of this.#listeners) listener()
    return this.save()
  }

  /** Writes happen one after the other, and each writes the newest keys. */
  save(): Promise<void> {
    return this.#saves.add(() => writeKeyring(ownKeyFile(this.#directory), this.#held))
  }
}

export function ownKeyFile(directory: string): string {
  return join(directory, 'cluster.key')
}
