/** Conditional writes, quorum writes and read tokens of three real agents, through each API. */
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { run, said, starling } from '../../scripts/testbed/client/command-line.ts'
import { agree } from '../../scripts/testbed/client/shapes.ts'

const e2e = suite('e2e/consistency')
const boundMs = 60_000
const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases'
const configMaps = '/api/v1/namespaces/default/configmaps'
const tasks = [{ name: 'main', process: { command: ['sleep', '1000'] }, resources: { cpu: 10 } }]
let cluster: LocalCluster
let asAccount: object
const agent = (i: number) => cluster.agents[i]!

e2e.before(async () => {
  cluster = await LocalCluster.start({ agents: 3 })
  await until(() => agree(cluster.agents), 'each knows what the other has', boundMs)
})

e2e.after(() => cluster?.stop())

async function ask(at: LocalAgent, method: string, path: string, body?: object, headers = {}) {
  const answer = await fetch(at.api + path, {
    method,
    headers: { ...(body && { 'content-type': 'application/json' }), ...headers },
    ...(body && { body: JSON.stringify(body) }),
  })
  return { status: answer.status, headers: answer.headers, json: await answer.json() }
}

async function statusesAtAll(send: (at: LocalAgent) => Promise<{ status: number }>) {
  return (await Promise.all(cluster.agents.map(send))).map(({ status }) => status).sort()
}

/** Each agent's client repeats its attempt until so many have succeeded. */
async function incrementAtAll(times: number, attempt: (at: LocalAgent) => Promise<number>) {
  const client = async (at: LocalAgent) => {
    for (let done = 0; done < times;) {
      const status = await attempt(at)
      if (status === 200) done++
      else assert.is(status, 409)
    }
  }
  await Promise.all(cluster.agents.map(client))
}

async function existsAtAll(path: string) {
  const isThere = async () => (await statusesAtAll((at) => ask(at, 'GET', path))).join()
  await until(async () => (await isThere()) === '200,200,200', `all have ${path}`, boundMs)
}

e2e('concurrent changes of different parts of a quota are all kept', async () => {
  const changes = ['--limit cpu=100', '--limit memory=200', '--weight 3']
  for (const [i, flag] of ['', ' --quorum', '', ' --quorum'].entries()) {
    await Promise.all(
      changes.map((change, at) => said(agent(at), `quotas set parts${i} ${change}${flag}`)),
    )
    await until(() => agree(cluster.agents), 'all have the changes', boundMs)
    const { limit, weight } = await agent(0).get(`/v1/quotas/parts${i}`)
    assert.equal([limit, weight], [{ cpu: 100, memory: 200 }, 3])
  }
})

e2e('no increment of 1,002 with If-Match is lost', async () => {
  const path = '/v1/variables/counter'
  await ask(agent(0), 'PUT', path, { value: '0' })
  await existsAtAll(path)
  await incrementAtAll(334, async (at) => {
    const { json, headers } = await ask(at, 'GET', path)
    const value = String(Number(json.value) + 1)
    return (await ask(at, 'PUT', path, { value }, { 'if-match': headers.get('etag') })).status
  })
  const isCounted = async () => (await ask(agent(0), 'GET', path)).json.value === '1002'
  await until(isCounted, 'the counter is 1002', boundMs)
})

e2e('each of 100 races to create has one winner', async () => {
  const none = { 'if-none-match': '*' }
  const ways = [
    (at, id) => ask(at, 'PUT', `/v1/variables/${id}`, { value: at.name }, none),
    (at, id) => ask(at, 'PUT', `/v1/variables/${id}?quorum=true`, { value: at.name }, none),
    (at, id) => ask(at, 'PUT', `/v1/secrets/${id}`, { value: at.name }, none),
    (at, id) => ask(at, 'POST', '/v1/jobs', { id, count: 0, tasks, labels: { by: at.name } }),
    (at, name) => ask(at, 'POST', configMaps, { metadata: { name }, data: { by: at.name } }),
  ]
  for (let race = 0; race < 100; race++) {
    const create = ways[race % ways.length]!
    assert.equal(
      await statusesAtAll((at) => create(at, `race-${race}`)),
      [201, 409, 409],
      `${race}`,
    )
  }
})

e2e('a quota has conditions', async () => {
  const path = '/v1/quotas/shop'
  const put = (at, headers, cpu = 1000 + cluster.agents.indexOf(at)) =>
    ask(at, 'PUT', path, { limit: { cpu } }, headers)
  assert.equal(await statusesAtAll((at) => put(at, { 'if-none-match': '*' })), [200, 409, 409])
  const seen = {
    'if-match': (await ask(agent(1), 'GET', `${path}?quorum=true`)).headers.get('etag'),
  }
  assert.is((await put(agent(2), seen, 5000)).status, 200)
  assert.is((await ask(agent(0), 'DELETE', path, undefined, seen)).status, 409)
})

for (const [collection, kind] of [
  [configMaps, 'ConfigMap'],
  [leases, 'Lease'],
] as const)
  e2e(`no update of a ${kind} with a resourceVersion is lost`, async () => {
    const path = `${collection}/counter`
    const metadata = { name: 'counter', annotations: { n: '0' } }
    assert.is((await ask(agent(0), 'POST', collection, { metadata })).status, 201)
    await existsAtAll(path)
    await incrementAtAll(20, async (at) => {
      const { json } = await ask(at, 'GET', path)
      json.metadata.annotations.n = String(Number(json.metadata.annotations.n) + 1)
      return (await ask(at, 'PUT', path, json)).status
    })
    const count = async () => (await ask(agent(0), 'GET', path)).json.metadata.annotations.n
    await until(async () => (await count()) === '60', 'the counter is 60', boundMs)
  })

e2e('a service account can write an object that is stored in several parts', async () => {
  const accounts = '/api/v1/namespaces/default/serviceaccounts'
  const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default'
  await ask(agent(0), 'POST', `${rbac}/rolebindings`, {
    metadata: { name: 'editor' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'edit' },
    subjects: [{ kind: 'ServiceAccount', name: 'default', namespace: 'default' }],
  })
  const { json } = await ask(agent(0), 'POST', `${accounts}/default/token`, { spec: {} })
  asAccount = { authorization: `Bearer ${json.status.token}` }
  const data = { release: randomBytes(150_000).toString('base64') }
  const object = {
    metadata: { name: 'large', labels: { owner: 'helm' } },
    type: 'helm.sh/release.v1',
    data,
  }
  const secrets = '/api/v1/namespaces/default/secrets'
  const created = await ask(agent(0), 'POST', secrets, object, asAccount)
  assert.is(created.status, 201, created.json.message)
})

e2e('jobs take quorum writes', async () => {
  const created = await ask(agent(0), 'POST', '/v1/jobs?quorum=true', { id: 'q', count: 0, tasks })
  assert.is(created.status, 201)
  const { headers } = await ask(agent(1), 'GET', '/v1/jobs/q?quorum=true')
  const seen = { 'if-match': headers.get('etag') }
  const scale = (at) =>
    ask(at, 'POST', '/v1/jobs/q/scale?quorum=true', { count: 1 + cluster.agents.indexOf(at) }, seen)
  assert.equal(await statusesAtAll(scale), [200, 409, 409])
  assert.is((await ask(agent(2), 'DELETE', '/v1/jobs/q?quorum=true')).status, 200)
  assert.is((await ask(agent(0), 'GET', '/v1/jobs/q?quorum=true')).status, 404)
})

e2e('with its read token a write is seen at every agent', async () => {
  const path = '/v1/variables/fresh'
  for (let i = 0; i < 50; i++) {
    const { json } = await ask(agent(i % 3), 'PUT', `${path}?w=1`, { value: String(i) })
    const token = { 'starling-read-token': json.readToken }
    assert.is((await ask(agent((i + 1) % 3), 'GET', path, undefined, token)).json.value, String(i))
  }
  const forged = await ask(agent(0), 'GET', path, undefined, { 'starling-read-token': 'forged' })
  assert.is(forged.status, 400)
  const [key, , mac] = (await ask(agent(0), 'PUT', path, { value: '' })).json.readToken.split('.')
  const other = Buffer.from(JSON.stringify([['secret/other', 1]])).toString('base64url')
  const changed = { 'starling-read-token': `${key}.${other}.${mac}` }
  assert.is((await ask(agent(0), 'GET', path, undefined, changed)).status, 400)
})

e2e('the CLI takes a lock once', async () => {
  await said(agent(0), 'vars set lock=a --check-version 0 --quorum')
  assert.is((await starling(agent(1), 'vars set lock=b --check-version 0 --quorum')).code, 1)
  const { version } = JSON.parse(await said(agent(2), 'vars get lock --quorum --json'))
  await said(agent(2), `vars rm lock --check-version ${version} --quorum`)
})

const quorumCommands = [
  'run --quorum --id cli --count 0 -- sleep 1000',
  'scale cli 1 --quorum',
  'restart cli --quorum',
  'stop cli --quorum',
  'start cli --quorum',
  'secret set cli --quorum',
  'secret delete cli --quorum',
  'quotas set cli --weight 2 --quorum',
  'quotas rm cli --quorum',
]

e2e('the CLI changes jobs, secrets and quotas by a quorum', async () => {
  for (const words of quorumCommands) await said(agent(0), words, 'value')
  assert.is((await ask(agent(1), 'GET', '/v1/jobs/cli?quorum=true')).status, 200)
  for (const words of ['secrets', 'quotas', 'stop --allocation x'])
    assert.match((await starling(agent(0), `${words} --quorum`)).err, '--quorum does not work with')
})

e2e('the first answer of a restarted agent has what was written meanwhile', async () => {
  const path = '/v1/variables/missed'
  await ask(agent(0), 'PUT', `${path}?w=3`, { value: 'before' })
  await agent(2).kill()
  await ask(agent(0), 'PUT', path, { value: 'after' })
  agent(2).start()
  const read = () => ask(agent(2), 'GET', path).catch(() => undefined)
  let first: Awaited<ReturnType<typeof read>>
  while (first?.status !== 200) first = await read()
  assert.is(first.json.value, 'after')
})

e2e('the last agent refuses quorum writes, and takes the others with a warning', async () => {
  await cluster.whole()
  const { json } = await ask(agent(0), 'PUT', '/v1/variables/fresh', { value: 'last' })
  await ask(agent(0), 'PUT', '/v1/variables/old?w=3', { value: 'same' })
  await Promise.all([agent(1).kill(), agent(2).kill()])
  const plain = () => ask(agent(0), 'PUT', '/v1/variables/alone', { value: 'x' })
  await until(async () => (await plain()).headers.has('warning'), 'it warns', boundMs)
  const refused = await ask(agent(0), 'PUT', '/v1/variables/x?quorum=true', { value: 'x' })
  assert.equal([refused.status, refused.json.code], [503, 'no-quorum'])
  assert.is((await ask(agent(0), 'POST', leases, { metadata: { name: 'x' } })).status, 503)
  const object = { metadata: { name: 'x' } }
  assert.is((await ask(agent(0), 'POST', configMaps, object, asAccount)).status, 503)
  assert.is((await ask(agent(0), 'POST', configMaps, object)).status, 201)
  const seen = { 'if-match': json.version }
  assert.is((await ask(agent(0), 'PUT', '/v1/variables/fresh', { value: 'y' }, seen)).status, 200)
  assert.match((await starling(agent(0), 'vars set alone=y')).err, 'reaches only 1 of 3 nodes')
})

e2e('without a quorum, each command with --quorum fails', async () => {
  await said(agent(0), 'run --id stopped --count 0 -- sleep 1000')
  await said(agent(0), 'stop stopped')
  const onJob = ['stop', 'cancel', 'pause', 'rollback'].map((verb) => `${verb} cli --quorum`)
  const others = quorumCommands.filter((words) => /^(scale|secret|quotas)/.test(words))
  for (const words of [
    'run --quorum --id new -- true',
    'start stopped --quorum',
    ...onJob,
    ...others,
  ]) {
    const { code, err } = await starling(agent(0), words, 'value')
    assert.is(code, 1, words)
    assert.match(err, 'voters', `${words}: ${err}`)
  }
})

e2e('the next command warns if its agent lacks the last write, and still works', async () => {
  const HOME = join(cluster.directory, 'home')
  const file = join(HOME, '.cache/starling/writes.json')
  const cli = (at: number, words: string) => run(words, { HOME, STARLING_API: agent(at).api })
  assert.is((await cli(0, 'vars set fresh=unseen')).code, 0)
  assert.is((await cli(0, 'vars set old=same')).code, 0)
  const writes = JSON.parse(readFileSync(file, 'utf8'))
  const read = (changes = {}) => {
    const fresh = writes.map((write) => ({ ...write, at: Date.now(), ...changes }))
    writeFileSync(file, JSON.stringify(fresh))
    return cli(1, 'vars get fresh')
  }
  await agent(0).kill()
  agent(1).start()
  await until(async () => (await starling(agent(1), 'ps')).code === 0, 'it answers', boundMs)
  const stale = await read()
  assert.is(stale.code, 0)
  assert.match(stale.err, 'has not received your recent writes')
  for (const ignored of [{ at: 0 }, { cluster: 'other' }, { readToken: 'a\nb' }, { at: 'x' }])
    assert.equal(await read(ignored), { ...stale, err: '' })
  agent(0).start()
  await until(() => agree(cluster.running).catch(() => false), 'they agree', boundMs)
  const { out, err } = await read()
  assert.equal([out.trim(), err], ['unseen', ''])
})

e2e.run()
