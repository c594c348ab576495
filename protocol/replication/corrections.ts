/**
 * When the time steps back, a node copies the records from the future with earlier stamps (future-records.ts). A node
 * that is down keeps the originals. Once the time has caught up, an original would win against its copy, and against
 * the writes that have replaced the copy.
 *
 * So the copying node publishes corrections: the ID of each original, and the stamp of its copy. An original is
 * obsolete as soon as its key has another write with at least that stamp. Without one it stays, so a lost copy loses
 * no data. If several nodes have copied a record, the later copies are treated like the original.
 */
import type { MemberId, Stamp } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import type { Value } from '../base/value.ts'
import type { Correction } from '../records/corrections.ts'
import { kinds } from '../records/kinds.ts'
import { readsContext } from './context/support.ts'
import { dotName, type ReplicaRecord } from './store/record.ts'
import type { RecordMap } from './store/record-map.ts'

export class Corrections {
  readonly #self: MemberId
  readonly #map: RecordMap
  /** The stamp of the earliest copy, by the IDs of the original and of later copies. */
  readonly #stamps = new SparseMap<string, Stamp>()

  constructor(self: MemberId, map: RecordMap) {
    this.#self = self
    this.#map = map
  }

  get isEmpty(): boolean {
    return this.#stamps.size === 0
  }

  /** Reads all corrections again. It looks at all keys. */
  reload(): void {
    const [map, stamps] = [this.#map, this.#stamps]
    const all = map
      .scanKeys(kinds.corrections.prefix)
      .flatMap((key) => kinds.corrections.read(map.get(key)!.versions[0]!.body)?.writes ?? [])
    stamps.clear()
    for (const { original, copy, stamp } of all.sort((a, b) => a.stamp - b.stamp)) {
      const earliest = stamps.get(dotName(original)) ?? stamp
      stamps.set(dotName(original), earliest)
      if (stamp > earliest) stamps.set(dotName(copy), earliest)
    }
  }

  /** Whether `other`, a record of the same key, makes the record obsolete. */
  yieldsTo(record: ReplicaRecord, other: ReplicaRecord): boolean {
    const stamp = this.#stamps.get(dotName(record))
    return stamp !== undefined && other.stamp >= stamp && !this.#stamps.has(dotName(other))
  }

  /** Returns a held record that makes the record obsolete. */
  successorOf(record: ReplicaRecord): ReplicaRecord | undefined {
    if (this.isEmpty) return undefined
    return this.#map.get(record.key)?.versions.find((held) => this.yieldsTo(record, held))
  }

  /**
   * Returns the keys and bodies that publish the corrections. They replace this node's oldest ones. An agent before
   * 0.3.0 would keep the originals and never agree with the others, so there are none while one is known.
   */
  writesFor(corrections: readonly Correction[]): { key: string; body: Value }[] {
    const map = this.#map
    const members = map.scanKeys(kinds.node.prefix).map((key) => kinds.node.idsOf(key)[0])
    if (!members.every((member) => readsContext(map, member))) return []
    const size = limits.correctionsPerRecord
    const stampOf = (key: string): Stamp => map.get(key)?.versions[0]?.stamp ?? 0
    return Array.from({ length: limits.correctionRecords }, (_, i) => `${i}`)
      .map((slot) => kinds.corrections.key(this.#self, slot))
      .sort((a, b) => stampOf(a) - stampOf(b))
      .slice(0, Math.ceil(corrections.length / size))
      .map((key, i) => ({ key, body: { writes: corrections.slice(i * size, (i + 1) * size) } }))
  }
}
