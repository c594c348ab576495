/** A task names the address of a service that has no healthy instance. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { said } from '../../../scripts/testbed/client/command-line.ts'

const test = suite('e2e/jobs/missing-service')
const boundMs = 90_000
let cluster: LocalCluster

test.before(async () => {
  cluster = await LocalCluster.start({ agents: 1 })
})
test.after(async () => await cluster?.stop())

async function submit(job) {
  const answer = await cluster.agents[0].request('POST', '/v1/jobs', job)
  assert.ok(answer.ok, await answer.text())
}

function client(id, address) {
  const task = { name: 'main', process: { command: ['sh', '-c', 'test -n "$DB"'] } }
  const tasks = [{ ...task, env: { DB: address } }]
  return { id, type: 'batch', restart: { attempts: 0 }, tasks }
}

const stateOf = async (id) => (await cluster.agents[0].get(`/v1/jobs/${id}`)).state

test('it waits for a service that exists, and uses no attempt', async () => {
  const gate = join(cluster.directory, 'gate')
  const checks = [
    { type: 'command', command: ['test', '-e', gate], interval: '200ms', grace: '5m' },
  ]
  const task = { name: 'main', process: { command: ['sleep', '600'] }, ports: [{ name: 'sql' }] }
  await submit({ id: 'db', services: [{ name: 'db', port: 'sql' }], tasks: [{ ...task, checks }] })
  await submit(client('report', '{starling.service.db}'))
  const causeOf = async () =>
    (await cluster.agents[0].get('/v1/jobs/report/allocations')).items[0]?.tasks[0]?.cause
  const isDecided = async () =>
    (await causeOf())?.code === 'service-unavailable' || (await stateOf('report')) === 'failed'
  await until(isDecided, 'the task waits or fails', boundMs)
  assert.is((await causeOf()).message, 'waiting for a healthy instance of the service db')
  writeFileSync(gate, '')
  await until(async () => (await stateOf('report')) === 'complete', 'the task runs', boundMs)
})

test('it fails for a service that no job offers, even if it also names one that is down', async () => {
  const tasks = [{ name: 'main', process: { command: ['true'] }, ports: [{ name: 'http' }] }]
  await submit({ id: 'off', count: 0, services: [{ name: 'off', port: 'http' }], tasks })
  await submit(client('typo', '{starling.service.off} {starling.service.bd}'))
  await until(async () => (await stateOf('typo')) === 'failed', 'the task fails', boundMs)
})

test('its running clients keep the old address in their files, while other files change', async () => {
  const agent = cluster.agents[0]
  const setSecret = (value) => said(agent, 'secret set key', value)
  await setSecret('one')
  const seen = join(cluster.directory, 'seen')
  const script = 'while sleep 0.1; do echo $(cat key) $(cat url) >"$0.new"; mv "$0.new" "$0"; done'
  const files = [
    { path: 'url', text: '{starling.secret.key}@{starling.service.db}', onChange: 'nothing' },
    { path: 'key', text: '{starling.secret.key}', onChange: 'nothing' },
  ]
  const process = { command: ['sh', '-c', script, seen] }
  await submit({ id: 'web', tasks: [{ name: 'main', process, files }] })
  await until(() => existsSync(seen), 'the client runs', boundMs)
  const [, url] = readFileSync(seen, 'utf8').split(' ')
  assert.match(url, /^one@127[\d.]+:\d+$/m)
  await said(agent, 'stop db --wait')
  await setSecret('two')
  await until(() => readFileSync(seen, 'utf8').startsWith('two'), 'the key changes', boundMs)
  assert.is(readFileSync(seen, 'utf8'), `two ${url}`)
})

test('it finds a service that comes after the first 100 of its folder', async () => {
  const tasks = [
    { name: 'main', process: { command: ['sleep', '600'] }, ports: [{ name: 'http' }] },
  ]
  const offer = (id, count) =>
    submit({ id: `big/${id}`, count, services: [{ name: id, port: 'http' }], tasks })
  for (let i = 0; i < 100; i++) await offer(`idle-${i}`, 0)
  await offer('last', 1)
  await submit(client('big/report', '{starling.service.last}'))
  const hasEnded = async () => ['complete', 'failed'].includes(await stateOf('big%2Freport'))
  await until(hasEnded, 'the task ends', boundMs)
  assert.is(await stateOf('big%2Freport'), 'complete')
})

test.run()
