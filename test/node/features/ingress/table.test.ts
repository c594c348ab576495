/** The routing table, read from real cores. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Documents, documentOf } from '../../../../node/compat/kubernetes/store/documents.ts'
import { ingressesIn } from '../../../../node/compat/kubernetes/store/ingresses.ts'
import { readIngress } from '../../../../node/compat/kubernetes/translate/ingress.ts'
import { haproxyConfig } from '../../../../node/features/ingress/configs/haproxy.ts'
import { buildTable } from '../../../../node/features/ingress/table/build.ts'
import { withoutGuardedRoutes } from '../../../../node/features/ingress/table/guards.ts'
import { findRule } from '../../../../node/features/ingress/table/match.ts'
import type { Offer } from '../../../../node/features/ingress/table/offer.ts'
import { readRoutingTable } from '../../../../node/features/ingress/table/read.ts'
import { Sealer } from '../../../../node/tasks/secrets/sealer.ts'
import type { RouteSpec } from '../../../../protocol/records/job/service.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const table = suite('routing table')

class World extends Agents {
  readonly #documents = new Documents(new Sealer({ keys: [new Uint8Array(32)], former: [] }))

  constructor(members = ['a']) {
    super()
    for (const member of members) this.start(member)
    this.advance(3000)
  }

  /** Returns the first issue, if the job is refused. */
  run(id: string, routes: RouteSpec[], more = {}, at = 'a'): string | undefined {
    const tasks = [
      { name: 'main', process: { command: ['sleep', '1000'] }, ports: [{ name: 'http' }] },
    ]
    this.submit(at, { id, tasks, services: [{ name: 'web', port: 'http', routes }], ...more }, 1)
    this.advance(2000)
    const { reply } = this.replies.pop()!
    return reply.ok
      ? undefined
      : reply.problem.issues?.map(({ path, message }) => `${path}: ${message}`)[0]
  }

  stop(job: string): void {
    this.ask('a', { type: 'delete-job', job, ifMatch: null, copies: 1 })
    this.advance(5000)
  }

  store(object: ReturnType<typeof ingress>): void {
    const documents = this.#documents.changes(
      documentOf('ingresses', object.metadata),
      { object },
      undefined,
    )
    this.ask('a', { type: 'write-together', documents, steps: [], copies: 1 })
    this.advance(100)
  }

  rules(at = 'a') {
    return this.table(at).rules
  }

  table(at = 'a') {
    const view = this.core(at).view()
    return readRoutingTable(view, ingressesIn(this.#documents.read(view)))
  }

  /** The jobs that get requests for the URL. */
  jobsAt(url: string, at = 'a'): string[] {
    const view = this.core(at).view()
    const rules = this.rules(at)
    const { host, pathname } = new URL(`http://${url}`)
    const rule = findRule(
      Map.groupBy(rules, (each) => each.host),
      host,
      pathname,
    )
    const ports = rule?.targets.flatMap(({ instances }) => instances.map(({ port }) => port)) ?? []
    return view
      .allocations()
      .flatMap(({ body }) => (ports.includes(body.ports.http!) ? body.job : []))
  }
}

const shop = { host: 'shop.test' }

table('the most exact host and the longest path count', () => {
  const world = new World()
  world.run('s/home', [shop])
  world.run('s/api', [
    { ...shop, path: '/api/' },
    { host: 'api.shop.test', path: '/v1' },
  ])
  world.run('s/exact', [{ ...shop, path: '/api', exact: true }])
  world.run('s/any', [{ host: '*.shop.test' }])
  world.run('other/rest', [{}])
  const expected = {
    ...{
      'shop.test/': 's/home',
      'shop.test/apis': 's/home',
      'shop.test/api/x': 's/api',
      'shop.test/api': 's/exact',
    },
    ...{
      'x.shop.test/': 's/any',
      'x.y.shop.test/': 'other/rest',
      'api.shop.test/v2': '',
      'constructor/': 'other/rest',
    },
  }
  for (const [url, job] of Object.entries(expected)) assert.is(world.jobsAt(url).join(), job, url)
})

table('the colours of marathon-lb get requests by their instances', () => {
  const world = new World()
  const labels = { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: shop.host }
  world.run('s/blue', [], { labels, count: 3 })
  world.run('s/green', [], { labels })
  assert.equal(
    world.rules()[0]!.targets.map(({ share }) => share),
    [0.75, 0.25],
  )
})

table('no folder takes the host of another, not with an older job and not by labels', () => {
  const world = new World()
  world.run('thief/old', [])
  world.run('shop/blue', [shop, { host: '*.shop.test' }, { port: 5000 }])
  for (const route of [{ ...shop, path: '/pay' }, { host: 'pay.shop.test' }, { port: 5000 }])
    assert.match(
      world.run('thief/old', [route])!,
      /^services\[0\].routes\[0\]: .* belongs to another folder/,
    )
  const labels = { 'traefik.http.routers.a.rule': 'Host(`shop.test`) && PathPrefix(`/pay`)' }
  assert.is(world.run('thief/old', [], { labels }), undefined)
  assert.equal(world.jobsAt('shop.test/pay'), ['shop/blue'])
  world.run('shop/green', [shop])
  world.stop('shop/blue')
  assert.equal(world.jobsAt('shop.test/pay'), ['shop/green'])
  world.stop('shop/green')
  assert.equal(world.jobsAt('shop.test/pay'), [])
  for (const id of ['shop/blue', 'shop/green']) world.run(id, [])
  assert.equal(world.jobsAt('shop.test/pay'), ['thief/old'])
})

table('a stopped job keeps its host from a wildcard until it is forgotten', () => {
  const world = new World()
  world.run('shop/web', [shop])
  world.run('blog/web', [{ host: '*.test' }])
  world.stop('shop/web')
  assert.equal([world.jobsAt('shop.test'), world.jobsAt('blog.test')], [[], ['blog/web']])
  assert.match(world.run('blog/thief', [shop])!, 'belongs to another folder')
  assert.is(world.run('shop/web', [shop]), undefined)
  assert.equal(world.jobsAt('shop.test'), ['shop/web'])
  world.stop('shop/web')
  world.advance(2 * 3_600_000)
  assert.equal(world.jobsAt('shop.test'), ['blog/web'])
})

table('after a partition all agents give a host to the folder that has asked first', () => {
  const world = new World(['a', 'b'])
  world.network.cut('a', 'b')
  assert.is(world.run('z/first', [shop], {}, 'b'), undefined)
  assert.is(world.run('a/second', [shop], {}, 'a'), undefined)
  world.network.healAll()
  world.advance(90_000)
  for (const member of ['a', 'b']) assert.equal(world.jobsAt('shop.test', member), ['z/first'])
})

function offer(name: string, route: RouteSpec, healthy = 1, since = 0): Offer {
  const endpoint = {
    allocation: '',
    job: name,
    member: 'a',
    host: name,
    healthy: true,
    weight: 1,
    tags: [],
  }
  const endpoints = Array.from({ length: healthy }, (_, i) => ({ ...endpoint, port: i + 1 }))
  return {
    kind: 'job',
    name,
    field: '',
    route,
    place: route.host ?? '*',
    since,
    service: '',
    endpoints,
    isSticky: false,
  }
}

table('a weight is a percentage, however many instances there are', () => {
  const cases: [Offer[], number[]][] = [
    [
      [offer('main', {}, 1), offer('canary', { weight: 5 }, 9)],
      [0.95, 0.05],
    ],
    [
      [offer('a', {}), offer('b', {}), offer('canary', { weight: 20 })],
      [0.4, 0.4, 0.2],
    ],
    [
      [offer('a', { weight: 30 }), offer('b', { weight: 10 })],
      [0.75, 0.25],
    ],
    [
      [offer('main', {}, 0), offer('canary', { weight: 5 })],
      [0, 1],
    ],
    [
      [offer('main', {}, 0), offer('dark', { weight: 0 })],
      [0, 0],
    ],
  ]
  for (const [offers, shares] of cases)
    assert.equal(
      offers.map((each) => buildTable(offers).shares.get(each)),
      shares,
    )
})

table('requests count for a job that scales, also while none of its instances is healthy', () => {
  const sick = { ...offer('main', {}, 0), scaled: { main: 0 } }
  assert.equal(buildTable([sick]).rules[0]!.metered?.shares, { main: 1 })
  assert.is(buildTable([sick, offer('other', {})]).rules[0]!.metered, undefined)
})

table(
  'the order of offers does not matter, and each host has the instances of one folder',
  async () => {
    const route = fc.record({
      host: fc.constantFrom('a.test', '*.test', 'b.test'),
      path: fc.constantFrom('/', '/x'),
      stripPath: fc.boolean(),
    })
    const some = fc.array(fc.tuple(fc.constantFrom('p', 'q'), route, fc.nat(3)), { maxLength: 8 })
    await fc.assert(
      fc.property(some, (all) => {
        const offers = all.map(([folder, each, since], i) =>
          offer(`${folder}/${i}`, each, 1, since),
        )
        const { rules } = buildTable(offers)
        assert.equal(buildTable(offers.toReversed()).rules, rules)
        for (const own of Map.groupBy(rules, ({ host }) => host).values())
          assert.is(
            new Set(
              own.flatMap(({ targets }) => targets.map(({ instances }) => instances[0]!.host[0])),
            ).size,
            1,
          )
      }),
    )
  },
)

function ingress(name: string, path: object, notes: { [name: string]: string } = {}, spec = {}) {
  const annotations = Object.fromEntries(
    Object.entries(notes).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
  )
  const paths = [
    { pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } }, ...path },
  ]
  const metadata = { name, namespace: 'shop', annotations }
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata,
    spec: { rules: [{ ...shop, http: { paths } }], ...spec },
  }
}

table('an Ingress gives routes, or says why it does not', () => {
  const tls = [{ hosts: ['*.test'], secretName: 'key' }]
  const defaultBackend = { service: { name: 'rest', port: { name: 'http' } } }
  const cases: [Parameters<typeof ingress>, object[] | RegExp][] = [
    [['a', { path: '/x', pathType: 'Exact' }], [{ path: '/x', exact: true }]],
    [
      ['a', { path: '/x(/|$)(.*)' }, { 'rewrite-target': '/$2' }],
      [{ path: '/x', stripPath: true }],
    ],
    [
      ['a', {}, { canary: 'true', 'canary-weight': '5', 'proxy-body-size': '1500k' }],
      [{ path: '/', weight: 5, maxBody: 2 }],
    ],
    [
      ['a', {}, { 'backend-protocol': 'GRPC' }, { tls }],
      [{ path: '/', protocol: 'http2', tls: { secret: 'shop/key.secret' } }],
    ],
    [
      ['a', { path: '/x' }, {}, { defaultBackend }],
      [{ path: '/x' }, { path: '/' }],
    ],
    [['a', { path: '/[0-9]+' }], /its path must be/],
    [['a', {}, { 'rewrite-target': '/other' }], /only strip a path/],
    [['a', {}, {}, { ingressClassName: 'internal' }], /is internal/],
    [['a', {}, { 'denylist-source-range': '10.0.0.0/8' }], /restrict access/],
    [['a', {}, { 'auth-type': 'basic', 'auth-secret': 'bank/users' }], /restrict access/],
  ]
  for (const [given, expected] of cases) {
    const { routes, refusals, leftOut } = readIngress(ingress(...given))
    const wanted = Array.isArray(expected) ? expected.map((each) => ({ ...shop, ...each })) : []
    assert.equal(
      routes.map(({ route }) => route),
      wanted,
    )
    if (expected instanceof RegExp) assert.match([...refusals, ...leftOut][0]!.message, expected)
  }
})

table(
  'an Ingress leads to a service, unless one that an earlier release has stored guards its host',
  () => {
    const world = new World()
    world.run('shop/web', [])
    world.store(ingress('open', {}))
    assert.equal(world.jobsAt('shop.test/admin'), ['shop/web'])
    world.store(ingress('guarded', { path: '/admin' }, { 'auth-type': 'basic' }))
    assert.equal(world.jobsAt('shop.test/admin'), [])
  },
)

table('the certificate of one Ingress holds for the paths that others add to its host', () => {
  const world = new World()
  world.store(ingress('main', {}, {}, { tls: [{ secretName: 'key' }] }))
  world.store(ingress('api', { path: '/api' }))
  world.store(ingress('open', { path: '/open' }, { 'ssl-redirect': 'false' }))
  const needs = world.rules().map(({ path, needsTls }) => `${path} ${needsTls}`)
  assert.equal(needs, ['/open false', '/api true', '/ true'])
})

table('an Ingress with fields of wrong types costs no other its routes', () => {
  const world = new World()
  world.store(ingress('sound', { path: '/sound' }))
  world.store(ingress('damaged', {}, {}, { rules: 1 }))
  assert.equal(
    world.rules().map(({ path }) => path),
    ['/sound'],
  )
})

table('HAProxy gets no servers for a restricted route, or for other paths to its instances', () => {
  const world = new World()
  world.run('s/home', [shop, { ...shop, path: '/admin', access: { allow: ['192.0.2.0/24'] } }])
  world.run('s/api', [{ ...shop, path: '/api' }])
  const closed = withoutGuardedRoutes(world.table())
  assert.equal(
    Object.fromEntries(closed.rules.map(({ path, targets }) => [path, targets.length])),
    { '/': 0, '/admin': 0, '/api': 1 },
  )
  const config = haproxyConfig(closed, { http: { host: '127.0.0.1', port: 80 } })
  assert.is(config.match(/^ +server /gm)?.length, 1, config)
})

table.run()
