/**
 * Machines attack a locked cluster, its key is rotated, and a node is revoked. Meanwhile tasks go on, secrets open, and
 * tokens with a role work. The steps build on each other.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Secret } from '../../../node/api/secrets.ts'
import { within } from '../../../node/base/within.ts'
import { apiToken, keyName } from '../../../node/cluster/identity/cluster-key.ts'
import { loadIdentity } from '../../../node/cluster/identity/identity.ts'
import { type Keyring, parseKeyring } from '../../../node/cluster/identity/keyring.ts'
import type { NewJoinToken } from '../../../node/features/join/routes.ts'
import type { Certificate, KeyStatus } from '../../../node/features/trust/status.ts'
import { type LocalAgent, LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { run } from '../../../scripts/testbed/client/command-line.ts'
import { sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { Intruder } from './intruder.ts'

const nodes = suite('e2e/access/nodes')
const boundMs = 90_000
const value = 'correct horse battery staple'
let cluster: LocalCluster
let first: LocalAgent, second: LocalAgent, third: LocalAgent
let admin: string
let authority: string
let born: Keyring

const keyringOf = ({ data }: LocalAgent) =>
  parseKeyring(readFileSync(join(data, 'cluster.key'), 'utf8'))!

function starling(agent: LocalAgent, words: string, input = '') {
  return run(words, { STARLING_API: agent.api, STARLING_TOKEN: admin }, input)
}

async function said(agent: LocalAgent, words: string, input = ''): Promise<string> {
  const { code, out, err } = await starling(agent, words, input)
  assert.is(code, 0, err)
  return out
}

function send(agent: LocalAgent, request: string, body?: unknown, token = admin) {
  const [method, path] = request.split(' ') as [string, string]
  const headers = {
    authorization: `Bearer ${token}`,
    ...(body ? { 'content-type': 'application/json' } : {}),
  }
  return fetch(agent.api + path, {
    method,
    headers,
    ...(body ? { body: JSON.stringify(body) } : {}),
  })
}

async function ask<T>(agent: LocalAgent, request: string, body?: unknown): Promise<T> {
  return (await send(agent, request, body)).json() as Promise<T>
}

async function sees(agent: LocalAgent, count: number): Promise<void> {
  type Counts = { members?: { alive: number } }
  const alive = () =>
    ask<Counts>(agent, 'GET /v1/cluster').then(
      ({ members }) => members?.alive,
      () => 0,
    )
  await until(async () => (await alive()) === count, `${agent.name} sees ${count}`, boundMs, 200)
}

async function isRotated(agent: LocalAgent): Promise<void> {
  const isDone = async () =>
    (await ask<KeyStatus>(agent, 'GET /v1/keyring')).unfinished.length === 0
  await until(isDone, 'the rotation has ended', boundMs, 200)
}

nodes.before(async () => {
  cluster = new LocalCluster({ agents: 2, flags: ['--auth', 'always', '--on-stop', 'keep'] })
  born = parseKeyring(readFileSync(cluster.keyFile, 'utf8'))!
  admin = apiToken(born.keys[0])
  first = await cluster.add()
  second = await cluster.add()
  await sees(first, 2)
  admin = (
    await ask<{ token: string }>(first, 'POST /v1/tokens', { role: 'admin', hostAccess: true })
  ).token
  authority = (await ask<{ authority: string }>(first, 'GET /v1/cluster/access')).authority
  await said(first, 'secret set db', value)
  await send(first, 'POST /v1/jobs', { ...sleeper('lasting', 1), type: 'system', count: undefined })
  assert.match(await said(first, 'nodes lock'), /is locked/)
})

nodes.after(async () => {
  await cluster?.stop()
})

nodes('a member is let in, so the intruders fail for what they lack', async () => {
  await second.terminate()
  const member = new Intruder(first, born, await loadIdentity(second.data))
  assert.equal([await member.isLinked(), await member.askForKey()], [true, 'admitted'])
  assert.match(await member.replay(), /has not proved its identity/, 'replayed')
  second.start()
  await sees(second, 2)
})

nodes(
  'a machine without the key, without a certificate, or with a forged identity gets nothing',
  async () => {
    const stranger = await loadIdentity(join(cluster.directory, 'stranger'))
    const { self } = await loadIdentity(second.data)
    assert.not(await new Intruder(first, undefined, stranger).isLinked(), 'without a key')
    const holder = new Intruder(first, born, stranger)
    assert.not(await holder.isLinked(), 'with the key and no certificate')
    assert.match(await holder.askForKey(), /has no certificate/)
    assert.match(
      await new Intruder(first, born, { ...stranger, self }).askForKey(),
      /not proved its identity/,
    )
    assert.match(first.log(), /it has the cluster's key, but no certificate/)
  },
)

nodes(
  'an agent with a copy of the key is told why it is refused, and a join token admits it',
  async () => {
    third = await cluster.add()
    await until(() => /has no certificate.*join-command/.test(third.log()), 'it is told', boundMs)
    await sees(first, 2)
    await third.terminate()
    third.start(['--join-token', (await ask<NewJoinToken>(first, 'POST /v1/join-tokens')).token])
    await sees(first, 3)
    const { items } = await ask<{ items: Certificate[] }>(first, 'GET /v1/certificates')
    assert.equal(
      items.map(({ node, state }) => `${node} ${state}`),
      ['n1 valid', 'n2 valid', 'n3 valid'],
    )
  },
)

nodes('a join token ends with the token of the admin who has made it', async () => {
  const wish = { role: 'admin', ttl: '1h' }
  const answer = await send(first, 'POST /v1/tokens', wish, apiToken(born.keys[0]))
  const lost = (await answer.json()) as { id: string; token: string }
  const made = (await (
    await send(first, 'POST /v1/join-tokens', { ttl: '8760h' }, lost.token)
  ).json()) as NewJoinToken
  assert.ok(made.expiresAt < Date.now() + 2 * 3_600_000)
  await send(first, `DELETE /v1/tokens/${lost.id}`)
  const finder = new Intruder(first, born, await loadIdentity(join(cluster.directory, 'finder')))
  assert.match(
    await finder.askForKey(made.token),
    /the token that created it has expired or was revoked/,
  )
})

nodes('a key is rotated while one node is off, which fetches it on its return', async () => {
  await until(
    () => cluster.agents.every((agent) => agent.taskPids().length > 0),
    'tasks run',
    boundMs,
  )
  const pids = cluster.agents.map((agent) => agent.taskPids())
  await second.terminate()
  await sees(first, 2)
  assert.match(
    (await starling(first, 'keyring rotate --yes')).out,
    /away, and fetch the key .*: n2/,
  )
  await isRotated(first)
  const { keys, former } = keyringOf(first)
  assert.equal([keys.length, former, keyringOf(third).keys], [1, born.keys, keys])
  second.start()
  await sees(first, 3)
  await isRotated(first)
  await until(() => `${keyringOf(second).keys}` === `${keys}`, 'n2 has saved the key', boundMs)
  const isSealed = async () =>
    (await ask<{ items: Secret[] }>(second, 'GET /v1/secrets')).items[0]!.key === keyName(keys[0])
  await until(isSealed, 'the secret is sealed anew', boundMs, 200)
  assert.equal(
    cluster.agents.map((agent) => agent.taskPids()),
    pids,
    'all tasks went on',
  )
})

nodes('a revoked node is refused everywhere, with all that it has', async () => {
  const stolen = { keyring: keyringOf(third), identity: await loadIdentity(third.data) }
  const { token } = await ask<NewJoinToken>(first, 'POST /v1/join-tokens')
  assert.match((await starling(third, 'nodes revoke n3 --yes')).err, /ask another agent/)
  const oldToken = apiToken(stolen.keyring.keys[0])
  const secrets = await send(second, 'GET /api/v1/secrets?watch=1', undefined, oldToken)
  const watching = secrets.text().then(
    () => 'ended',
    () => 'cut',
  )
  const account = await send(
    second,
    'POST /api/v1/namespaces/default/serviceaccounts/default/token',
    {},
    oldToken,
  )
  const { status: made } = (await account.json()) as { status: { token: string } }
  const statusOfAccount = async () => (await send(second, 'GET /api', undefined, made.token)).status
  assert.equal([secrets.status, await statusOfAccount()], [200, 200])
  assert.match((await starling(first, 'nodes revoke n3 --yes')).out, /^revoked: n3/)
  await isRotated(first)
  assert.is(await within(watching, boundMs, () => 'open'), 'cut')
  assert.is(await statusOfAccount(), 401)
  const newcomer = await loadIdentity(join(cluster.directory, 'newcomer'))
  for (const agent of [first, second]) {
    const thief = new Intruder(agent, stolen.keyring, stolen.identity)
    assert.not(await thief.isLinked(), 'with its old key')
    assert.not(
      await new Intruder(agent, keyringOf(agent), stolen.identity).isLinked(),
      'with the new key',
    )
    assert.match(await thief.askForKey(), /was revoked/)
    assert.match(
      await new Intruder(agent, stolen.keyring, newcomer).askForKey(token),
      /key was replaced/,
    )
    assert.is((await send(agent, 'GET /v1/jobs', undefined, oldToken)).status, 401)
  }
  assert.equal(keyringOf(third).keys, stolen.keyring.keys, 'it has not got the new key')
})

nodes(
  'secrets still open, and a client that trusts the first authority still gets its answer',
  async () => {
    const command = ['sh', '-c', 'printf %s "$PASSWORD" | sha256sum; exec sleep 3600']
    const task = {
      name: 'main',
      process: { command },
      env: { PASSWORD: { secret: 'db' } },
      stopGrace: '1s',
    }
    await send(second, 'POST /v1/jobs', { id: 'reader', tasks: [task] })
    const hash = createHash('sha256').update(value).digest('hex')
    const logs = async () => (await send(second, 'GET /v1/jobs/reader/logs')).text()
    await until(async () => (await logs()).includes(hash), 'the task has the value', boundMs, 200)
    const status = await new Promise((resolve, reject) =>
      get(`${second.api.replace('http', 'https')}/healthz`, { ca: authority }, (answer) =>
        resolve(answer.resume().statusCode),
      ).on('error', reject),
    )
    assert.is(status, 200)
  },
)

nodes('the revoked agent ends with its tasks, and says why', async () => {
  await until(() => !third.isRunning, 'it ends', boundMs)
  assert.equal([third.child!.exitCode, third.taskPids()], [2, []])
  assert.match(third.log(), /this node was revoked/)
  await sees(second, 2)
})

nodes('a key file that is lost is written again, with the same keys', async () => {
  const file = join(second.data, 'cluster.key')
  const before = readFileSync(file, 'utf8')
  rmSync(file)
  await until(() => existsSync(file), 'it is back', boundMs)
  assert.is(readFileSync(file, 'utf8'), before)
})

nodes.run()
