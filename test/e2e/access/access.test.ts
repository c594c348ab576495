/** Two teams share two real agents. One of them tries everything to get at the other, and so do strangers. */
import { once } from 'node:events'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { httpLimits } from '../../../node/base/limits.ts'
import { tunnelProtocol } from '../../../node/http/tunnel.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { run } from '../../../scripts/testbed/client/command-line.ts'
import { whyNoIsolation } from '../../node/tasks/runtime/fixture.ts'
import { skipIf } from '../../skip.ts'
import { attacks, shell, type Tokens } from './attacks.ts'
import { bindingAttacks } from './bindings.ts'
import { dcosAttacks, dcosLists } from './dcos.ts'
import { tryFrameworks } from './mesos.ts'
import { squat } from './squatter.ts'
import { container, pod, Teams } from './teams.ts'

const access = suite('e2e/access')
let teams: Teams
let tokens: Tokens
/** All routes that need a token, as in `GET /v1/jobs/:id`. */
let routes: string[]
let openRoutes: string[]
/** Those of the OpenAPI document. */
let paths: Record<string, object>

const idOf = (token: string) => token.split('_')[1]!
function needFor(route: string) {
  const [method, path] = route.split(' ')
  return paths[path.replace(/:(\w+)/g, '{$1}')][method.toLowerCase()]['x-need']
}

access.before(async () => {
  teams = new Teams()
  await teams.start()
  tokens = {
    shop: await teams.token('admin', 'shop', { hostAccess: true, name: 'mallory' }),
    plain: await teams.token('operate', 'shop', { name: 'alice' }),
    reader: await teams.token('read', 'shop'),
    revoked: await teams.token('admin'),
  }
  await teams.token('read', 'bank')
  for (const task of [{ env: { KEY: { secret: 'other/key' } } }, {}])
    await teams.must('POST /v1/jobs?upsert=true', { ...container('shop/once', {}, task), count: 0 })
  await teams.must(`DELETE /v1/tokens/${idOf(tokens.revoked)}?w=2`)
  paths = (await teams.must('GET /openapi.json')).json.paths
  const select = (isOpen: boolean) =>
    Object.keys(paths).flatMap((path) =>
      Object.keys(paths[path])
        .filter((method) => 'security' in paths[path][method] === isOpen)
        .map((method) => `${method.toUpperCase()} ${path.replace(/\{(\w+)\}/g, ':$1')}`),
    )
  routes = select(false)
  openRoutes = select(true)
})

access.after(() => teams.cluster.stop())

access('every route that needs a token states its permission', () => {
  assert.equal(
    routes.filter((route) => needFor(route) === undefined),
    [],
  )
})

access('only health, the schema of jobs and the login need no token', () => {
  const others = openRoutes.filter((route) => !route.includes(' /v1/login'))
  assert.equal(others.sort(), ['GET /healthz', 'GET /readyz', 'GET /v1/job-schema.json'])
})

const withIsolation = skipIf(await whyNoIsolation(), access)

withIsolation('agents that ask for tokens isolate processes without being told to', async () => {
  const { items } = (await teams.must('GET /v1/nodes')).json
  for (const { policy } of items) assert.equal(policy, { processes: ['isolated'] })
})

access('a team does its own work, through both agents', async () => {
  const { shop, plain, reader } = tokens
  const labels = { app: 'idle' }
  const template = { metadata: { labels }, spec: pod('').spec }
  const idle = {
    metadata: { name: 'idle' },
    spec: { replicas: 0, selector: { matchLabels: labels }, template },
  }
  const own = container(
    'shop/report',
    { mounts: [{ source: 'shop_data', target: '/a' }] },
    { env: { KEY: { secret: 'shop/key' } } },
  )
  const report = { ...own, type: 'batch', parameters: { optional: ['text'] } }
  const [here, there] = teams.shop.allocations
  const work: [string, string, number, object?][] = [
    [plain, 'POST /v1/jobs?w=2', 201, { body: report }],
    [plain, 'POST /v1/jobs/shop%2Freport/dispatch', 201, { body: { parameters: { text: 'a' } } }],
    [plain, 'PUT /v1/secrets/shop%2Feu%2Fkey', 201, { body: { value: 'never noted' } }],
    [plain, 'POST /v1/variables', 200, { body: { 'shop/a': '1' } }],
    [plain, 'POST /api/v1/namespaces', 201, { body: { metadata: { name: 'shop--us' } } }],
    [plain, 'POST /apis/apps/v1/namespaces/shop/deployments', 201, { body: idle }],
    [plain, 'POST /api/v1/namespaces/shop/pods', 201, { body: pod('p'), agent: 1 }],
    [plain, 'GET /api/v1/namespaces/shop/secrets/db', 200],
    [plain, `GET /v1/volumes/${teams.shop.volume}/archive`, 200],
    [reader, `GET /v1/allocations/${there}/logs`, 200],
    [reader, 'GET /v1/services/web.shop', 200],
    [reader, 'GET /api/v1/nodes', 200],
    [shop, `GET /v1/allocations/${here}/exec?command=true`, 101, { headers: shell }],
    [shop, `GET /v1/allocations/${there}/exec?command=true`, 101, { headers: shell }],
    [shop, 'POST /v1/tokens', 201, { body: { role: 'submit', folders: ['shop/eu'] } }],
    [teams.shop.taskToken, 'GET /v1/jobs/shop%2Fweb', 200],
  ]
  for (const [token, line, status, sent] of work) {
    const answer = await teams.ask(token, line, sent)
    assert.is(answer.status, status, `${line}: ${answer.text}`)
  }
  const knows = async (agent: number) =>
    (await teams.ask(plain, 'GET /apis/apps/v1/namespaces/shop/deployments/idle', { agent }))
      .status === 200
  await until(async () => (await knows(0)) && knows(1), 'both agents know the Deployment', 60_000)
})

access('each attack has its outcome', async () => {
  const podIn = async (team: string) =>
    (await teams.must(`GET /api/v1/namespaces/${team}/pods?fieldSelector=status.phase=Running`))
      .json.items[0].metadata.name
  const podOf = { shop: await podIn('shop'), bank: await podIn('bank') }
  const others: string[] = []
  const all = [
    ...attacks(teams, tokens, podOf),
    ...(await bindingAttacks(teams, tokens, podOf.shop)),
    ...(await dcosAttacks(teams, tokens)),
  ]
  for (const [name, token, line, sent, status, said] of all) {
    const answer = await teams.ask(token, line, sent)
    if (answer.status !== status || !answer.text.includes(said))
      others.push(`${name}: ${answer.status} ${answer.text.slice(0, 300)}`)
  }
  assert.equal(others, [], others.join('\n'))
})

/** Returns the route with the names of the bank in its path. */
function aimedAtBank(route: string): string {
  const { allocations, volume } = teams.bank
  const names = {
    ...{ jobs: 'bank%2Fweb', 'stopped-jobs': 'bank%2Fold', services: 'bank%2Fweb', nodes: 'n2' },
    ...{ secrets: 'bank%2Fkey', variables: 'bank%2Flimit', 'engine-volumes': 'bank_data' },
    ...{ allocations: allocations[1], volumes: volume, 'volume-copies': volume },
  } as { [kind: string]: string | undefined }
  return route.replace(/([\w-]+)\/:\w+/g, (_, kind) => `${kind}/${names[kind] ?? 'x'}`)
}

access('every route that names something of the other team is refused', async () => {
  const aimed = routes
    .map(aimedAtBank)
    .filter((line) => /bank/.test(line) || line.includes(teams.bank.volume))
  assert.ok(aimed.length > 35)
  for (const line of aimed) {
    const isJob = /^PUT \/v1\/jobs|\/plan$/.test(line)
    const sent = isJob ? { body: container('bank/web') } : {}
    assert.is((await teams.ask(tokens.shop, line, sent)).status, 403, line)
  }
  assert.is((await teams.must('GET /v1/jobs/bank%2Fweb')).json.healthy, 2)
})

access('no list, stream or figure tells a team or its tasks of the other', async () => {
  const kinds = ['pods', 'secrets', 'services', 'endpoints', 'events', 'namespaces', 'configmaps']
  const lists = [
    ...routes.filter((route) => /^GET [^:]*$|^GET \/v1\/nodes\/:id/.test(route)),
    'GET /v1/host-usage?since=1h',
    ...['GET /v1/nodes/n1/metrics', ...kinds.map((kind) => `GET /api/v1/${kind}`)],
    ...['GET /apis/apps/v1/deployments', 'GET /apis/metrics.k8s.io/v1beta1/pods'],
  ].map((line) =>
    aimedAtBank(line).replace('/v1/events', (path) =>
      line.includes('/api/') ? path : `${path}?follow=false&tail=1000`,
    ),
  )
  const telling: string[] = []
  for (const line of lists) {
    if ((await teams.ask(teams.owner, line)).text.includes('bank')) telling.push(line)
    for (const token of [tokens.shop, teams.shop.taskToken]) {
      const { status, text } = await teams.ask(token, line)
      assert.ok(status === 200 || status === 403, `${line}: ${status}`)
      assert.not.match(text, 'bank', line)
    }
  }
  // The owner does see the bank, so the search works.
  assert.ok(telling.length >= 20, telling.join('\n'))
  for (const line of ['GET /v1/jobs', 'GET /v1/usage', 'GET /v1/artifacts', 'GET /api/v1/secrets'])
    assert.match((await teams.ask(tokens.shop, line)).text, 'shop', line)
})

access('no list of DC/OS tells a team of the other', async () => {
  for (const line of dcosLists((await teams.must('GET /v1/cluster')).json.self)) {
    const body = line.startsWith('POST') ? {} : undefined
    assert.match((await teams.must(line, body)).text, 'bank', line)
    const { status, text } = await teams.ask(tokens.reader, line, { body })
    assert.equal([status, text.includes('bank')], [200, false], line)
  }
})

access('a framework of Mesos has what its token allows', () => tryFrameworks(teams, tokens))

access("a page of the owner's list of Kubernetes is not given to a team", async () => {
  const rest = `GET /api/v1/pods?continue=${(await teams.must('GET /api/v1/pods?limit=1')).json.metadata.continue}`
  assert.match((await teams.must(rest)).text, 'bank')
  assert.not.match((await teams.ask(tokens.shop, rest)).text, 'bank')
})

access('a reader of the whole cluster changes nothing', async () => {
  const reader = await teams.token('read')
  const harmless = /\/(plan|what-if)$/
  for (const route of routes.filter((each) => !each.startsWith('GET') && !harmless.test(each)))
    assert.is((await teams.ask(reader, aimedAtBank(route))).status, 403, route)
})

access('kubectl auth can-i says what a request would get', async () => {
  const line = 'POST /apis/authorization.k8s.io/v1/selfsubjectaccessreviews'
  const can = async (verb: string, resource: string, namespace: string) => {
    const body = { spec: { resourceAttributes: { verb, resource, namespace } } }
    return (await teams.ask(tokens.reader, line, { body })).json.status.allowed
  }
  const asked = [
    can('get', 'pods', 'shop'),
    can('get', 'pods', 'bank'),
    can('delete', 'pods', 'shop'),
  ]
  assert.equal(await Promise.all(asked), [true, false, false])
})

access('a stream ends when its token is revoked at another agent', async () => {
  const token = await teams.token('read', 'shop')
  const stream = await teams.open(token, 'GET /v1/jobs/shop%2Fweb/logs?follow', { agent: 1 })
  const cut = once(stream.resume(), 'error')
  assert.is(stream.statusCode, 200)
  await teams.must(`DELETE /v1/tokens/${idOf(token)}`)
  await cut
})

access('a ClusterRole adds to view by its label, and a watch ends when it is deleted', async () => {
  const group = '/apis/rbac.authorization.k8s.io/v1'
  const metadata = {
    name: 'more',
    labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' },
  }
  const rules = [{ apiGroups: [''], resources: ['podtemplates'], verbs: ['watch'] }]
  const binding = {
    roleRef: { kind: 'ClusterRole', name: 'admin' },
    subjects: [{ kind: 'Group', name: 'ops' }],
  }
  await teams.must(`POST ${group}/clusterroles`, { metadata, rules })
  await teams.must(`POST ${group}/namespaces/shop/rolebindings`, {
    metadata: { name: 'ops' },
    ...binding,
  })
  const token = await teams.token('none', 'shop', { groups: ['ops'] })
  const watch = await teams.open(token, 'GET /api/v1/namespaces/shop/podtemplates?watch=1')
  assert.is(watch.statusCode, 200)
  await teams.must(`DELETE ${group}/clusterroles/more`)
  assert.match(await text(watch), /"ERROR".*cannot watch/)
})

access('a token Secret works until it is deleted, and gives its writer no new rights', async () => {
  const shop = '/api/v1/namespaces/shop'
  await teams.must(`POST ${shop}/serviceaccounts`, { metadata: { name: 'remote' } })
  await teams.must('POST /apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'remote' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', name: 'remote', namespace: 'shop' }],
  })
  const create = (writer, name) => {
    const metadata = { name, annotations: { 'kubernetes.io/service-account.name': 'remote' } }
    return teams.ask(writer, `POST ${shop}/secrets`, {
      body: { metadata, type: 'kubernetes.io/service-account-token' },
    })
  }
  const weak = await create(tokens.shop, 'weak')
  assert.equal([weak.status, weak.json.data], [201, undefined])
  const { data } = (await create(teams.owner, 'remote')).json
  assert.match(atob(data['ca.crt']), 'BEGIN CERTIFICATE')
  const statuses = () =>
    Promise.all(
      [`GET ${shop}/pods`, 'GET /metrics'].map(
        async (line) => (await teams.ask(atob(data.token), line)).status,
      ),
    )
  assert.equal(await statuses(), [200, 200])
  await teams.must(`DELETE ${shop}/secrets/remote`)
  await create(teams.owner, 'remote')
  assert.equal(await statuses(), [401, 403])
  await teams.must(`DELETE ${shop}/secrets/remote`)
})

access('guessing is cut short, and the guesser locks nobody out', async () => {
  const from = '127.0.0.77'
  const guess = async (i: number) =>
    (await teams.ask(`guess-${i}`, 'GET /v1/jobs', { from })).status
  const statuses = await Promise.all(Array.from({ length: 100 }, (_, i) => guess(i)))
  assert.equal([...new Set(statuses)].sort(), [401, 429])
  assert.is((await teams.ask(tokens.reader, 'GET /v1/jobs', { from })).status, 200)
  const note = join(teams.cluster.agents[0]!.data, 'local-token.json')
  assert.is(statSync(note).mode & 0o777, 0o600)
  const { token } = JSON.parse(readFileSync(note, 'utf8'))
  assert.is((await teams.ask(token, 'GET /v1/jobs', { from })).status, 200)
  assert.is((await teams.ask(token, 'GET /v1/jobs', { agent: 1 })).status, 401)
})

access(
  'the audit log has the writes, shells and refusals of both agents, and no secret',
  async () => {
    const lines = async (query: string): Promise<string[]> =>
      (await teams.must(`GET /v1/audit?tail=2000&${query}`)).json.items.map(
        ({ node, who, status, method, names }: { [name: string]: string }) =>
          `${node} ${who} ${status} ${method} ${names}`,
      )
    const expected = [
      ...[
        'n1 alice 201 POST shop/report',
        'n2 alice 201 POST shop/p',
        'n1 mallory 101 GET shop/web',
      ],
      ...[
        'n1 mallory 403 DELETE bank/web',
        'n2 mallory 403 GET bank/db',
        'n1 wrong token 401 GET ',
      ],
      ...['n1 alice 201 POST shop/app', 'n1 mallory 403 POST bank/new'],
      'n1 cluster token 201 PUT bank/key',
      'n1 mallory 403 POST shop/a,bank/key',
      `n1 cluster token 201 POST token ${idOf(tokens.plain)} (operate),shop/`,
    ]
    const all = await lines('')
    assert.equal(
      expected.filter((line) => !all.includes(line)),
      [],
    )
    assert.is(all.filter((line) => line.endsWith('POST shop/idle')).length, 1)
    assert.equal(await lines('who=alice&folder=shop/eu'), ['n1 alice 201 PUT shop/eu/key'])
    for (const { data } of teams.cluster.agents)
      assert.not.match(readFileSync(join(data, 'audit.log'), 'utf8'), /never noted|stl_/)
  },
)

access('whoever can read the data directory needs no token, and sends none elsewhere', async () => {
  const [first, second] = teams.cluster.agents
  const asRoot = { STARLING_API: first!.api, STARLING_DATA: first!.data }
  const made = await run('token --role read --folder shop/ --ttl 2d --name carol', asRoot)
  assert.is((await teams.ask(made.out.trim(), 'GET /v1/whoami')).json?.name, 'carol', made.err)
  assert.match((await run('audit --tail 1', asRoot)).out, /local token .* 201 .*POST \/v1\/tokens/)
  assert.match((await run('kubeconfig', asRoot)).out, teams.owner)
  assert.match((await run('ps', { ...asRoot, STARLING_API: second!.api })).err, 'requires a token')
})

access(
  'the tokens of the account default end when it is deleted, and a new one is there',
  async () => {
    const account = '/api/v1/namespaces/bank/serviceaccounts/default'
    const { token } = (await teams.must(`POST ${account}/token`, {})).json.status
    assert.is.not((await teams.ask(token, `GET ${account}`)).status, 401)
    const { uid } = (await teams.must(`DELETE ${account}`)).json.metadata
    assert.is.not((await teams.must(`GET ${account}`)).json.metadata.uid, uid)
    assert.is((await teams.ask(token, `GET ${account}`)).status, 401)
  },
)

access('a forwarded connection that is refused frees its place', async () => {
  const line = `GET /v1/allocations/${teams.bank.allocations[1]}/forward?port=1`
  const headers = { ...shell, 'sec-websocket-protocol': tunnelProtocol }
  for (let i = 0; i < httpLimits.forwardedConnections + 10; i++)
    assert.match(
      (await teams.ask(teams.owner, line, { headers })).text,
      'does not accept connections',
    )
})

withIsolation('a task that takes the port of its agent gets no token, and is thrown off it', () =>
  squat(teams, tokens),
)

access.run()
