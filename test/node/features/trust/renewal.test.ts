/** An impostor has the cluster's key and no certificate. A member that it has turned away asks it for the reason. */

import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemTimers } from '../../../../node/base/controller/timers.ts'
import { createSeal, type Identity } from '../../../../node/cluster/identity/identity.ts'
import { newKeyring } from '../../../../node/cluster/identity/keyring.ts'
import { LiveKeyring } from '../../../../node/cluster/identity/live-keyring.ts'
import { Roster, type RosterNews } from '../../../../node/cluster/identity/roster.ts'
import { parseHostPort } from '../../../../node/cluster/network/wire/address.ts'
import { Admissions } from '../../../../node/features/join/admissions.ts'
import { createJoinToken } from '../../../../node/features/join/routes.ts'
import { parseJoinToken } from '../../../../node/features/join/token.ts'
import { Renewal } from '../../../../node/features/trust/renewal.ts'
import { hostPort, keyOf, member } from '../../../../scripts/testbed/network-members.ts'
import { CoreBehind } from '../../core-behind.ts'

const renewal = suite('trust/renewal')
const keyring = newKeyring()
const [theirs, ours] = [new CoreBehind(), new CoreBehind()]

async function identityOf(seed: number): Promise<Identity> {
  const privateKey = await keyOf(seed)
  const self = peerIdFromPrivateKey(privateKey).toString()
  return { self, privateKey, seal: createSeal(self, privateKey) }
}

const [impostor, victim] = await Promise.all([identityOf(1), identityOf(2)])
const theirRoster = new Roster('')
const admissions = new Admissions({
  ...{ keyring, roster: theirRoster, identity: impostor, logger: { info() {} } },
  ...{ driver: theirs, view: () => theirs.view() },
})
const agent = await member(1, {}, { onNewcomer: (...given) => admissions.answer(...given) })
const made = await createJoinToken(theirs, keyring, { ttl: '1h', uses: 1, copies: null })
const token = parseJoinToken(made.token)!

/** Resolves with what the victim makes of the answer. */
async function outcomeWith(known: RosterNews, warnings = []): Promise<string> {
  const outcomes: string[] = []
  const roster = new Roster('')
  roster.learn({ isLocked: true, ...known })
  const address = parseHostPort(hostPort(agent))!
  await new Renewal({
    directory: {
      identity: victim,
      roster,
      keyring: new LiveKeyring(keyring, { directory: '', file: '' }),
    },
    network: {
      takeRejections: () => agent.network.addresses(),
      counters: () => agent.network.counters(),
    },
    logger: { warn: (text) => warnings.push(text) },
    timers: systemTimers,
    view: () => ours.view(),
    newcomer: () => ({ token, identity: victim, name: 'victim', address }),
    onHandover: async () => void outcomes.push('takes the key'),
    onRevoked: () => outcomes.push('ends'),
  }).reconcile()
  return outcomes[0] ?? 'nothing'
}

const spentToken = token.id
const introduced = [impostor.self]

renewal.after(() => agent.network.stop())

renewal(
  'only a join token that is not spent makes an agent take the key of one that it does not know',
  async () => {
    assert.is(await outcomeWith({}), 'takes the key')
    assert.is(await outcomeWith({ spentToken }), 'nothing')
    assert.is(await outcomeWith({ spentToken, introduced }), 'takes the key')
    const revoked = [{ member: impostor.self, name: '' }]
    assert.is(await outcomeWith({ spentToken, introduced, revoked }), 'nothing')
  },
)

renewal('a connection that only broke is not blamed on a missing certificate', async () => {
  const warnings = []
  assert.is(await outcomeWith({ spentToken, isLocked: false }, warnings), 'nothing')
  assert.equal(warnings, [])
  await outcomeWith({ spentToken }, warnings)
  assert.match(warnings[0], 'knows no certificate')
})

renewal('only a member can tell an agent that it was revoked', async () => {
  theirRoster.learn({ revoked: [{ member: victim.self, name: '' }] })
  assert.is(await outcomeWith({ spentToken }), 'nothing')
  assert.is(await outcomeWith({ spentToken, introduced }), 'ends')
})

renewal.run()
