import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../protocol/base/schema.ts'
import { jobSchema } from '../../../protocol/records/job/job.ts'
import { isWish } from '../../../protocol/routing/wish.ts'
import { askedBy } from '../../../protocol/routing/wishes.ts'

const labelled = suite('routes in labels')

type Labels = { [name: string]: string }

/** Returns the routes with the names of their ports, or the problems. */
function routesOf(labels: Labels, tags: string[] = []): unknown[] {
  const ports = [
    { name: 'http', container: 80 },
    { name: 'rpc', container: 9000 },
  ]
  const services = [
    { name: 'web', port: 'http', tags },
    { name: 'web', port: 'rpc' },
  ]
  const job = check(jobSchema, {
    id: 'web',
    labels,
    services,
    tasks: [{ name: 'main', docker: { image: 'a' }, ports }],
  })
  if (!job.ok) throw new Error(JSON.stringify(job.issues))
  return askedBy(job.value).map((each) =>
    isWish(each) ? { to: each.service.port, ...each.route } : each.problem,
  )
}

function traefik(labels: Labels): Labels {
  const all = {
    'services.web.loadBalancer.server.port': '80',
    'routers.a.rule': 'Host(`a.test`)',
    ...labels,
  }
  return Object.fromEntries(
    Object.entries(all).map(([name, value]) => [`traefik.http.${name}`, value]),
  )
}

function marathon(labels: Labels): Labels {
  const all = { GROUP: 'external', ...labels }
  return Object.fromEntries(Object.entries(all).map(([name, value]) => [`HAPROXY_${name}`, value]))
}

const a = { to: 'http', host: 'a.test' }
const secureRouter = {
  'routers.b.rule': 'Host(`a.test`)',
  'routers.b.entrypoints': 'websecure',
  'routers.b.tls.certresolver': 'le',
}

const understood: [Labels, object[]][] = [
  [traefik({}), [a]],
  [{ ...traefik({}), 'traefik.enable': 'false' }, []],
  [{ ...traefik({}), 'traefik.enable': 'False' }, []],
  [{ ...traefik({}), 'traefik.enable': 'True' }, [a]],
  [
    traefik({
      'routers.a.rule':
        '(Host(`A.test`) || Host(`b.test`)) && Path(`/x`) || PathPrefix(`/y`, `/z`)',
    }),
    [
      { ...a, path: '/x', exact: true },
      { ...a, host: 'b.test', path: '/x', exact: true },
      { to: 'http', path: '/y' },
      { to: 'http', path: '/z' },
    ],
  ],
  [
    traefik({
      'routers.a.rule': 'Host(`a.test`) && PathPrefix(`/api`)',
      'routers.a.middlewares': 'cut@docker',
      'middlewares.cut.stripprefix.prefixes': '/api/',
    }),
    [{ ...a, path: '/api', stripPath: true }],
  ],
  [
    traefik({
      'services.web.loadBalancer.server.port': '9000',
      'services.web.loadBalancer.server.scheme': 'h2c',
    }),
    [{ ...a, to: 'rpc', protocol: 'http2' }],
  ],
  [traefik(secureRouter), [{ ...a, tls: { acme: true, allowHttp: true } }]],
  [
    traefik({
      ...secureRouter,
      'routers.a.middlewares': 'up',
      'middlewares.up.redirectscheme.scheme': 'https',
    }),
    [{ ...a, tls: { acme: true } }],
  ],
  [marathon({ '0_VHOST': 'a.test, b.test' }), [a, { ...a, host: 'b.test' }]],
  [marathon({ '0_VHOST': 'a.test', '0_ENABLED': 'false' }), []],
  [
    marathon({
      '0_VHOST': 'a.test',
      '0_PATH': '/x',
      '0_HTTP_BACKEND_PROXYPASS_PATH': '/x',
      '0_REDIRECT_TO_HTTPS': 'true',
      '1_PORT': '10001',
    }),
    [
      { ...a, path: '/x', stripPath: true, tls: {} },
      { to: 'rpc', port: 10_001 },
    ],
  ],
]

labelled('the usual labels give routes', () => {
  for (const [labels, routes] of understood)
    assert.equal(routesOf(labels), routes, JSON.stringify(labels))
  assert.equal(routesOf({}, ['v2', 'traefik.http.routers.a.rule=Host(`a.test`)']), [a])
})

const guardedAdmin = {
  'routers.b.rule': 'Host(`a.test`) && PathPrefix(`/admin`)',
  'routers.b.middlewares': 'auth',
}
const office = { 'middlewares.auth.ipallowlist.sourcerange': '192.0.2.0/24, ::1' }

labelled('a restricted router that wins only in Traefik gives no open route', () => {
  for (const [guarded, open] of [
    ['PathPrefix(`/private`)', 'Host(`a.test`)'],
    ['Host(`a.test`) || Host(`b.test`) || Host(`c.test`)', 'Host(`a.test`) && PathPrefix(`/api`)'],
  ]) {
    const rules = { 'routers.a.rule': guarded, 'routers.b.rule': open }
    const labels = traefik({ ...office, ...rules, 'routers.a.middlewares': 'auth' })
    assert.match(JSON.stringify(routesOf(labels)), 'other access rules')
  }
})

labelled('a restriction stays when two routers become one route', () => {
  const secure = { 'routers.b.rule': 'Host(`a.test`)', 'routers.b.tls': 'true' }
  const routes = routesOf(traefik({ ...office, ...secure, 'routers.a.middlewares': 'auth' }))
  assert.equal(
    routes.map(({ access }) => access),
    [{ allow: ['192.0.2.0/24', '::1'] }],
  )
})

const refused: [Labels, RegExp][] = [
  [traefik({ ...guardedAdmin, 'middlewares.auth.basicauth.users': 'x' }), /NAME:HASH/],
  [traefik({ ...guardedAdmin, 'middlewares.auth.basicauth.realm': 'x' }), /users/],
  [
    traefik({ ...guardedAdmin, 'middlewares.auth.basicauth.usersfile': 'x' }),
    /middleware basicauth/,
  ],
  [traefik({ ...guardedAdmin, 'middlewares.auth.ipallowlist.sourcerange': '' }), /allow/],
  [
    traefik({
      ...office,
      'routers.a.middlewares': 'auth,vpn',
      'middlewares.vpn.ipwhitelist.sourcerange': '::1',
    }),
    /one middleware of each kind/,
  ],
  [
    traefik({
      ...office,
      'routers.a.middlewares': 'auth',
      'routers.a.priority': '99',
      'routers.b.rule': guardedAdmin['routers.b.rule'],
    }),
    /other access rules/,
  ],
  [traefik({ 'routers.a.middlewares': 'auth@file' }), /middleware "auth@file"/],
  [traefik({ 'routers.a.entrypoints': 'internal' }), /entry points/],
  [traefik({ 'routers.a.tls.options': 'mutual' }), /tls.options/],
  [traefik({ 'routers.a.service': 'api@internal' }), /has no server/],
  [traefik({ 'routers.a.rule': 'Host(`a.test`) && ClientIP(`10.0.0.0/8`)' }), /its rule/],
  [traefik({ 'routers.a.rule': 'Host(`a.test`) && !Path(`/admin`)' }), /its rule/],
  [traefik({ 'routers.a.rule': 'Host(`a.test`) && Host(`b.test`)' }), /its rule/],
  [traefik({ 'routers.a.rule': 'Host(`a.test;}`)' }), /its host must be/],
  [traefik({ 'services.web.loadBalancer.server.port': '81' }), /has the port 81/],
  [traefik({ 'routers.a.rule': `Host(${'`a` '.repeat(60)}x)` }), /its rule/],
  [marathon({ GROUP: 'internal', '0_VHOST': 'a.test' }), /group external/],
  [marathon({ '0_VHOST': 'a.test', '0_AUTH': 'x' }), /HAPROXY_0_AUTH/],
]

labelled('what may restrict access gives no route at all, and says why', () => {
  for (const [labels, problem] of refused) {
    const [first, ...others] = routesOf(labels)
    assert.match(String(first), problem)
    assert.equal(others, [])
  }
})

labelled.run()
