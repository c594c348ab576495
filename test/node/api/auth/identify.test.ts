/** The token of a pod, while its node is down and after the pod has ended. */
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { identify, isStillValid } from '../../../../node/api/auth/identify.ts'
import { TokenGrace, tokenGraceMs } from '../../../../node/api/auth/token-grace.ts'
import { AccountTokens } from '../../../../node/cluster/identity/account-token.ts'
import { createSeal } from '../../../../node/cluster/identity/identity.ts'
import { keyOf } from '../../../../scripts/testbed/network-members.ts'
import { memberNamed, TestCluster } from '../cluster.ts'

const podTokens = suite('tokens of pods')

podTokens(
  'a token outlives its agent, then gets 503, and gets 401 once its pod has ended',
  async () => {
    const key = await keyOf(1)
    const self = peerIdFromPrivateKey(key).toString()
    const accounts = new AccountTokens({ self, seal: createSeal(self, key), isTrusted: () => true })
    const cluster = new TestCluster(['n1', 'n2', 'n3'])
    cluster.cordon('n1', 'n3')
    cluster.submit({ id: 'web', tasks: [{ name: 'main', process: { command: ['serve'] } }] })
    const [pod] = cluster.running('web')
    assert.is(pod.member, memberNamed('n2'))
    let now = 0
    const view = () => cluster.view()
    const newGrace = () => new TokenGrace({ view, now: () => now, leaseMs: 15_000 })
    const tokenGrace = newGrace()
    tokenGrace.noteMember(pod.member, true)
    const sources = { tokens: [], accounts, jobOfTask: () => undefined, view, tokenGrace }
    const tokenOf = (allocation) => accounts.sign({ namespace: 'shop', name: 'robot', allocation })
    const refusedWith = (code) => (problem) => problem.code === code
    const token = tokenOf(pod.body.id)
    const caller = identify(token, sources)
    assert.ok(isStillValid(caller, sources))
    assert.throws(() => identify(tokenOf('web.9.00000009'), sources), refusedWith('unauthorized'))

    const tasks = [{ name: 'main', process: { command: ['serve'] } }]
    cluster.submit({ id: 'removed', tasks })
    cluster.submit({ id: 'single', singleton: true, tasks })
    cluster.until(() => cluster.running('single').length === 1, 'the singleton runs')
    const others = ['removed', 'single'].map((job) => tokenOf(cluster.running(job)[0].body.id))
    now += 2 * tokenGraceMs
    cluster.powerOff('n2')
    tokenGrace.noteMember(pod.member, false)
    for (const each of others) assert.ok(identify(each, sources))
    cluster.apply({ type: 'delete-job', job: 'removed', ifMatch: null, copies: null })
    now += tokenGraceMs - 1
    for (const each of others)
      assert.throws(() => identify(each, sources), refusedWith('not-ready'))
    assert.ok(identify(token, sources))
    assert.ok(isStillValid(caller, sources), 'its watches go on')
    assert.ok(identify(token, { ...sources, tokenGrace: newGrace() }), 'at an agent that is new')
    now += 1
    assert.throws(() => identify(token, sources), refusedWith('not-ready'))
    assert.not(isStillValid(caller, sources), 'its watches end')

    cluster.start('n2')
    cluster.until(() => cluster.view().memberState(pod.member) === 'alive', 'n2 is back')
    cluster.apply({ type: 'delete-job', job: 'web', ifMatch: null, copies: null })
    assert.throws(() => identify(token, sources), refusedWith('unauthorized'))
  },
)

podTokens.run()
