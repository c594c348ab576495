/** What operators and tools rely on: watches, ingress classes, certificates and finalizers. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ingressesIn } from '../../../../node/compat/kubernetes/store/ingresses.ts'
import { readIngress } from '../../../../node/compat/kubernetes/translate/ingress.ts'
import { readRoutingTable } from '../../../../node/features/ingress/table/read.ts'
import { service, World, workload } from './world.ts'

const test = suite('kubernetes/requests of operators')
const shop = '/api/v1/namespaces/shop'
const deployments = '/apis/apps/v1/namespaces/shop/deployments'
const ingresses = '/apis/networking.k8s.io/v1/namespaces/shop/ingresses'
const finalizers = ['example.com/hold']
const named = (name, more) => ({ metadata: { name, ...more } })
const pod = (name) => ({ ...named(name), spec: { containers: [{ name: 'main', image: 'app' }] } })
const inWorld = (name, run) =>
  test(name, () =>
    World.run((world) =>
      run(world, async (...request) => {
        const { status, json, text } = await world.ask(...request)
        assert.ok(status < 300, text)
        return json
      }),
    ),
  )

function pass({ cluster }, ms) {
  cluster.agents.advance(ms)
}

function ingress(name, annotations, spec = {}, path = '/') {
  const backend = { service: { name: 'web', port: { number: 80 } } }
  const rules = [{ host: 'shop.test', http: { paths: [{ path, pathType: 'Prefix', backend }] } }]
  return { ...named(name, { annotations }), spec: { rules, ...spec } }
}

function tableOf({ cluster, store }) {
  return readRoutingTable(cluster.view(), ingressesIn(store.state().documents))
}

inWorld(
  'a watch of one pod works from the version that a read gives, however old',
  async (world, must) => {
    await must('POST', `${shop}/pods`, pod('a'))
    pass(world, 40 * 60_000)
    const { resourceVersion } = (await must('GET', `${shop}/pods/a`)).metadata
    const path = `${shop}/pods?fieldSelector=metadata.name=a&resourceVersion=${resourceVersion}`
    assert.match((await world.watch(path, 1))[0], /^(ADDED|MODIFIED) a$/)
    await must('DELETE', `${shop}/pods/a`)
    world.cluster.settle()
    assert.equal(await world.watch(path, 1), ['DELETED a'])
  },
)

inWorld(
  'a resumed watch gets 410 instead of a deleted object without its owner',
  async (world, must) => {
    const maps = `${shop}/configmaps`
    const from = ({ metadata }) => `${maps}?resourceVersion=${metadata.resourceVersion}`
    const child = await must('POST', maps, named('child'))
    await must('DELETE', `${maps}/child`)
    assert.equal(await world.watch(from(child), 1), ['ERROR 410'])
    const later = await must('POST', maps, named('later'))
    assert.ok((await world.watch(from(later), 2)).includes('ADDED later'))
  },
)

inWorld('the version of a pod does not go back at its deletion', async (world, must) => {
  const { cluster } = world
  cluster.start('n2')
  cluster.changeNode('n2', { runtimes: ['docker'] })
  cluster.cordon('n1')
  await must('POST', `${shop}/pods`, pod('a'))
  pass(world, 60_000)
  const labelled = { ...pod('a'), ...named('a', { labels: { role: 'primary' } }) }
  const before = (await must('PUT', `${shop}/pods/a`, labelled)).metadata
  // The host has yet to hear of the deletion.
  cluster.agents.pause(cluster.view('n2').self)
  cluster.request({ type: 'delete-job', job: 'shop/a.pod', ifMatch: null, copies: 1 })
  const after = (await must('GET', `${shop}/pods/a`)).metadata
  assert.ok(Number(after.resourceVersion) > Number(before.resourceVersion))
})

inWorld('an Ingress of another controller is neither judged nor served', async (world, must) => {
  world.cluster.changeNode('n1', { ingressHost: '192.0.2.1' })
  const spec = { ingressClassName: 'nginx' }
  const limited = ingress('limited', { 'nginx.ingress.kubernetes.io/limit-rps': '1' }, spec)
  const { status } = await must('POST', ingresses, ingress('plain', {}, spec))
  assert.equal(status.loadBalancer, { ingress: [{ ip: '192.0.2.1' }] })
  assert.is((await world.ask('POST', ingresses, limited)).status, 422)
  const theirs = { ...named('nginx'), spec: { controller: 'k8s.io/ingress-nginx' } }
  await must('POST', '/apis/networking.k8s.io/v1/ingressclasses', theirs)
  assert.equal(tableOf(world).rules, [])
  assert.equal((await must('GET', `${ingresses}/plain`)).status.loadBalancer, {})
  await must('POST', ingresses, limited)
})

test('an Ingress warns of TLS hosts that no rule has', () => {
  const [own] = ingress('web').spec.rules
  const any = { http: own.http }
  for (const [hosts, rules, expected] of [
    [['shop.test'], [any], /^spec.tls\[0] is ignored for shop.test: /],
    [['shop.test', 'www.test'], [own, any], /^spec.tls\[0] is ignored for www.test: /],
    [['other.test'], [own], /^spec.tls\[0] is ignored for other.test: /],
    [['*.test', 'test'], [own], /^$/],
    [['shop.test'], [own, any], /^$/],
    [undefined, [any], /^$/],
  ]) {
    const { ignored } = readIngress(
      ingress('web', {}, { rules, tls: [{ hosts, secretName: 'key' }] }),
    )
    assert.match(ignored.map(({ path, message }) => `${path} ${message}`).join(), expected)
  }
})

inWorld('the certificate of an issuer is served, and its solver is open', async (world, must) => {
  const tls = [{ hosts: ['shop.test'], secretName: 'issued' }]
  await must('POST', ingresses, ingress('web', { 'cert-manager.io/issuer': 'ca' }, { tls }))
  const everybody = { 'nginx.ingress.kubernetes.io/whitelist-source-range': '0.0.0.0/0,::/0' }
  await must('POST', ingresses, ingress('solver', everybody, {}, '/.well-known/acme-challenge/t'))
  const { rules, secureHosts } = tableOf(world)
  assert.equal(
    [rules[0].access, rules[0].needsTls, rules[1].needsTls, secureHosts[0].isAcme],
    [undefined, false, true, true],
  )
  await must('POST', `${shop}/secrets`, { ...named('issued'), stringData: { 'tls.crt': 'x' } })
  assert.equal(tableOf(world).secureHosts, [
    { host: 'shop.test', secret: 'shop/issued.secret', isAcme: false },
  ])
})

inWorld('a deleted namespace waits for the finalizers of built-in kinds', async (world, must) => {
  const held = named('held', { finalizers })
  await must('POST', `${shop}/configmaps`, named('plain'))
  await must('POST', `${shop}/configmaps`, held)
  await must('POST', `${shop}/services`, { ...service('held', { own: 'held' }), ...held })
  await must('POST', deployments, { ...workload('Deployment', 'held', {}, 1), ...held })
  world.cluster.settle()
  assert.ok((await must('DELETE', `${shop}/configmaps/held?dryRun=All`)).metadata.deletionTimestamp)
  await must('DELETE', shop)
  assert.is((await world.ask('GET', `${shop}/configmaps/plain`)).status, 404)
  assert.is((await world.ask('POST', `${shop}/configmaps`, named('late'))).status, 403)
  for (const path of [`${shop}/configmaps`, deployments, `${shop}/services`]) {
    await world.tend()
    assert.is((await must('GET', shop)).status.phase, 'Terminating')
    const object = await must('GET', `${path}/held`)
    await must('PUT', `${path}/held`, {
      ...object,
      metadata: { ...object.metadata, finalizers: [] },
    })
  }
  await world.tend()
  const { text, json } = await world.ask('GET', shop)
  assert.equal([json.details, text.at(-1)], [{ name: 'shop', kind: 'namespaces' }, '\n'])
})

inWorld('the answer to an update has the previous revision', async (_, must) => {
  const revisionOf = ({ metadata }) => metadata.annotations['deployment.kubernetes.io/revision']
  await must('POST', deployments, workload('Deployment', 'web', {}))
  const answer = await must('PUT', `${deployments}/web`, workload('Deployment', 'web', { a: 'b' }))
  assert.equal([answer, await must('GET', `${deployments}/web`)].map(revisionOf), ['1', '2'])
})

inWorld('the status of a quota repeats all its names', async (_, must) => {
  const hard = { pods: '50', services: '5' }
  const { status } = await must('POST', `${shop}/resourcequotas`, { ...named('q'), spec: { hard } })
  assert.equal(status, { hard, used: { pods: '0' } })
})

inWorld('a watch gets every write since its list', async (world, must) => {
  const maps = `${shop}/configmaps`
  await must('POST', maps, named('a'))
  const { resourceVersion } = (await must('GET', maps)).metadata
  await must('POST', '/api/v1/namespaces/default/configmaps', named('other'))
  await must('POST', maps, named('b'))
  await must('PUT', `${maps}/b`, { ...named('b'), data: { x: '1' } })
  for (const name of 'ab') await must('DELETE', `${maps}/${name}`)
  assert.equal(await world.watch(`${maps}?resourceVersion=${resourceVersion}`, 4), [
    'ADDED b',
    'MODIFIED b',
    'DELETED a',
    'DELETED b',
  ])
})

inWorld(
  'a pod shows the default account and tolerations, and can get more',
  async (world, must) => {
    world.cluster.changeNode('n1', { hasNeighbours: true })
    await must('POST', `${shop}/pods`, pod('a'))
    world.cluster.settle()
    const ids = () =>
      world.cluster
        .view()
        .allocations()
        .map(({ body }) => `${body.id} ${body.state}`)
    const before = ids()
    const [shown] = (
      await must('GET', `${shop}/pods?fieldSelector=spec.serviceAccountName=default`)
    ).items
    const same = await must('PUT', `${shop}/pods/a`, shown)
    assert.is(same.metadata.resourceVersion, shown.metadata.resourceVersion)
    shown.spec.tolerations.push({ key: 'gpu', operator: 'Exists' })
    assert.is((await must('PUT', `${shop}/pods/a`, shown)).spec.tolerations.length, 3)
    pass(world, 60_000)
    assert.equal(ids(), before)
  },
)

inWorld('a deletion has a lower version than the successor with that name', async (world, must) => {
  const labels = { app: 'db' }
  const template = { metadata: { labels }, spec: pod('db').spec }
  await must('POST', '/apis/apps/v1/namespaces/shop/statefulsets', {
    ...named('db'),
    spec: { serviceName: 'db', selector: { matchLabels: labels }, template },
  })
  pass(world, 5000)
  const path = `${shop}/pods`
  const { metadata } = await must('GET', path)
  const [{ body }] = world.cluster.view().allocations()
  world.cluster.apply({ type: 'stop-allocation', allocation: body.id })
  pass(world, 10_000)
  const query = `watch=1&timeoutSeconds=1&resourceVersion=${metadata.resourceVersion}`
  const response = await fetch(`${world.url}${path}?${query}`)
  pass(world, 2000)
  const [deleted, added] = (await response.text()).split('\n', 2).map((line) => JSON.parse(line))
  assert.equal([deleted.type, added.type], ['DELETED', 'ADDED'])
  const versionOf = ({ object }) => Number(object.metadata.resourceVersion)
  assert.ok(versionOf(deleted) < versionOf(added))
})

inWorld('a pod is not ready in the event of its deletion', async (world, must) => {
  await must('POST', `${shop}/pods`, pod('a'))
  world.cluster.settle()
  const { metadata, items } = await must('GET', `${shop}/pods`)
  await must('DELETE', `${shop}/pods/a?gracePeriodSeconds=0`)
  const query = `watch=1&timeoutSeconds=1&resourceVersion=${metadata.resourceVersion}`
  const response = await fetch(`${world.url}${shop}/pods?${query}`)
  pass(world, 2000)
  const { type, object } = await response.json()
  const readiness = ({ status }) => status.conditions.find((each) => each.type === 'Ready').status
  assert.equal([readiness(items[0]), type, readiness(object)], ['True', 'DELETED', 'False'])
})

inWorld(
  'an instance that awaits its rollout keeps its last image through a restart of the agent',
  async (world) => {
    const submit = (image, env = {}) =>
      world.cluster.submit({
        id: 'web',
        update: { manual: true },
        tasks: [{ name: 'main', docker: { image, inPlace: true }, env }],
      })
    for (const version of [['app:1'], ['app:2'], ['app:3', { A: 'b' }]]) {
      submit(...version)
      pass(world, 30_000)
    }
    world.cluster.agents.kill(world.cluster.view().self)
    world.cluster.start('n1')
    pass(world, 30_000)
    const tasks = world.cluster.running('web').flatMap(({ body }) => body.tasks)
    assert.equal(
      tasks.map(({ imageName, restarts }) => [imageName, restarts]),
      [['app:2', 1]],
    )
  },
)

inWorld('the column READY counts sidecars, and no other init containers', async (world, must) => {
  const { metadata, spec } = pod('a')
  const sidecar = { name: 'proxy', image: 'app', restartPolicy: 'Always' }
  await must('POST', `${shop}/pods`, { metadata, spec: { ...spec, initContainers: [sidecar] } })
  const initContainers = [{ name: 'setup', image: 'app' }]
  await must('POST', `${shop}/pods`, { ...named('b'), spec: { ...spec, initContainers } })
  pass(world, 20_000)
  const headers = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' }
  const { rows } = await (await fetch(`${world.url}${shop}/pods`, { headers })).json()
  assert.equal(
    rows.map(({ cells }) => cells[1]),
    ['2/2', '0/1'],
  )
})

test.run()
