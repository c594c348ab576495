/** `starling alerts` with a real agent, and one receiver of each type. */
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../scripts/testbed/client/command-line.ts'
import { sleeper } from '../../scripts/testbed/client/shapes.ts'

const test = suite('e2e/alerts')
const received = []
const server = createServer(async (request, response) => {
  const { url, method, headers } = request
  received.push({ url, method, headers, body: await text(request) })
  response.writeHead(url === '/wrong' ? 400 : 200).end(url)
})
let cluster: LocalCluster
const agent = () => cluster.agents[0]!
const urlOf = (path: string) => `http://127.0.0.1:${server.address().port}/${path}`

test.before(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  cluster = await LocalCluster.start({ agents: 1 })
})

test.after(async () => {
  await cluster?.stop()
  server.close()
})

test('a receiver has to accept a test message, and its URL is never shown', async () => {
  assert.match(
    (await starling(agent(), `alerts add slack ${urlOf('wrong')}`)).err,
    /status 400(?!.*wrong)/,
  )
  assert.match((await starling(agent(), `alerts add pager ${urlOf('x')}`)).err, 'ntfy')
  assert.match(await said(agent(), 'alerts'), /no problems.*no receivers/s)
  for (const type of ['slack', 'ntfy', 'alertmanager', 'heartbeat'])
    await said(agent(), `alerts add ${type} -`, urlOf(`hidden-${type}`))
  assert.is(received.at(-1).method, 'GET')
  assert.not.match(await said(agent(), 'alerts --json'), 'hidden')
})

test('concurrent changes of the receivers all take effect', async () => {
  const names = ['a', 'b', 'c', 'd']
  const change = (method: string, body?: object) =>
    Promise.all(names.map((name) => agent().request(method, `/v1/alerts/receivers/${name}`, body)))
  const count = async () => (await agent().get('/v1/alerts')).receivers.length
  const before = await count()
  for (let round = 0; round < 5; round++) {
    await change('PUT', { type: 'slack', url: urlOf('more') })
    assert.is(await count(), before + names.length)
    await change('DELETE')
    assert.is(await count(), before)
  }
})

test('a rollback reaches each receiver, and status and doctor name it', async () => {
  const good = sleeper('web', 1, {}, { update: { minHealthyTime: '0s', readyDeadline: '1s' } })
  await said(agent(), 'run - --wait', JSON.stringify(good))
  const checks = [{ type: 'command', command: ['sh', '-c', 'echo "<!channel>"; false'] }]
  const bad = { ...good, tasks: [{ ...good.tasks[0], checks }] }
  assert.is((await starling(agent(), 'run - --yes --wait', JSON.stringify(bad))).code, 1)
  const at = (path: string) => received.find((it) => it.url === path && it.body.includes('web'))
  const paths = ['/hidden-slack', '/hidden-ntfy', '/hidden-alertmanager/api/v2/alerts']
  await until(() => paths.every(at), 'all have the alert', 60_000)
  const [slack, ntfy, alertmanager] = paths.map(at)
  assert.match(JSON.parse(slack.body).text, /FIRING: Version 2.*&lt;!channel&gt;/)
  assert.is(ntfy.headers.priority, 'high')
  const [{ labels, annotations }] = JSON.parse(alertmanager.body)
  assert.equal([labels.alertname, labels.job], ['version-failed', 'web'])
  for (const verb of ['alerts', 'status', 'doctor --json'])
    assert.match((await starling(agent(), verb)).out, annotations.summary.slice(0, 40))
  await said(agent(), 'alerts rm slack')
  assert.not.match(await said(agent(), 'alerts'), 'slack')
})

test('an alert check reports the problem of a service, and leaves its instance alone', async () => {
  const file = `${cluster.directory}/problem`
  writeFileSync(file, 'missing replicas: 3')
  const command = ['sh', '-c', `! cat ${file}`]
  const check = {
    type: 'command',
    command,
    for: 'alert',
    grace: '0s',
    interval: '200ms',
    timeout: '1m',
  }
  const job = sleeper('store', 1, {}, { update: { minHealthyTime: '0s' } })
  job.tasks[0].checks = [check]
  await said(agent(), 'run - --wait', JSON.stringify(job))
  const alert = async () => (await agent().get('/v1/jobs/store')).alert
  await until(async () => (await alert()) === 'missing replicas: 3', 'it reports', 60_000)
  for (const verb of ['alerts', 'status store', 'doctor'])
    await says(agent(), verb, /missing\s+replicas:\s+3/)
  await agent().kill()
  rmSync(file)
  agent().start()
  await cluster.whole()
  await until(async () => (await alert()) === undefined, 'the next agent ends it', 60_000)
  const { items } = await agent().get('/v1/jobs/store/allocations')
  assert.equal(
    items.map(({ tasks }) => tasks[0].restarts),
    [0],
  )
})

test('a service that has only standbys is a problem until one of them takes over', async () => {
  const file = `${cluster.directory}/primary`
  const command = ['sh', '-c', `test $STARLING_SLOT = 0 -a -e ${file}`]
  const job = sleeper('pair', 2, {}, { update: { minHealthyTime: '0s' } })
  job.tasks[0].checks = [{ type: 'command', command, for: 'service', interval: '200ms' }]
  await said(agent(), 'run - --wait', JSON.stringify(job))
  for (const verb of ['alerts', 'status pair']) await says(agent(), verb, /are\s+standbys/)
  writeFileSync(file, '')
  const isOver = async () => (await agent().get('/v1/jobs/pair')).alert === undefined
  await until(isOver, 'it has a primary', 60_000)
})

test.run()
