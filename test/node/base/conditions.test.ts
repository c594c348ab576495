import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { conditionsIn, conditionsOfNode, mostUrgent } from '../../../node/base/conditions.ts'
import { check } from '../../../protocol/base/schema.ts'
import { conditionSchema, raise } from '../../../protocol/records/condition.ts'
import { behindCondition, nodeConditions } from '../../../protocol/records/node-conditions.ts'

const conditions = suite('base/conditions')
const codesOf = (all) => all.map(({ code }) => code)

conditions('the sentences of released agents get codes, whatever names they contain', () => {
  const expected = {
    'the Docker engine does not answer: connect ENOENT': 'engine-dead',
    'cannot join a:1: the node has no certificate, and so on': 'no-certificate',
    'cannot join certificate.example:4601: no answer, since 2026': 'cannot-join',
    'secret db and 2 more cannot be opened on this node': 'secret-closed',
    'the ingress: /srv/a is not on the disk': 'ingress',
    'a task goes on: x cannot be opened on this node': 'trouble',
  }
  const found = conditionsIn({ troubles: Object.keys(expected) })
  assert.equal(codesOf(found), Object.values(expected))
  assert.ok(found.every(({ remedy }) => remedy))
})

conditions('a node has each condition once: from its record, its fields and its sentences', () => {
  const own = raise(nodeConditions.diskLow, 'a message that no pattern knows')
  const troubles = [behindCondition.message, own.message]
  const body = { conditions: [own], troubles, isBehind: true }
  assert.equal(codesOf(conditionsOfNode({ body, clockAheadMs: 9000 })), [
    'disk-low',
    'replication-stalled',
    'clock',
  ])
})

conditions('warnings do not push a problem out of a record', () => {
  const warnings = Array.from({ length: 9 }, (_, i) => raise(nodeConditions.unknown, `${i}`))
  const kept = mostUrgent([...warnings, raise(nodeConditions.diskFull, 'full')])
  assert.equal([kept.length, kept[0].code], [8, 'disk-full'])
})

conditions('a long message still makes a valid record', () => {
  const long = raise(nodeConditions.ingress, `x${'😀'.repeat(2000)}`)
  assert.ok(check(conditionSchema, long).ok)
  assert.ok(long.message.isWellFormed())
})

conditions.run()
