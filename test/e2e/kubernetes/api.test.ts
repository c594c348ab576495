/**
 * The Kubernetes API of two real agents, in order. They have no Docker, so what manifests ask for waits, and the pods
 * that run are those of native jobs. `node scripts/trial.ts kubectl` has containers and a real client.
 */
import { randomBytes } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { constants, inflateRawSync } from 'node:zlib'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../node/compat/kubernetes/objects/object.ts'
import { type LocalAgent, LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { allocationsOf, logsOf, submit } from '../../../scripts/testbed/client/allocations.ts'
import { untilAgreed } from '../../../scripts/testbed/client/shapes.ts'
import { service, workload } from '../../../scripts/trials/kubectl/story.ts'
import { ask, boundMs, done, Informer, soon } from './client.ts'
import { givesPriority, killsWhatWillNotStop, limitsItsFolder, preempts } from './quotas.ts'

const api = suite('e2e/kubernetes')
let cluster: LocalCluster
const [a, b] = [() => cluster.agents[0]!, () => cluster.agents[1]!]
const core = '/api/v1/namespaces/default'
const deployments = '/apis/apps/v1/namespaces/default/deployments'
const named = (name: string, rest: object = {}) => ({ metadata: { name }, ...rest })
const namesIn = ({ items }: Fields): string[] => items.map(({ metadata }: Fields) => metadata.name)
const servicesOf = ({ spec }: Fields) => spec?.services.map(({ name }: Fields) => name).join()

api.before(async () => {
  cluster = await LocalCluster.start({ agents: 2 })
  for (const agent of cluster.agents)
    await soon(agent, '/api/v1/nodes', ({ items }) => items.length === 2)
})

api.after(() => cluster?.stop())

api('a Deployment is a job, and each side sees what the other does to it', async () => {
  await done(a(), 'POST', `${deployments}?dryRun=All`, workload('Deployment', 'web'))
  const created = await done(a(), 'POST', deployments, workload('Deployment', 'web'))
  await done(a(), 'POST', `${core}/services`, service('web'))
  await soon(b(), '/v1/jobs/web', (job) => servicesOf(job) === 'web')
  assert.is((await b().request('POST', '/v1/jobs/web/scale', { count: 3 })).status, 200)
  await soon(a(), `${deployments}/web`, ({ spec }) => spec.replicas === 3)
  assert.is((await ask(a(), 'PUT', `${deployments}/web`, created)).body.reason, 'Conflict')
  const containers = [{ name: 'main', image: 'app:2' }]
  await done(a(), 'PATCH', `${deployments}/web`, { spec: { template: { spec: { containers } } } })
  await soon(
    b(),
    '/v1/jobs/web',
    ({ spec, count }) => spec.tasks[0].docker.image === 'app:2' && count === 3,
  )
  await soon(b(), '/apis/apps/v1/replicasets', ({ items }) => items.length === 2)
  const { items } = await soon(
    b(),
    `${core}/pods?labelSelector=app=web`,
    (list) => list.items.length === 3,
  )
  assert.match(items[0].status.conditions[0].message, /docker/)
  await done(a(), 'DELETE', `${deployments}/web`, { dryRun: ['All'] })
  await done(a(), 'GET', `${deployments}/web`)
  await untilAgreed(cluster.agents)
  await b().request('DELETE', '/v1/jobs/web')
  await submit(b(), (await done(b(), 'GET', '/v1/stopped-jobs/web')).spec)
  assert.is((await done(b(), 'GET', `${deployments}/web`)).metadata.uid, created.metadata.uid)
  await b().request('DELETE', '/v1/jobs/web')
  await soon(a(), `${deployments}/web`, ({ reason }) => reason === 'NotFound')
})

const policy = '/apis/networking.k8s.io/v1/namespaces/default/networkpolicies'
const mismatched = workload('Deployment', 'x', { selector: { matchLabels: { app: 'y' } } })
const refused: [string, object, number, RegExp][] = [
  [deployments, mismatched, 422, /spec.template.metadata.labels: .*does not match/],
  [deployments, workload('Deployment', 'No'), 422, /metadata.name: Invalid value/],
  [
    `${deployments}?fieldValidation=Strict`,
    workload('Deployment', 'x', { replica: 1 }),
    400,
    /unknown field/,
  ],
  [
    deployments.replace('default', 'absent'),
    workload('Deployment', 'x'),
    404,
    /namespaces "absent"/,
  ],
  [`${core}/services`, service('web'), 409, /already exists/],
  ['/apis/apiextensions.k8s.io/v1/customresourcedefinitions', named('a.b'), 422, /spec.group/],
  [policy, named('closed'), 403, /cannot restrict/],
  [
    `${core}/secrets`,
    named('x', { data: { a: randomBytes(2 ** 20 + 1).toString('base64') } }),
    422,
    /may not be more than 1048576 bytes/,
  ],
]

api('a refusal says why, and what means nothing here is told', async () => {
  for (const [path, object, code, says] of refused) {
    const { status, body } = await ask(a(), 'POST', path, object)
    assert.is(status, code, body.message)
    assert.match(body.message, says)
  }
  assert.equal(namesIn(await done(a(), 'GET', deployments)), [])
  assert.match(
    (await ask(a(), 'POST', `${core}/resourcequotas`, named('small'))).warnings,
    /^299 - .*limits nothing/,
  )
  await done(a(), 'POST', `${core}/serviceaccounts`, named('robot'))
  assert.equal(namesIn(await done(a(), 'GET', `${core}/serviceaccounts`)), ['default', 'robot'])
})

/** All text on the disks of the agents, and what its base64 has in it if that is compressed. */
function textOnDisks(): string {
  const text = globSync(`${cluster.directory}/n?/**/*.log`)
    .map((path) => readFileSync(path, 'latin1'))
    .join()
  const inflated = (packed: string) => {
    try {
      return inflateRawSync(Buffer.from(packed, 'base64'), { finishFlush: constants.Z_SYNC_FLUSH })
    } catch {
      return ''
    }
  }
  const runs = text.match(/[\w+/]{100,}/g) ?? []
  return text + runs.flatMap((run) => [0, 1, 2].map((start) => inflated(run.slice(start)))).join()
}

api('a Secret comes back from every agent, however long, and is on no disk', async () => {
  const [value, control] = [0, 1].map(() => randomBytes(24).toString('base64')) as [string, string]
  await done(a(), 'POST', `${core}/secrets`, named('key', { data: { value } }))
  for (const name of ['one', 'two'])
    await done(
      a(),
      'POST',
      '/apis/coordination.k8s.io/v1/namespaces/default/leases',
      named(name, { spec: { holderIdentity: control } }),
    )
  await soon(b(), `${core}/secrets/key`, ({ data }) => data?.value === value)
  const found = textOnDisks()
  assert.equal([found.includes(control), found.includes(value)], [true, false])
  const name = 'sh.helm.release.v1.large.v1'
  for (const method of ['POST', 'PUT']) {
    const release = randomBytes(150_000).toString('base64')
    const object = { metadata: { name, labels: { owner: 'helm' } }, data: { release } }
    await done(a(), method, `${core}/secrets${method === 'PUT' ? `/${name}` : ''}`, object)
    await soon(b(), `${core}/secrets/${name}`, ({ data }) => data?.release === release)
  }
})

api('clients of two agents lose no update, and only one of them creates a name', async () => {
  const path = `${core}/configmaps/counter`
  const counter = named('counter', { data: { n: '0' } })
  const created = await Promise.all(
    cluster.agents.map((each) => ask(each, 'POST', `${core}/configmaps`, counter)),
  )
  assert.equal(created.map(({ status }) => status).sort(), [201, 409])
  await soon(a(), path, ({ data }) => data)
  await soon(b(), path, ({ data }) => data)
  const count = async (agent: LocalAgent) => {
    for (let added = 0; added < 5;) {
      const seen = await done(agent, 'GET', path)
      const { status } = await ask(agent, 'PUT', path, {
        ...seen,
        data: { n: String(+seen.data.n + 1) },
      })
      if (status === 200) added++
      else assert.is(status, 409)
    }
  }
  await Promise.all(cluster.agents.map(count))
  await soon(a(), path, ({ data }) => data.n === '10')
  await done(a(), 'DELETE', path, {})
})

const nativePods = `${core}/pods?labelSelector=starling/job=native`
const runningIn = (pods: Iterable<Fields>) =>
  [...pods].filter(
    ({ status, metadata }) => status.phase === 'Running' && !metadata.deletionTimestamp,
  )

api(
  'a native job keeps what Kubernetes cannot express, and its tasks get nothing here',
  async () => {
    const command = ['sh', '-c', 'echo $STARLING_TOKEN; exec sleep 600']
    const tasks = [{ name: 'main', process: { command }, stopSignal: 'SIGINT' }]
    await submit(a(), { id: 'native', priority: 70, tasks, update: { minHealthyTime: '0s' } })
    const edit = (change: object) => ({
      spec: { template: { spec: { containers: [{ name: 'main', ...change }] } } },
    })
    assert.is(
      (await ask(a(), 'PATCH', `${deployments}/native`, edit({ image: 'app:1' }))).status,
      422,
    )
    await done(a(), 'PATCH', `${deployments}/native`, edit({ env: [{ name: 'A', value: '1' }] }))
    await done(a(), 'PATCH', `${deployments}/native/scale`, { spec: { replicas: 2 } })
    const { spec, count } = await done(a(), 'GET', '/v1/jobs/native')
    const [{ env, stopSignal, process }] = spec.tasks
    assert.equal(
      [count, spec.priority, env, stopSignal, process],
      [2, 70, { A: '1' }, 'SIGINT', { command }],
    )
    const isThrough = ({ status }: Fields) =>
      [status.replicas, status.updatedReplicas, status.availableReplicas].join() === '2,2,2'
    await soon(a(), `${deployments}/native`, isThrough)
    const running = (await allocationsOf(a(), 'native')).findLast(
      ({ state }) => state === 'running',
    )!
    await until(
      async () => (await logsOf(a(), running)).includes('task:'),
      'it tells its token',
      boundMs,
    )
    const authorization = `Bearer ${(await logsOf(a(), running)).trim()}`
    await done(a(), 'GET', '/v1/jobs', undefined, { authorization })
    assert.is(
      (await ask(a(), 'GET', `${core}/secrets/key`, undefined, { authorization })).body.reason,
      'Forbidden',
    )
    assert.is(
      (await ask(a(), 'DELETE', `${core}/secrets/key`, {}, { origin: 'http://other.example' }))
        .status,
      403,
    )
  },
)

api('a watch tells only what is new, and misses no deletion at another agent', async () => {
  const maps = `${core}/configmaps?labelSelector=!out`
  for (const name of ['deleted', 'left', 'stays'])
    await done(a(), 'POST', `${core}/configmaps`, named(name))
  await done(a(), 'POST', `${core}/configmaps`, {
    metadata: { name: 'never', labels: { out: '' } },
  })
  const page = await done(a(), 'GET', `${maps}&limit=2`)
  const last = await done(a(), 'GET', `${maps}&limit=2&continue=${page.metadata.continue}`)
  const listed = { ...last, items: [...page.items, ...last.items] }
  const [here, there] = [new Informer(listed), new Informer(listed)]
  await done(a(), 'DELETE', `${core}/configmaps/deleted`, {})
  await done(a(), 'PATCH', `${core}/configmaps/left`, { metadata: { labels: { out: '' } } })
  await done(a(), 'POST', `${core}/configmaps`, named('new'))
  await here.follow(a(), maps, () => here.objects.has('new'))
  const told = here.events.map(({ type, object }) => `${type} ${object.metadata.name}`)
  assert.equal(told, ['DELETED deleted', 'DELETED left', 'ADDED new'])
  await untilAgreed(cluster.agents)
  await there.follow(b(), maps, () => there.objects.has('new'))
  // That agent may lack the deleted object. It then answers 410, and the client lists again.
  assert.equal([...there.objects.keys()].sort(), ['new', 'stays'])
  assert.not(there.events.some(({ object }) => object.metadata.name === 'never'))
  const ancient = new Informer({ items: [], metadata: { resourceVersion: '1' } })
  await ancient.follow(b(), maps, () => ancient.events.length > 0)
  assert.is(ancient.events[0]!.object.code, 410)
})

api(
  'a budget holds back an eviction, and a watch at another agent hears of the pod that went',
  async () => {
    const listed = await soon(
      a(),
      nativePods,
      ({ items }) => items.length === 2 && runningIn(items).length === 2,
    )
    const [first, second] = namesIn(listed)
    const spec = { minAvailable: 1, selector: { matchLabels: { 'starling/job': 'native' } } }
    await done(
      a(),
      'POST',
      '/apis/policy/v1/namespaces/default/poddisruptionbudgets',
      named('one', { spec }),
    )
    const evict = (name: string | undefined) =>
      ask(a(), 'POST', `${core}/pods/${name}/eviction`, {})
    const answers = await Promise.all([first, second].map(evict))
    assert.equal(answers.map(({ status }) => status).sort(), [201, 429])
    const evicted = answers[0]!.status === 201 ? first! : second!
    await soon(b(), `${core}/pods/${evicted}`, ({ reason }) => reason === 'NotFound')
    const informer = new Informer(listed)
    await informer.follow(
      b(),
      nativePods,
      () => !informer.objects.has(evicted) && runningIn(informer.objects.values()).length === 2,
    )
  },
)

api('a ResourceQuota is the limit of its folder', () => limitsItsFolder(a(), b()))
api('a PriorityClass gives its priority, also if it comes late', () => givesPriority(a(), b()))
api('an urgent job stops the instance that its plan has named', () => preempts(a(), b()))
api('stop --kill ends tasks that take their time', () => killsWhatWillNotStop(a(), b()))

api('a Service and its Deployment find each other when their agents do', async () => {
  await b().kill()
  await done(a(), 'POST', `${core}/services`, service('apart'))
  await a().kill()
  b().start()
  await until(async () => (await b().aliveCount()) > 0, 'it answers', boundMs)
  await soon(b(), `${core}/services/apart`, ({ reason }) => reason === 'NotFound')
  await done(b(), 'POST', deployments, workload('Deployment', 'apart'))
  assert.is(servicesOf(await done(b(), 'GET', '/v1/jobs/apart')), '')
  a().start()
  await soon(b(), '/v1/jobs/apart', (job) => servicesOf(job) === 'apart')
})

api('an autoscaler is a field of its job, and has the load from any agent', async () => {
  const scalers = '/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers'
  const spec = {
    scaleTargetRef: { kind: 'Deployment', name: 'idle' },
    minReplicas: 2,
    maxReplicas: 4,
  }
  await done(a(), 'POST', scalers, named('idle', { spec }))
  await submit(a(), {
    id: 'idle',
    tasks: [{ name: 'main', process: { command: ['sleep', '600'] } }],
  })
  const isRead = ({ status }: Fields) =>
    status?.currentReplicas === 2 && status.currentCPUUtilizationPercentage === 0
  for (const agent of [a(), b()]) await soon(agent, `${scalers}/idle`, isRead)
  const scaled = await ask(b(), 'PATCH', `${deployments}/idle/scale`, { spec: { replicas: 9 } })
  assert.match(scaled.warnings, /stays 2/)
  await done(b(), 'DELETE', `${scalers}/idle`)
  await soon(a(), '/v1/jobs/idle', ({ spec, count }) => spec.autoscale === undefined && count === 2)
  await a().request('DELETE', '/v1/jobs/idle')
})

api('a namespace is a folder, and goes with all that is in it', async () => {
  await done(b(), 'POST', '/api/v1/namespaces', named('shop--eu'))
  await done(
    b(),
    'POST',
    deployments.replace('default', 'shop--eu'),
    workload('Deployment', 'cart'),
  )
  await done(
    b(),
    'POST',
    '/api/v1/namespaces/shop--eu/secrets',
    named('key', { stringData: { a: 'b' } }),
  )
  const inFolder = async () => {
    const lists = await Promise.all(
      ['jobs', 'secrets'].map((of) => done(b(), 'GET', `/v1/${of}?folder=shop/eu`)),
    )
    return lists.flatMap(({ items }) => items.map(({ id, name }: Fields) => id ?? name))
  }
  assert.equal(await inFolder(), ['shop/eu/cart', 'shop/eu/key.secret'])
  await done(b(), 'DELETE', '/api/v1/namespaces/shop--eu', {})
  assert.equal(await inFolder(), [])
  await done(b(), 'DELETE', '/api/v1/namespaces/shop--eu/secrets/key', {})
  assert.equal(namesIn(await done(b(), 'GET', '/api/v1/namespaces')), ['default', 'kube-system'])
})

api.run()
