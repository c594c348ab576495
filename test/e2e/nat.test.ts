/**
 * Real agents in three sites: three public ones, two behind the NAT of an office, and one behind that of a shop. The
 * shop's node has the same private address as a2. In order, on one cluster.
 */
import { spawn, spawnSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, until } from '../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../scripts/testbed/client/command-line.ts'
import { runningOf } from '../../scripts/testbed/client/shapes.ts'
import { NatBed, type NatHost, whyNoNatBed } from '../../scripts/testbed/natbed.ts'
import { skipIf } from '../skip.ts'
import { web } from './names/web.ts'

const nat = skipIf(whyNoNatBed(), suite('e2e/nat'))
const patienceMs = 60_000
const sites = { p1: 'cloud', p2: 'cloud', p3: 'cloud', a1: 'office', a2: 'office', d1: 'shop' }
let bed: NatBed

nat.after(() => bed?.down())

const agent = (name: string): LocalAgent => bed.agents.find((each) => each.name === name)!

interface ShownNode {
  readonly id: string
  readonly name: string
  readonly keys: readonly string[]
  readonly relays?: readonly string[]
}

async function nodesAt(asked: string): Promise<ShownNode[]> {
  return (await agent(asked).get<{ items: ShownNode[] }>('/v1/nodes')).items
}

/** Resolves with their names, or with undefined if the node can be dialled. */
async function relaysOf(name: string, asked = 'a2'): Promise<string[] | undefined> {
  const nodes = await nodesAt(asked)
  const { relays } = nodes.find((each) => each.name === name)!
  return relays?.map((id) => nodes.find((each) => each.id === id)!.name).sort()
}

/** The names of the nodes that any running agent has ever declared down. */
function everDown(): string[] {
  const logs = bed.agents.filter(({ isRunning }) => isRunning).map((each) => each.log())
  return [...new Set([...logs.join().matchAll(/node (\w+) is down/g)].map(([, name]) => name!))]
}

async function causes(asked: string): Promise<string[]> {
  const { findings } = await agent(asked).get<{ findings: { cause: string }[] }>('/v1/doctor')
  const ofNetwork = /relay|nat|dialable|port-closed|reachable|address$|answer|stranger/
  return findings.map(({ cause }) => cause).filter((cause) => ofNetwork.test(cause))
}

function jobOn(node: string, id: string, script: string, more: object = {}): string {
  const constraints = [{ attribute: 'node.name', operator: 'like', value: node }]
  const tasks = [
    { name: 'main', process: { command: ['sh', '-c', script] }, stopGrace: '1s', ...more },
  ]
  return JSON.stringify({ id, constraints, tasks })
}

/** A request that goes from one NAT to the other. */
const execWorks = () => says(agent('a1'), 'exec greeter -- printenv STARLING_NODE', /^d1\n$/)

function onHost(host: NatHost, ...command: string[]): string {
  const [first, ...rest] = [...bed.wrap(host), ...command]
  return spawnSync(first!, rest, { encoding: 'utf8', timeout: 20_000 }).stdout.trim()
}

const caller = [
  process.execPath,
  '--no-warnings',
  new URL('./beds/caller.ts', import.meta.url).pathname,
]

nat('nodes behind NAT join with the usual command, and name two public relays', async () => {
  bed = new NatBed()
  for (const [host, site] of Object.entries(sites)) {
    const env = { STARLING_NAMES: host === 'a1' ? 'auto' : 'off' }
    await bed.add(host as NatHost, { flags: ['--labels', `site=${site}`], env })
  }
  await bed.whole()
  for (const name of ['a1', 'a2', 'd1']) {
    const hasTwo = async () => /^p\d,p\d$/.test(String(await relaysOf(name)))
    await until(hasTwo, `${name} has two relays`, patienceMs)
  }
  assert.is(await relaysOf('p1'), undefined)
  assert.match(onHost('a1', 'ss', '-Htn', 'state', 'established'), /192\.168\.1\.3:/)
  assert.not.match(await said(agent('a1'), 'join-command'), /--join 192\.168/)
  assert.equal(await causes('a1'), ['behind-nat'])
})

nat('placement, logs, exec and artifacts work from one NAT to the other', async () => {
  const [file, bytes] = [join(bed.directory, 'data'), randomBytes(8 * 2 ** 20)]
  writeFileSync(file, bytes)
  await said(agent('a1'), `push ${file}`)
  const sha256 = createHash('sha256').update(bytes).digest('hex')
  const artifacts = [{ sha256, destination: 'data' }]
  const job = jobOn('d1', 'greeter', 'sha256sum data; exec sleep 1000', { artifacts })
  await said(agent('a1'), 'run -', job)
  await says(agent('a1'), 'logs greeter', new RegExp(sha256))
  await execWorks()
})

nat('a volume moves from one NAT to the other', async () => {
  const script = 'cd "$VOLUME_DATA"; echo $STARLING_NODE >>seen; echo $(cat seen); exec sleep 1000'
  const job = JSON.parse(jobOn('d1', 'store', script))
  const volumes = [{ name: 'data', size: 8 }]
  const affinities = [{ attribute: 'node.name', value: 'd1' }]
  const more = { volumes, affinities, constraints: [], update: { minHealthyTime: '0s' } }
  await said(agent('a1'), 'run - --wait', JSON.stringify({ ...job, ...more }))
  await said(agent('a1'), 'volume move store a2 --wait')
  await says(agent('d1'), 'logs store', /d1 a2$/m)
})

nat("a router's new address is no death", async () => {
  bed.move('rd', 24)
  await execWorks()
  await bed.whole()
  assert.equal(everDown(), [])
})

nat('calls stay in their site, and an outage of 10 s ends no connection', async () => {
  const addressOf = async (id: string, count: number, on: string) => {
    await said(agent('p1'), 'run -', JSON.stringify(web(count, on, id)))
    const isHealthy = async () =>
      (await runningOf(agent('a1'), id).catch(() => [])).filter((each) => each.healthy).length ===
      count
    await until(isHealthy, `${id} is healthy`, patienceMs)
    const { address } = await agent('a1').get<{ address: string }>(`/v1/services/${id}`)
    const answers = () => /^\w\d$/.test(onHost('a1', ...caller, 'get', `http://${address}/`))
    await until(answers, `${id} answers`, patienceMs)
    return address
  }
  const [both, far] = await Promise.all([addressOf('both', 2, '?2'), addressOf('far', 1, 'p2')])
  const nodes = (await runningOf(agent('a1'), 'both')).map(({ node }) => node)
  assert.equal(nodes.sort(), ['a2', 'p2'])
  const poll = () => onHost('a1', ...caller, 'poll', `http://${both}/`, '20')
  await until(() => /^(a2\n?){20}$/.test(poll()), 'only a2 is called', patienceMs)

  const [first, ...rest] = [...bed.wrap('a1'), ...caller, 'hold', `http://${far}/held`]
  const held = spawn(first!, rest)
  let told = ''
  held.stdout.on('data', (piece) => {
    told += piece
  })
  await until(() => told !== '', 'the connection is open', patienceMs)
  bed.lose('ra', 100)
  await sleep(10_000)
  bed.lose('ra', 0)
  await execWorks()
  await bed.whole()
  assert.equal([told, everDown()], ['open\n', []])
  held.kill()
})

nat('a key that is rotated behind NAT reaches all nodes', async () => {
  const [before] = (await nodesAt('p1'))[0]!.keys
  await said(agent('d1'), 'keyring rotate --yes')
  const isDone = async () => (await nodesAt('p1')).every(({ keys }) => keys[0] !== before)
  await until(isDone, 'all use the new key', patienceMs)
})

nat('a relay that loses power is replaced, and nobody else is declared down', async () => {
  const [lost] = (await relaysOf('d1'))!
  bed.lose(lost as 'p1', 100)
  await agent(lost!).killMachine()
  const others = ['p1', 'p2', 'p3'].filter((each) => each !== lost)
  for (const name of ['a1', 'd1']) {
    const isReplaced = async () => String(await relaysOf(name)) === String(others)
    await until(isReplaced, `${name} uses ${others}`, patienceMs)
  }
  await execWorks()
  await until(() => everDown().includes(lost!), `${lost} is down`, patienceMs)
  await bed.whole()
  assert.equal(everDown(), [lost])
})

nat('the doctor warns of a single relay, after the other has turned relaying off', async () => {
  const [off, last] = (await relaysOf('d1'))!
  await agent(off!).terminate()
  agent(off!).start(['--relay', 'off'])
  await bed.whole()
  const isSingle = async () => String(await relaysOf('d1')) === last
  await until(isSingle, `d1 has only ${last}`, patienceMs)
  assert.match((await starling(agent('a1'), 'doctor')).out, `${last} is the only relay for`)
  await execWorks()
})

nat('a node finds out that its port is forwarded, and then that it needs no relay', async () => {
  const forward = 'insert rule ip router inward iifname eth0 tcp dport 4601 dnat to 192.168.1.3'
  const [first, ...rest] = [...bed.wrap('rd'), 'nft', forward]
  assert.is(spawnSync(first!, rest).status, 0)
  await agent('d1').terminate()
  agent('d1').start()
  const isTold = () => agent('d1').log().includes('They can at 198.51.100.24')
  await until(isTold, 'd1 is told what to advertise', patienceMs)
  await agent('d1').terminate()
  agent('d1').start(['--advertise', '198.51.100.24'])
  await until(async () => (await relaysOf('d1')) === undefined, 'd1 can be dialled', patienceMs)
  const relaysToo = async () => (await relaysOf('a1'))!.includes('d1')
  await until(relaysToo, 'd1 relays for a1', patienceMs)
})

nat.run()
