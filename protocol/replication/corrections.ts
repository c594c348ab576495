/**
 * When the time steps back, a node copies the records from the future with earlier stamps (future-records.ts). A node
 * that is down keeps the originals. Once the time has caught up, an original would win against its copy, and against
 * the writes that have replaced the copy.
 *
 * So the copying node publishes a correction for each copy. It covers the original, the key's earlier writes from the
 * wrong time, and later copies that other nodes make of those. Such a record is obsolete as soon as its key has another
 * write that is not before the copy. Without one it stays, so a lost copy loses no data.
 */
import type { MemberId, Stamp } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import type { Correction, CorrectionsBody } from '../records/corrections.ts'
import { isNodeStatus, kinds } from '../records/kinds.ts'
import { type CausalContext, secondOf } from './context/causal-context.ts'
import { authorHash } from './context/range.ts'
import { readsContext } from './context/support.ts'
import { type Dot, isSameDot, type ReplicaRecord, type Stamped } from './store/record.ts'
import type { RecordMap } from './store/record-map.ts'

export interface CorrectionsInit {
  readonly self: MemberId
  readonly map: RecordMap
  readonly context: CausalContext
}

type Counters = CorrectionsBody['counters']

interface Rule extends Correction {
  readonly counters: Counters
}

/** An obsolete record must not push out a value if its correction is in the same message. */
export function correctionsFirst(records: readonly ReplicaRecord[]): readonly ReplicaRecord[] {
  const isCorrection = ({ key }: ReplicaRecord): boolean => kinds.corrections.isKindOf(key)
  if (!records.some(isCorrection)) return records
  return records.toSorted((a, b) => Number(isCorrection(b)) - Number(isCorrection(a)))
}

export class Corrections {
  readonly #init: CorrectionsInit
  /** By key. The earliest copy comes first. */
  readonly #rules = new SparseMap<string, readonly Rule[]>()

  constructor(init: CorrectionsInit) {
    this.#init = init
  }

  /** Reads all corrections again. It looks at all keys. */
  reload(): void {
    const { map } = this.#init
    const rules = map.scanKeys(kinds.corrections.prefix).flatMap((key): Rule[] => {
      const body = kinds.corrections.read(map.get(key)!.versions[0]!.body)
      return body?.writes.map((write) => ({ ...write, counters: body.counters })) ?? []
    })
    rules.sort((a, b) => a.copy.stamp - b.copy.stamp)
    this.#rules.clear()
    for (const [key, ofKey] of Map.groupBy(rules, (rule) => rule.key)) this.#rules.set(key, ofKey)
  }

  /** Returns the earliest copy that takes the record's place. Undefined if no correction covers the record. */
  copyOf(record: ReplicaRecord): Stamped | undefined {
    const rules = this.#rules.get(record.key)
    if (rules === undefined) return undefined
    const source = rules.find(({ copy }) => isSameDot(copy, record))?.original ?? record
    return rules.find(
      ({ original, copy, counters }) =>
        record.stamp > copy.stamp && source.stamp <= original.stamp && includes(counters, source),
    )?.copy
  }

  /** Whether `other`, a record of the same key, makes the record obsolete. */
  yieldsTo(record: ReplicaRecord, other: ReplicaRecord): boolean {
    const copy = this.copyOf(record)
    return copy !== undefined && other.stamp >= copy.stamp && this.copyOf(other) === undefined
  }

  /** Returns a held record that makes the record obsolete. */
  successorOf(record: ReplicaRecord): ReplicaRecord | undefined {
    if (!this.#rules.has(record.key)) return undefined
    return this.#init.map.get(record.key)?.versions.find((held) => this.yieldsTo(record, held))
  }

  /** Whether the record makes a held one obsolete. */
  displacesAny(record: ReplicaRecord): boolean {
    if (!this.#rules.has(record.key)) return false
    const versions = this.#init.map.get(record.key)?.versions ?? []
    return versions.some((held) => this.yieldsTo(held, record))
  }

  /**
   * Returns the keys and bodies that publish the corrections. They replace this node's oldest ones. `dropped` are the
   * records after `latest`. An agent before 0.3.0 would keep the originals and never agree with the others, so there
   * are no corrections while one is known.
   */
  writesFor(
    corrections: readonly Correction[],
    dropped: readonly ReplicaRecord[],
    latest: Stamp,
  ): { key: string; body: CorrectionsBody }[] {
    const { self, map } = this.#init
    const nodes = map.scanKeys(kinds.node.prefix).map((key) => kinds.node.idsOf(key)[0])
    const members = [...new Set([self, ...nodes, ...dropped.map(({ author }) => author)])]
    if (members.length === 1 || !members.every((member) => readsContext(map, member))) return []
    const counters = this.#countersOf(members, dropped, latest)
    const size = limits.correctionsPerRecord
    const stampOf = (key: string): Stamp => map.get(key)?.versions[0]?.stamp ?? 0
    return Array.from({ length: limits.correctionRecords }, (_, slot) =>
      kinds.corrections.key(self, `${slot}`),
    )
      .sort((a, b) => stampOf(a) - stampOf(b))
      .slice(0, Math.ceil(corrections.length / size))
      .map((key, i) => ({
        key,
        body: { writes: corrections.slice(i * size, (i + 1) * size), counters },
      }))
  }

  /** The writes that were replaced in the wrong time are only in the causal context. */
  #countersOf(
    members: readonly MemberId[],
    dropped: readonly ReplicaRecord[],
    latest: Stamp,
  ): Counters {
    const counters = new Map<MemberId, Counters[string]>()
    const note = (author: MemberId, from: number, to = from): void => {
      const held = counters.get(author) ?? { from, to }
      counters.set(author, { from: Math.min(from, held.from), to: Math.max(to, held.to) })
    }
    for (const { key, author, counter, replaces } of dropped) {
      if (!isNodeStatus(key)) note(author, counter)
      if (replaces !== null) note(replaces.author, replaces.counter)
    }
    const byHash = new Map(members.map((member) => [authorHash(member), member]))
    for (const { author, from, to, until } of this.#init.context.slice(undefined, Infinity))
      if (until >= secondOf(latest) && byHash.has(author)) note(byHash.get(author)!, from, to)
    return Object.fromEntries([...counters].slice(0, limits.correctedAuthors))
  }
}

function includes(counters: Counters, { author, counter }: Dot): boolean {
  const range = counters[author]
  return range !== undefined && range.from <= counter && counter <= range.to
}
