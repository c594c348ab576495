/** Which dropped records enter the causal context. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { CausalContext } from '../../../../protocol/replication/context/causal-context.ts'
import { Proofs } from '../../../../protocol/replication/context/proofs.ts'
import type { ReplicaRecord } from '../../../../protocol/replication/store/record.ts'
import { nothingExpired, RecordMap } from '../../../../protocol/replication/store/record-map.ts'

const proofs = suite('protocol/replication/context/proofs')
const key = kinds.volume.key('a', 'data')

function record(counter: number, stamp: number): ReplicaRecord {
  return {
    author: 'a',
    counter,
    key,
    stamp,
    replaces: null,
    body: {},
    signature: new Uint8Array(64),
  }
}

function isProved(loser: ReplicaRecord, winner: ReplicaRecord): boolean {
  const map = new RecordMap()
  const known = new Proofs({
    self: 'b',
    map,
    context: new CausalContext([]),
    isPresent: () => true,
  })
  map.join(winner, nothingExpired)
  known.noteSuperseded(loser)
  return known.isSuperseded(key, loser)
}

proofs('an earlier write from a clock that was ahead proves nothing against a later one', () => {
  assert.ok(isProved(record(11, 1000), record(12, 9000)))
  assert.not(isProved(record(11, 1000), record(10, 9000)))
})

proofs.run()
