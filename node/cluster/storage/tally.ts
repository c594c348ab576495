/**
 * One checksum of all that the journal holds, which is written with each batch. The checksums of LevelDB's files are
 * not enough: a compaction reads a damaged table without a look at them, and gives the wrong bytes new ones.
 *
 * It is an entry of its own, so an older release can still read the journal. Such a release changes entries and leaves
 * the tally as it is. It also counts its start, so the epoch has a checksum apart: if both are off, it was here.
 */
import { crc32 } from 'node:zlib'
import { decodeCanonical, encodeCanonical } from '../../../protocol/base/bytes.ts'
import { epochWrite } from '../../../protocol/epoch.ts'

export type Operation =
  { type: 'del'; key: string } | { type: 'put'; key: string; value: Uint8Array }

export const tallyKey = 'self/tally'
const epochKey = epochWrite(0).key

/** What a batch makes of the tally. */
export interface Change {
  /** Goes into the same batch. */
  readonly value: Uint8Array
  /** Has to be called once the batch is known to be on the disk, and before the next change. */
  apply(): void
}

export class Tally {
  /** Costs some 150 bytes for each entry, and saves a read before each write. */
  readonly #checksums = new Map<string, number>()
  /** All checksums joined by XOR, so that one can be taken out again. */
  #all = 0

  /** Notes an entry that is on the disk. */
  add(key: string, value: Uint8Array): void {
    const checksum = checksumOf(key, value)
    this.#checksums.set(key, checksum)
    this.#all ^= checksum
  }

  /** Whether the entries that were added are others than those for which this tally was written. */
  contradicts(written: Uint8Array): boolean {
    const read = decodeCanonical(written)
    if (!Array.isArray(read)) return true
    const epoch = this.#checksums.get(epochKey) ?? 0
    return (read[0] === (this.#all ^ epoch)) !== (read[1] === epoch)
  }

  after(operations: readonly Operation[]): Change {
    const changed = new Map<string, number | undefined>()
    for (const each of operations)
      changed.set(each.key, each.type === 'put' ? checksumOf(each.key, each.value) : undefined)
    let all = this.#all
    for (const [key, checksum] of changed) all ^= (this.#checksums.get(key) ?? 0) ^ (checksum ?? 0)
    const epoch = (changed.has(epochKey) ? changed : this.#checksums).get(epochKey) ?? 0
    const apply = () => {
      this.#all = all
      for (const [key, checksum] of changed)
        if (checksum === undefined) this.#checksums.delete(key)
        else this.#checksums.set(key, checksum)
    }
    return { value: encodeCanonical([all ^ epoch, epoch]), apply }
  }
}

/**
 * One wrong byte in a packed block can change many entries in the same way. Their CRCs would change by the same bits,
 * which XOR cancels, so they are mixed first.
 */
function checksumOf(key: string, value: Uint8Array): number {
  const mixed = Math.imul(crc32(value, crc32(key)), 0x9e3779b1)
  return Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b)
}
