/** The roster decides who is linked, who gets the key, and whose tokens count. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { keyName, newClusterKey } from '../../../../node/cluster/identity/cluster-key.ts'
import { Roster } from '../../../../node/cluster/identity/roster.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'

const rosters = suite('roster')
const bodies = { certified: { name: 'n' }, withdrawn: null, revoked: { name: 'n' } }
const records = new Map(
  Object.entries(bodies).map(([id, body]) => [kinds.certificate.key(id), { body }]),
)
const view = {
  record: (key: string) => records.get(key),
  memberState: (id: string) => (id === 'listed' || id === 'revoked' ? 'down' : undefined),
} as Pick<ClusterView, 'record' | 'memberState'>

const out = (member: string) => ({ member, name: member })

function rosterOf(isLocked: boolean): Roster {
  const introduced = ['introduced', 'withdrawn', 'revoked']
  return new Roster('', { isLocked, introduced, revoked: [out('revoked')] })
}

for (const [member, whenLocked, whenUnlocked, forTheKey] of [
  ['certified', 'member', 'member', 'member'],
  ['listed', 'member', 'member', 'member'],
  ['introduced', 'member', 'member', 'uncertified'],
  ['withdrawn', 'uncertified', 'member', 'uncertified'],
  ['unknown', 'uncertified', 'member', 'uncertified'],
  ['revoked', 'revoked', 'revoked', 'revoked'],
] as const)
  rosters(`the standing of a machine that is ${member}`, () => {
    assert.is(rosterOf(true).standingOfKeyHolder(member, view), whenLocked)
    assert.is(rosterOf(false).standingOfKeyHolder(member, view), whenUnlocked)
    assert.is(rosterOf(false).standingOf(member, view), forTheKey)
  })

rosters(
  'a revocation holds even if its rotation loses, and no token counts until the next one',
  () => {
    const [old, a, b] = [newClusterKey(), newClusterKey(), newClusterKey()]
    const keyring = { keys: [old, a, b] } as const
    const roster = new Roster('')
    const rotation = (number: number, key: Uint8Array, revoked: string[], graceUntil = 0) => ({
      rotation: { number, key: keyName(key), graceUntil, revoked: revoked.map(out) },
    })
    assert.equal(roster.soundKeys(keyring, 1), [old, a, b])
    roster.learn(rotation(2, a, [], 10))
    assert.equal(
      [9, 10].map((now) => roster.soundKeys(keyring, now)),
      [[a, old, b], [a]],
    )
    roster.learn(rotation(1, b, ['x']))
    assert.equal(
      [roster.rotation!.number, roster.isRevoked('x'), roster.isExposed],
      [2, true, true],
    )
    assert.equal(roster.soundKeys(keyring, 1), [])
    roster.learn(rotation(3, b, ['x']))
    assert.equal(roster.soundKeys(keyring, 1), [b])
    assert.not(
      roster.learn(rotation(2, a, [])),
      'an old rotation changes nothing when it comes again',
    )
  },
)

rosters.run()
