/** Allow lists and authentication at the ingress of a real agent. */

import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { freePorts } from '../../../scripts/cluster/ports.ts'
import { said } from '../../../scripts/testbed/client/command-line.ts'
import { skipIf } from '../../skip.ts'

const test = suite('e2e/ingress/access')
const [port] = await freePorts(1)
const [balancer, stranger] = ['127.0.0.5', '127.0.0.6']
let cluster: LocalCluster
const agent = () => cluster.agents[0]!

/** libxcrypt and OpenSSL have made these of the password. */
const password = 'pä:ss'
const users = [
  'bcrypt:$2y$05$abcdefghijklmnopqrstuudtY5L58DJw/vZi5DBaPop8khzotnulK',
  'md5:$apr1$If0LApA5$vISPpEOJbXbVmdiGQA7Rf.',
  'sha:{SHA}bGkQtTTkOUsshX+8+f+zizTHrUw=',
]
const as = (name: string, given = password) => ({
  authorization: `Basic ${Buffer.from(`${name}:${given}`).toString('base64')}`,
})

/** It echoes requests, and authenticates at /verify. */
const program = `require('http').createServer(async (request, response) => {
  const { url, headers } = request
  if (url === '/verify' && headers.cookie !== 'ok') return response.writeHead(401).end(headers['x-forwarded-uri'])
  const body = await require('stream/consumers').text(request)
  response.writeHead(200, { 'remote-user': 'ann' }).end(JSON.stringify({ ...headers, body }))
}).listen(process.env.PORT_HTTP)`

function jobOf(id: string, routes: object[], labels = {}) {
  const main = {
    name: 'main',
    process: { command: [process.execPath, '-e', program] },
    resources: { memory: 128 },
    ports: [{ name: 'http' }],
    checks: [{ type: 'tcp', port: 'http' }],
  }
  const services = [{ name: 'web', port: 'http', routes }]
  return JSON.stringify({ id, labels, tasks: [main], services, update: { minHealthyTime: '0s' } })
}

async function ask(place: string, headers = {}, localAddress = stranger, body = '') {
  const [host, path] = place.split(/(\/.*)/)
  const method = body ? 'POST' : 'GET'
  const options = { host: '127.0.0.1', port, path, method, localAddress, agent: false }
  const [response] = await once(
    request({ ...options, headers: { ...headers, host } }).end(body),
    'response',
  )
  return { status: response.statusCode, headers: response.headers, body: await text(response) }
}

const statusOf = async (...words) => (await ask(...words).catch(() => ({}))).status
const becomes = (status: number, ...words) =>
  until(async () => (await statusOf(...words)) === status, `${words[0]} gives ${status}`, 60_000)

test.before(async () => {
  const flags = `--ingress 127.0.0.1:${port} --ingress-processes 1 --ingress-trusted-proxies ${balancer}`
  cluster = await LocalCluster.start({ agents: 1, flags: flags.split(' ') })
  const forward = (url: string) => ({
    forwardAuth: { url, responseHeaders: ['Remote-User', 'Remote-Role'] },
  })
  const routes = [
    { host: 'shop.test' },
    { host: 'shop.test', path: '/admin', access: { basicAuth: { secret: 'shop/users' } } },
    { host: 'office.test', access: { allow: ['192.0.2.0/24', '2001:db8::/32'] } },
    { host: 'staff.test', access: forward('http://web/verify') },
    { host: 'foreign.test', access: forward('http://web.bank/verify') },
  ]
  const labels = {
    'traefik.http.routers.a.rule': 'Host(`bank.test`)',
    'traefik.http.routers.a.middlewares': 'users,sso',
    'traefik.http.middlewares.users.basicauth.users': users.join(),
    'traefik.http.middlewares.sso.forwardauth.address': 'https://shop.test/verify',
  }
  await said(agent(), 'run - --wait', jobOf('bank/web', [], labels))
  await said(agent(), 'run - --wait', jobOf('shop/web', routes))
  await becomes(200, 'shop.test/')
})

test.after(() => cluster?.stop())

test('`routes` shows the access rules in its last column', async () => {
  const out = await said(agent(), 'routes')
  for (const row of [
    /^HOST .* FROM +ACCESS$/m,
    /^shop\.test +\/ .* open$/m,
    /^office\.test .* allow-list$/m,
    /^bank\.test .* basic-auth,forward-auth$/m,
  ])
    assert.match(out, row, `${row} is not in:\n${out}`)
})

test('basic authentication follows its secret', async () => {
  assert.is(await statusOf('shop.test/admin', as('md5')), 401)
  assert.match(await said(agent(), 'routes'), 'has no user')
  await said(agent(), 'secret set shop/users', users.join('\r\n'))
  for (const name of ['bcrypt', 'md5', 'sha']) {
    await becomes(200, 'shop.test/admin/x', as(name))
    assert.is(await statusOf('shop.test/admin', as(name, 'wrong')), 401)
  }
  assert.not.match((await ask('shop.test/admin', as('sha'))).body, 'authorization')
  assert.match((await ask('shop.test/admin')).headers['www-authenticate'], 'Basic realm=')
  await said(agent(), 'secret set shop/users', users[0])
  await becomes(401, 'shop.test/admin', as('sha'))
})

test('no spelling of a restricted path gets past its check', async () => {
  for (const path of ['//admin', '/%61dmin', '/Admin/x', '/admin;x', '/admin%2Fx', '/admin#'])
    assert.is(await statusOf(`shop.test${path}`), 400, path)
  assert.is(await statusOf('shop.test/admin.php'), 401)
  assert.is(await statusOf('shop.test/admin.php', as('bcrypt')), 200)
  assert.not.match(await said(agent(), 'routes --config haproxy'), /^ +server /m)
})

test('only a trusted proxy can name the client', async () => {
  for (const [from, clients, status] of [
    [stranger, '192.0.2.1', 403],
    [balancer, '192.0.2.1', 200],
    [balancer, `[2001:db8::1]:80, ${balancer}`, 200],
    [balancer, '192.0.2.1, 198.51.100.1', 403],
    [balancer, '192.0.2.1, nonsense', 403],
  ])
    assert.is(await statusOf('office.test/', { 'x-forwarded-for': clients }, from), status, clients)
})

test('forward authentication decides, and names the user', async () => {
  const refused = await ask('staff.test/page?x=1')
  assert.equal([refused.status, refused.body], [401, '/page?x=1'])
  const claimed = {
    cookie: 'ok',
    'remote-user': 'eve',
    remote_role: 'eve',
    connection: 'remote-user',
  }
  const { body } = await ask('staff.test/', claimed, stranger, 'the body')
  assert.match(body, /"remote-user":"ann".*the body/)
  assert.not.match(body, 'eve')
  assert.is(await statusOf('foreign.test/', { cookie: 'ok' }), 503)
})

test('Traefik labels apply all their middlewares', async () => {
  assert.is(await statusOf('bank.test/', as('md5')), 401)
  assert.is(await statusOf('bank.test/', { cookie: 'ok' }), 401)
  assert.is(await statusOf('bank.test/', { ...as('md5'), cookie: 'ok' }), 200)
})

test('so do the annotations of ingress-nginx', async () => {
  const given = {
    'whitelist-source-range': `${stranger}/32`,
    'auth-type': 'basic',
    'auth-secret': 'staff',
    'auth-url': 'http://web.shop.svc.cluster.local/verify',
    'auth-signin': 'https://$host/start?rd=$escaped_request_uri',
  }
  const annotations = Object.fromEntries(
    Object.entries(given).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]),
  )
  await agent().request('POST', '/api/v1/namespaces/shop/secrets', {
    metadata: { name: 'staff' },
    stringData: { auth: users[0] },
  })
  await agent().request('POST', '/apis/networking.k8s.io/v1/namespaces/shop/ingresses', {
    metadata: { name: 'staff', annotations },
    spec: {
      rules: [{ host: 'kube.test' }],
      defaultBackend: { service: { name: 'web', port: { number: 80 } } },
    },
  })
  await becomes(200, 'kube.test/', { ...as('bcrypt'), cookie: 'ok' })
  assert.is(await statusOf('kube.test/', {}, balancer), 403)
  assert.is(await statusOf('kube.test/', { cookie: 'ok' }), 401)
  assert.is(
    (await ask('kube.test/a', as('bcrypt'))).headers.location,
    'https://kube.test/start?rd=%2Fa',
  )
})

test('a missing authenticator or a refused label does not open a path', async () => {
  const access = { forwardAuth: { url: 'https://$host/oauth2/auth' } }
  const routes = [{ host: 'blog.test' }, { host: 'blog.test', path: '/staff', access }]
  const labels = {
    'traefik.http.routers.a.rule': 'Host(`blog.test`) && PathPrefix(`/admin`)',
    'traefik.http.routers.a.middlewares': 'users',
    'traefik.http.middlewares.users.basicauth.users': 'bob:typo',
  }
  await said(agent(), 'run - --wait', jobOf('blog/web', routes, labels))
  await becomes(200, 'blog.test/')
  assert.equal([await statusOf('blog.test/staff'), await statusOf('blog.test/admin')], [503, 403])
})

const whyNoHaproxy = spawnSync('haproxy', ['-v']).status !== 0 && 'haproxy is not installed'

skipIf(whyNoHaproxy, test)('HAProxy closes a route that becomes restricted', async () => {
  await cluster.stop()
  const flags = ['--ingress', `127.0.0.1:${port}`, '--ingress-proxy', 'haproxy']
  cluster = await LocalCluster.start({ agents: 1, flags })
  const routes = [{ host: 'shop.test' }, { host: 'blog.test' }]
  await said(agent(), 'run - --wait', jobOf('web', routes))
  await becomes(200, 'shop.test/admin')
  const admin = { host: 'shop.test', path: '/admin', access: { basicAuth: { users } } }
  await said(agent(), 'run - --wait --yes', jobOf('web', [...routes, admin]))
  for (const path of ['/admin', '/']) await becomes(503, `shop.test${path}`, as('sha'))
  await becomes(200, 'blog.test/')
})

test.run()
