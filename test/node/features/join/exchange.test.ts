/** A token is exchanged for the key over real sockets, with a real core behind the agent that is asked. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { TLSSocket } from 'node:tls'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  authorityCertificate,
  serverCredentials,
} from '../../../../node/cluster/identity/authority.ts'
import { newClusterKey } from '../../../../node/cluster/identity/cluster-key.ts'
import { createSeal } from '../../../../node/cluster/identity/identity.ts'
import {
  formatKeyring,
  type Keyring,
  newKeyring,
} from '../../../../node/cluster/identity/keyring.ts'
import { Roster } from '../../../../node/cluster/identity/roster.ts'
import { joinProblem } from '../../../../node/cluster/network/join/problem.ts'
import { type HostPort, parseHostPort } from '../../../../node/cluster/network/wire/address.ts'
import { newcomerByte } from '../../../../node/cluster/network/wire/refusal.ts'
import { Admissions } from '../../../../node/features/join/admissions.ts'
import { askForKey, type Newcomer } from '../../../../node/features/join/ask.ts'
import { certifiedName } from '../../../../node/features/join/exchange.ts'
import { createJoinToken } from '../../../../node/features/join/routes.ts'
import { type JoinToken, parseJoinToken, pinOf } from '../../../../node/features/join/token.ts'
import {
  hostPort,
  keyOf,
  member,
  type TestMember,
} from '../../../../scripts/testbed/network-members.ts'
import { CoreBehind } from '../../core-behind.ts'

const exchange = suite('the exchange of a join token')
const keyring = newKeyring()
const core = new CoreBehind()
const members: TestMember[] = []
const servers: Server[] = []

async function identityOf(seed: number): Promise<Newcomer['identity']> {
  const key = await keyOf(seed)
  const self = peerIdFromPrivateKey(key).toString()
  return { self, seal: createSeal(self, key) }
}

async function agentWith(held: Keyring): Promise<HostPort & { reports: string[] }> {
  const init = {
    keyring: held,
    roster: new Roster(''),
    identity: await identityOf(1),
    logger: { info() {} },
  }
  const admissions = new Admissions({ ...init, driver: core, view: () => core.view() })
  const agent = await member(1, {}, { onNewcomer: (...given) => admissions.answer(...given) })
  members.push(agent)
  return { ...parseHostPort(hostPort(agent))!, reports: agent.reports }
}

async function listening(server: Server): Promise<HostPort> {
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
}

const agent = await agentWith(keyring)
const address = await listening(createServer((socket) => socket.destroy()))

async function newToken(uses = 1): Promise<JoinToken> {
  const made = await createJoinToken(core, keyring, { ttl: '1h', uses, copies: null })
  return parseJoinToken(made.token)!
}

/** Resolves with the text of the key file, or with the reason why it was not given. */
async function join(token: JoinToken, changes: Partial<Newcomer> = {}, at: HostPort = agent) {
  const newcomer = { token, identity: await identityOf(2), name: 'new', address, ...changes }
  const answer = await askForKey(at, newcomer).catch((error) => joinProblem(error).reason)
  if (typeof answer === 'string') return answer
  if (answer.type === 'admitted') return answer.keyring
  return `${answer.isFinal ? 'for good' : 'for now'}: ${answer.reason}`
}

exchange.after(async () => {
  for (const server of servers) server.close()
  await Promise.all(members.map(({ network }) => network.stop()))
})

exchange('gives the key once for each use, and again only to the same identity', async () => {
  const token = await newToken()
  assert.is(await join(token), formatKeyring(keyring))
  assert.is(await join(token), formatKeyring(keyring))
  const other = await identityOf(3)
  assert.match(await join(token, { identity: other }), /^for good: .* is used up/)
  const posing = { self: (await identityOf(2)).self, seal: other.seal }
  assert.match(await join(token, { identity: posing }), /^for good: .* not proved its identity/)
  assert.not.match(JSON.stringify([...core.view().records()]), token.secret)
})

exchange('a machine joins under any host name without control characters', async () => {
  const token = await newToken()
  const identity = await identityOf(20)
  assert.match(await join(token, { identity, name: 'a\x1b[2J' }), /cannot read the request/)
  for (const name of ['büro pc', '电脑', '👨\u200d💻', 'لپ\u200cتاپ', '\uf8ff mac', ''])
    assert.is(await join(await newToken(), { identity, name }), formatKeyring(keyring), name)
})

exchange('a join that cannot work says why, and costs no use', async () => {
  const token = await newToken()
  const taken = core.view().node(core.view().self)!.body!.name
  assert.match(await join(token, { name: taken }), /^for now: .* already has the name /)
  const closed = { host: '127.0.0.1', port: 1 }
  assert.match(await join(token, { address: closed }), /^for now: .* cannot reach .* port 1$/)
  assert.match(await join({ ...token, id: '00000000' }), /^for now: .* does not know/)
  const stranger = { ...token, cluster: '0'.repeat(12), pin: '0'.repeat(32) }
  assert.match(await join(stranger), /belongs to another cluster/)
  assert.match(await join(token, {}, closed), /connection refused/)
  assert.match(await join(token, {}, await older()), /too old for join tokens/)
  assert.is(await join(token, { identity: await identityOf(4) }), formatKeyring(keyring))
})

/** An agent of a release without join tokens has no handler for newcomers. */
async function older(): Promise<HostPort> {
  const old = await member(5)
  members.push(old)
  return parseHostPort(hostPort(old))!
}

exchange('a token works while its key is accepted, and says so once that is removed', async () => {
  const [token, [old], next] = [await newToken(), keyring.keys, newClusterKey()]
  const during: Keyring = { ...keyring, keys: [next, old], former: [old] }
  assert.is(await join(token, {}, await agentWith(during)), formatKeyring(during))
  const after = await agentWith({ ...during, keys: [next] })
  assert.match(await join(token, {}, after), /^for good: the cluster's key was replaced/)
})

exchange(
  'an impostor never sees the token, even with the true authority in its chain',
  async () => {
    const [token, own] = [await newToken(), newClusterKey()]
    const { key, cert } = serverCredentials([own], [certifiedName(keyring.cluster)])
    assert.is(pinOf(new X509Certificate(authorityCertificate(keyring.keys[0]))), token.pin)
    for (const shown of [own, keyring.keys[0]]) {
      const heard = Promise.withResolvers<string>()
      const impostor = createServer(async (socket) => {
        await once(socket, 'data')
        socket.write(Buffer.alloc(33, 1))
        const chain = cert + authorityCertificate(shown)
        new TLSSocket(socket, { isServer: true, key, cert: chain })
          .on('data', (data) => heard.resolve(String(data)))
          .on('error', () => heard.resolve(''))
          .on('close', () => heard.resolve(''))
      })
      assert.match(await join(token, {}, await listening(impostor)), /cannot prove/)
      assert.is(await heard.promise, '')
    }
  },
)

exchange('nonsense instead of TLS ends only its own connection', async () => {
  for (const nonsense of [Buffer.alloc(100, 0x16), Buffer.alloc(100_000, 7)]) {
    const socket = connect(agent).on('error', () => undefined)
    socket.write(Buffer.concat([Buffer.of(newcomerByte), nonsense]))
    await new Promise((resolve) => socket.resume().once('close', resolve))
  }
  assert.is(await join(await newToken()), formatKeyring(keyring))
})

exchange('after ten wrong secrets, a host is not even told whether the next is right', async () => {
  const [token, asked] = [await newToken(), await agentWith(keyring)]
  const wrong = { ...token, secret: '0'.repeat(32) }
  for (let i = 0; i < 10; i++) assert.match(await join(wrong, {}, asked), /secret .* is wrong/)
  assert.match(await join(token, {}, asked), /too many wrong join tokens/)
  assert.is(asked.reports.filter((line) => /secret .* is wrong/.test(line)).length, 1)
})

exchange.run()
