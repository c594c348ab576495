/**
 * Files that go to other nodes. Each goes from here to a few nodes at a time, and whoever asks meanwhile is sent to one
 * of these. So all nodes together form a tree, and a thousand of them take hardly longer than ten.
 *
 * Files share the connections with the messages of the cluster. Those are not late, as each stream has at most 1 MiB
 * under way (`streamBufferBytes`): on a link of 16 Mbit/s that a file filled for 35 s, no member was suspected.
 */
import type { MemberId } from '../../../protocol/base/id.ts'
import { artifactLimits } from '../../base/limits.ts'

export class Uploads {
  /** The members that are getting each file, by its SHA-256. */
  readonly #readers = new Map<string, MemberId[]>()

  /** Returns who should be asked instead, or undefined if the member gets the file from here until the signal. */
  admit(sha256: string, member: MemberId, signal: AbortSignal): MemberId | undefined {
    const readers = this.#readers.get(sha256) ?? []
    const others = readers.filter((each) => each !== member)
    if (others.length >= artifactLimits.readersPerFile)
      return others[Math.floor(Math.random() * others.length)]
    this.#readers.set(sha256, [...readers, member])
    signal.addEventListener('abort', () => this.#release(sha256, member), { once: true })
    return undefined
  }

  #release(sha256: string, member: MemberId): void {
    const readers = this.#readers.get(sha256) ?? []
    const left = readers.toSpliced(readers.indexOf(member), 1)
    if (left.length > 0) this.#readers.set(sha256, left)
    else this.#readers.delete(sha256)
  }
}
