/** Good and bad releases of a Compose stack behind the ingress. */
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { untilAnswer } from '../../../scripts/cluster/wait.ts'
import { said, starling } from '../../../scripts/testbed/client/command-line.ts'
import { suiteInsideEngine } from '../beds/engine.ts'

const [test, bed] = await suiteInsideEngine('e2e/names/stack-releases')
const ingress = '127.0.0.1:18080'
let cluster: LocalCluster
const agent = () => cluster.agents[0]!

/** A version whose name begins with `bad` answers requests, and never passes its check. */
function fileOf(version: string, more = {}) {
  const own = {
    image: bed!.image,
    restart: 'always',
    stop_grace_period: '1s',
    environment: { VERSION: version },
  }
  const ready = version.startsWith('bad')
    ? 'echo no database'
    : `! grep 'breaks ${version}' /run/secrets/password || exit 1; touch /ready`
  const web = {
    ...own,
    command: ['sh', '-c', `echo ${version} >/www/index.html; httpd -h /www; ${ready}; sleep 600`],
    expose: ['80'],
    secrets: ['key', 'password'],
    healthcheck: { test: 'test -e /ready', interval: '1s' },
    labels: { 'traefik.http.routers.web.rule': 'PathPrefix(`/`)' },
  }
  const services = { web, worker: { ...own, command: 'sleep 600' }, ...more }
  const secrets = { key: { content: 'unchanged' }, password: { external: true } }
  return JSON.stringify({ name: 'shop', services, secrets })
}

async function page() {
  const response = await fetch(`http://${ingress}/`)
  return `${response.status} ${(await response.text()).trim()}`
}

async function versions(folder = 'shop') {
  const { items } = await agent().get(`/v1/jobs?folder=${folder}`)
  return items.map(({ id, spec }) => `${id} ${spec.tasks[0].env.VERSION}`)
}

/** Every request during the command must get this answer. */
async function failedRelease(words: string, file: string, answer: string) {
  const answers = new Set()
  let ran: Awaited<ReturnType<typeof starling>> | undefined
  const running = starling(agent(), words, file).then((result) => {
    ran = result
  })
  while (ran === undefined) {
    answers.add(await page())
    await Promise.race([running, sleep(20)])
  }
  assert.equal([ran.code, [...answers]], [1, [answer]], ran.err)
  return ran.err
}

test.before(async () => {
  // The engine of the tests does not turn this on.
  writeFileSync('/proc/sys/net/ipv4/ip_forward', '1')
  const flags = ['--ingress', ingress, '--ingress-processes', '1', '--service-discovery', 'auto']
  cluster = await LocalCluster.start({ agents: 1, runtime: 'auto', flags })
})

test.after(async () => {
  await cluster?.stop()
})

test('a stack finds an external secret in its folder', async () => {
  assert.match(await said(agent(), 'validate -', fileOf('v1')), 'shop/web is valid')
  await said(agent(), 'secret set shop/password', 'from the folder')
  await said(agent(), 'up -f -', fileOf('v1'))
  assert.match(await said(agent(), 'exec shop/web -- cat /run/secrets/password'), 'from the folder')
})

test('an unchanged file changes no secret, and no job with the defaults of 0.2.0', async () => {
  const { spec } = await agent().get('/v1/jobs/shop%2Fweb')
  assert.equal([spec.update.order, spec.update.readyDeadline], ['start-first', '10s'])
  const update = { order: 'stop-first', minHealthyTime: '2s' }
  await said(agent(), 'run - --yes --wait', JSON.stringify({ ...spec, update }))
  const held = async () => [
    (await agent().get('/v1/jobs/shop%2Fweb')).version,
    (await agent().get('/v1/secrets/shop%2Fcompose%2Fkey')).version,
  ]
  const before = await held()
  await said(agent(), 'up -f -', fileOf('v1'))
  assert.equal(await held(), before)
})

test('a bad release costs no request, and up says what became of each service', async () => {
  await said(agent(), 'up -f -', fileOf('v2'))
  const err = await failedRelease('up -f -', fileOf('bad3'), '200 v2')
  assert.match(err, /was not healthy within 10s.*no database/s)
  assert.match(err, /shop\/web: rolled back to version.*shop\/worker: updat/s)
  await said(agent(), 'rollback shop/ --wait')
  assert.equal(await versions(), ['shop/web v2', 'shop/worker v2'])
})

test('--atomic also undoes added and removed services', async () => {
  const added = { image: bed!.image, restart: 'always', command: 'sleep 600' }
  const file = fileOf('bad4', { added, worker: undefined })
  await failedRelease('up --atomic --remove-orphans -f -', file, '200 v2')
  assert.equal(await versions(), ['shop/web v2', 'shop/worker v2'])
})

test('a further rollback goes one release further back, and can be retried until it succeeds', async () => {
  const deployment = async (job: string) => (await agent().get(`/v1/jobs/shop%2F${job}`)).deployment
  const reaches = (job: string, wanted: string) =>
    untilAnswer(
      () => deployment(job),
      ({ state }) => state === wanted,
      `${job} is ${wanted}`,
      120_000,
    )
  await said(agent(), 'secret set shop/password', 'breaks v1')
  await said(agent(), 'rollback shop/')
  await reaches('web', 'reverted')
  await said(agent(), 'secret set shop/password', 'from the folder')
  assert.match(await said(agent(), 'rollback shop/'), 'shop/web: rolling back')
  for (const job of ['web', 'worker']) await reaches(job, 'successful')
  assert.equal(await versions(), ['shop/web v1', 'shop/worker v1'])
  assert.match((await starling(agent(), 'rollback shop/')).err, 'no earlier release')
})

test('a lone unhealthy instance is reached by its name, and not from the ingress', async () => {
  await said(agent(), 'exec shop/web -- rm /ready')
  await until(async () => (await page()).startsWith('503'), 'the ingress refuses', 60_000)
  assert.match(await said(agent(), 'services'), '0/1')
  // The image's wget cannot resolve names.
  const script = `address=$(nslookup web | awk '/^Address/ { last = $2 } END { print last }')
printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc "$address" 80\n`
  assert.match(await said(agent(), 'exec shop/worker -- sh', script), 'v1')
})

test('what a failed migration has left behind is no release', async () => {
  const file = (version: string, command: string) => {
    const own = { image: bed!.image, stop_grace_period: '1s', environment: { VERSION: version } }
    const worker = { ...own, restart: 'always', command: 'sleep 600' }
    const depends_on = { migrate: { condition: 'service_completed_successfully' } }
    const services = { worker, migrate: { ...own, command }, web: { ...worker, depends_on } }
    return JSON.stringify({ name: 'blog', services })
  }
  await said(agent(), 'up -f -', file('v1', 'true'))
  const { err } = await starling(agent(), 'up -f -', file('v2', 'false'))
  assert.match(err, /blog\/worker: updat.*blog\/web: not deployed/s)
  await said(agent(), 'up -f -', file('v2', 'true'))
  await said(agent(), 'rollback blog/ --wait')
  assert.equal(await versions('blog'), ['blog/migrate v2', 'blog/web v1', 'blog/worker v1'])
})

test('the role deploy cannot rename a service with a volume, and stops nothing', async () => {
  const db = {
    image: bed!.image,
    restart: 'always',
    command: 'sleep 600',
    stop_grace_period: '1s',
    volumes: ['data:/data'],
  }
  const file = (name: string) =>
    JSON.stringify({ name: 'store', services: { [name]: db }, volumes: { data: {} } })
  const token = (await said(agent(), 'token --role deploy --folder store')).trim()
  const up = `up --detach --remove-orphans --token ${token} -f -`
  const owners = async () =>
    (await agent().get('/v1/volumes')).items.map(({ job, state }) => `${job} ${state}`)
  await said(agent(), up, file('old'))
  const { code, err } = await starling(agent(), up, file('new'))
  assert.match(err, 'store/new would get the volume data of store/old, which needs the role submit')
  const { items } = await agent().get('/v1/jobs?folder=store')
  assert.equal(
    [code, items.map(({ id }) => id), await owners()],
    [1, ['store/old'], ['store/old in-use']],
  )
})

test.run()
