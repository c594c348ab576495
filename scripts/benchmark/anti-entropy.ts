/**
 * Measures the bytes that two large replicas exchange until they are equal, if they differ in a few records, and if
 * they do not differ at all. The records themselves, which have to be sent in any case, do not count.
 */

import { encodeCanonical } from '../../protocol/base/bytes.ts'
import type { Value } from '../../protocol/base/value.ts'
import { encodeMessage } from '../../protocol/contract/codec.ts'
import type { Message } from '../../protocol/contract/message.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import type { Replica } from '../../protocol/replication/replica.ts'
import type { ReplicaRecord } from '../../protocol/replication/store/record.ts'
import { noSeal, Replicas } from '../testbed/worlds/replicas.ts'
import { atMost, type Figure } from './figure.ts'

const author = '12D3KooWRepairRepairRepairRepairRepairRepairRepairRep'
/** One author may not write so many records. */
const otherAuthor = author.replace('Rep', 'Two')
const withinMs = 60_000

export function benchAntiEntropy(records: number): Figure[] {
  return [differing(records, 10), differing(records, 1000), equal()]
}

function differing(count: number, differences: number): Figure {
  const cluster = new Replicas({ members: ['m1', 'm2'], seal: () => noSeal, measured: true })
  cluster.cut('m1', 'm2')
  const all = recordsOf(count)
  // Half of the differing records is missing in the first replica, the other half in the second.
  const every = Math.floor((2 * count) / differences)
  fill(
    cluster.replica('m1'),
    all.filter((_, i) => i % every !== 7),
    cluster.now,
  )
  fill(
    cluster.replica('m2'),
    all.filter((_, i) => i % every !== 9),
    cluster.now,
  )
  cluster.heal('m1', 'm2')
  const areEqual = cluster.network.until(() => cluster.areEqual(), withinMs)
  const messages = Object.values(cluster.counts).reduce((sum, each) => sum + each, 0)
  const figure = {
    name: `anti-entropy, ${count} records, ${differences} differ`,
    value: areEqual ? (cluster.bytes - cluster.recordBytes) / 1000 : Number.NaN,
    unit: 'kB',
    note: `${messages} messages, ${(cluster.recordBytes / 1000).toFixed(1)} kB of records beside`,
  }
  return differences === 10 ? atMost(5, figure) : figure
}

/** Equal replicas send no messages for this. Each probe has the hash of the replica; this is what it adds. */
function equal(): Figure {
  const root = 'e74c68b04578ff72'
  const exchange = { root, clock: 6e15, availability: [] }
  const ack: Message = { type: 'ack', sequence: 1, incarnation: 1, updates: [], exchange }
  const { root: _, ...without } = exchange
  const bare = encodeCanonical({ ...ack, exchange: without } as unknown as Value)
  return atMost(16, {
    name: 'anti-entropy, equal replicas',
    value: encodeMessage(ack).length - bare.length,
    unit: 'B',
    note: 'the root hash and its name in each exchange; no message of its own',
  })
}

function recordsOf(count: number): ReplicaRecord[] {
  return Array.from({ length: count }, (_, i) => ({
    author: i % 2 === 0 ? author : otherAuthor,
    counter: 2 ** 32 + i,
    key: kinds.count.key(`job-${i}`),
    stamp: 6e15 + i,
    replaces: null,
    body: { count: i % 1000 },
    signature: new Uint8Array(64),
  }))
}

function fill(replica: Replica, records: readonly ReplicaRecord[], now: number): void {
  replica.joinRecords(author, records, now)
}
