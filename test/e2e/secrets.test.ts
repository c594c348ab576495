/**
 * S10: a secret is in clear only in the tasks that asked for it. Three real agents run a job with a secret, and then
 * its value is looked for wherever it must not be. The job has a plain variable too, which must be found in the same
 * places: so the search itself is known to work.
 */
import { createHash, randomBytes } from 'node:crypto'
import {
  existsSync,
  globSync,
  lstatSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
} from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { allocationsOf } from '../../scripts/testbed/client/allocations.ts'
import { said, says } from '../../scripts/testbed/client/command-line.ts'
import { runningOf, untilAgreed } from '../../scripts/testbed/client/shapes.ts'

const secrets = suite('e2e/secrets')
const agentCount = 3
const boundMs = 60_000
const value = randomBytes(24).toString('hex')
const control = randomBytes(24).toString('hex')
let cluster: LocalCluster
const agent = (i: number) => cluster.agents[i]!

secrets.before(async () => {
  cluster = new LocalCluster({ agents: agentCount, cpu: 1000, memory: 1024 })
  for (let i = 0; i < agentCount; i++) {
    const record = join(cluster.directory, `n${i + 1}.record`)
    await cluster.add(['--record', record, '--log-level', 'trace'])
  }
  await cluster.fill()
})

secrets.after(async () => {
  await cluster?.stop()
})

const hashOf = (text: string) => createHash('sha256').update(text).digest('hex')
/** Both the task and its check tell the hash of the value that they have. */
const tellHash = 'printf %s "$PASSWORD" | sha256sum'
const keyFile = 'conf/key'
const env = { PASSWORD: { secret: 'shop/db' }, CONTROL: control }

function job(version: string, count = agentCount): string {
  const process = { command: ['sh', '-c', `${tellHash}; exec sleep 3600`] }
  const checks = [
    { type: 'command', command: ['sh', '-c', `${tellHash} >checked`], interval: '200ms' },
  ]
  const task = { name: 'main', process, checks, stopGrace: '1s' }
  const update = { minHealthyTime: '1s', parallel: agentCount }
  const constraints = [{ attribute: 'node.id', operator: 'unique' }]
  const files = [{ path: keyFile, text: 'key={starling.secret.shop/db}\n', onChange: 'nothing' }]
  const tasks = [{ ...task, files, env: { ...env, VERSION: version } }]
  return JSON.stringify({ id: 'shop/web', count, constraints, update, tasks })
}

secrets('a job waits for its secret, then has its value on every node', async () => {
  const unset = /secret shop\/db is not set: `starling secret set shop\/db`/
  assert.match(await said(agent(0), 'plan -', job('1')), unset)
  assert.match(await said(agent(0), 'run -', job('1')), unset)
  await says(agent(1), 'why shop/web', unset)
  await said(agent(2), 'secret set shop/db', `${value}\n`)
  for (const each of [agent(0), agent(2)])
    await says(
      each,
      'events --type secret-changed',
      /^\S+ \S+ +secret-changed +shop\/db was set on n3\n$/,
    )
  await said(agent(0), 'run - --replace --wait --timeout 60s', job('1'))
  await untilAgreed(cluster.agents)
  const logs = await said(agent(1), 'logs shop/web')
  assert.is(logs.split(hashOf(value)).length - 1, agentCount, logs)
})

secrets('a task keeps its environment when its agent is killed and comes back', async () => {
  const [placed] = await runningOf(agent(2), 'shop/web')
  const host = cluster.agents.find(({ name }) => name === placed!.node)!
  await host.kill()
  const checked = join(host.data, 'allocations', placed!.id, 'main/work/checked')
  rmSync(checked)
  host.start(['--record', join(cluster.directory, `${host.name}-again.record`)])
  const hash = () => (existsSync(checked) ? readFileSync(checked, 'utf8') : '')
  await until(() => hash().length > 64, 'the next agent has checked the task', boundMs)
  assert.is(hash().slice(0, 64), hashOf(value))
  await cluster.whole()
  const after = (await runningOf(host, 'shop/web')).find(({ id }) => id === placed!.id)
  assert.is(after?.tasks[0]?.pid, placed!.tasks[0]?.pid, 'it is the same process')
})

secrets('a file with a secret is in memory, and has its newest value', async () => {
  const [placed] = await runningOf(agent(0), 'shop/web')
  const host = cluster.agents.find(({ name }) => name === placed!.node)!
  const file = join(host.data, 'allocations', placed!.id, 'main/work', keyFile)
  assert.match(realpathSync(file), /^\/dev\/shm\//)
  assert.is(statSync(file).mode & 0o777, 0o400)
  for (const next of ['another value', value]) {
    await said(agent(1), 'secret set shop/db', `${next}\n`)
    await until(() => readFileSync(file, 'utf8') === `key=${next}\n`, 'it is written anew', boundMs)
  }
})

secrets('the failure of a snapshot command is reported without the secret', async () => {
  const snapshot = ['sh', '-c', 'echo "refused $PASSWORD"; exit 1']
  const tasks = [{ name: 'main', process: { command: ['sleep', '3600'] }, env, stopGrace: '1s' }]
  const volumes = [{ name: 'data', size: 1, copies: 1, snapshot }]
  await untilAgreed(cluster.agents)
  await said(agent(0), 'run -', JSON.stringify({ id: 'shop/store', volumes, tasks }))
  await says(agent(0), 'volumes', /ended with 1/)
  assert.match(await said(agent(0), 'volumes'), 'ended with 1: refused [redacted]')
  await said(agent(0), 'stop shop/store')
})

interface Place {
  readonly name: string
  readonly bytes: Buffer
}

/** As it is, and as it would be in bytes that are merely written in another way. */
function isIn({ bytes }: Place, text: string): boolean {
  const encoded = [0, 1, 2].map((shift) => {
    const whole = Buffer.from(' '.repeat(shift) + text).toString('base64')
    return whole.slice(shift === 0 ? 0 : 4, -4)
  })
  return [text, Buffer.from(text).toString('hex'), ...encoded].some((form) => bytes.includes(form))
}

/** All that the agents keep, with their logs and flight records, but for the key file. */
function files(): Place[] {
  const names = globSync('**/*', { cwd: cluster.directory }).filter(
    (name) => !name.endsWith('.key'),
  )
  return names.flatMap((name) => {
    const path = join(cluster.directory, name)
    return contentOf(name, path)
  })
}

/** Nothing for a file or a process that is gone by now, and for what is no file. */
function contentOf(name: string, path: string): Place[] {
  try {
    return lstatSync(path).isFile() ? [{ name, bytes: readFileSync(path) }] : []
  } catch {
    return []
  }
}

interface Paths {
  readonly [path: string]: { readonly get?: { readonly parameters: { readonly name: string }[] } }
}

/** What each agent answers to every question that its API description lists. */
async function answers(): Promise<Place[]> {
  const places: Place[] = []
  const [allocation] = await allocationsOf(agent(0), 'shop/web')
  const ids: { readonly [path: string]: string } = {
    '/v1/jobs': 'shop%2Fweb',
    '/v1/allocations': allocation!.id,
    '/v1/nodes': 'n1',
    '/v1/services': 'none',
    '/v1/secrets': 'shop%2Fdb',
  }
  for (const each of cluster.agents) {
    const { paths } = await each.get<{ paths: Paths }>('/openapi.json')
    for (const [path, { get }] of Object.entries(paths)) {
      if (get === undefined) continue
      const [resource = ''] = path.split('/{')
      const url = path.replace(/\{\w+\}/, ids[resource] ?? '')
      const known = get.parameters.map(({ name }) => name)
      const query = ['follow=false', 'tail=1000'].filter((each) =>
        known.includes(each.split('=')[0]!),
      )
      const answer = await each.request('GET', `${url}?${query.join('&')}`)
      const bytes = Buffer.from(await answer.arrayBuffer())
      places.push({ name: `${each.name} GET ${path}`, bytes })
    }
    const plan = await each.request('POST', '/v1/jobs/shop%2Fweb/plan', JSON.parse(job('3')))
    places.push({ name: `${each.name} plan`, bytes: Buffer.from(await plan.arrayBuffer()) })
  }
  return places
}

/** A file of each process on this machine. */
function processes(file: 'cmdline' | 'environ'): Place[] {
  const pids = readdirSync('/proc').filter((name) => /^[0-9]+$/.test(name))
  return pids.flatMap((pid) => contentOf(`process ${pid}`, `/proc/${pid}/${file}`))
}

function namesOf(places: readonly Place[], text: string): string[] {
  return places.filter((place) => isIn(place, text)).map(({ name }) => name)
}

secrets('the value is nowhere else', async () => {
  await said(
    agent(1),
    'run -',
    JSON.stringify({
      id: 'other',
      tasks: [{ name: 'main', process: { command: ['sleep', '3600'] } }],
    }),
  )
  await says(agent(1), 'ps other', /running/)
  await said(agent(1), 'run - --replace --wait --timeout 60s', job('2'))
  await untilAgreed(cluster.agents)
  await said(agent(0), 'scale shop/web 2 --wait')
  const places = [...files(), ...(await answers())]
  assert.equal(namesOf(places, value), [])
  assert.equal(namesOf(processes('cmdline'), value), [])

  const found = namesOf(places, control)
  const inEach = [
    /^n\d\/journal\//,
    /^n\d(-again)?\.record$/,
    /^n\d GET \/v1\/snapshot$/,
    /history$/,
  ]
  for (const place of inEach)
    assert.ok(found.filter((name) => place.test(name)).length >= agentCount, `${place}: ${found}`)
  const environments = processes('environ')
  // The plain variable tells them from the tasks of other clusters on this machine.
  const tasks = environments.filter(({ bytes }) => bytes.includes(`CONTROL=${control}`))
  assert.ok(tasks.length >= 2)
  assert.equal(
    namesOf(environments, value),
    tasks.map(({ name }) => name),
  )
})

secrets.run()
