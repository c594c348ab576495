/** Open connections while agents are down. p1 calls, and has the ingress and the only relay. In order. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AccountTokens } from '../../../node/cluster/identity/account-token.ts'
import { loadIdentity } from '../../../node/cluster/identity/identity.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { namesProcesses } from '../../../scripts/cluster/names-processes.ts'
import { said } from '../../../scripts/testbed/client/command-line.ts'
import { nodes } from '../../../scripts/testbed/client/shapes.ts'
import type { HeldConnection } from '../../../scripts/testbed/mesh/held-connection.ts'
import { MeshBed, patienceMs, whyNoMeshBed } from '../../../scripts/testbed/mesh/mesh-bed.ts'
import { skipIf } from '../../skip.ts'

const outages = skipIf(whyNoMeshBed(), suite('e2e/mesh/agent-outages'))
const ingress = '198.51.100.1'
let bed: MeshBed
let tcp: HeldConnection[]
let others: HeldConnection[]
let direct: { host: string; port: number }
let tokens: { task: string; pod: string }

const allFlow = () => Promise.all([...tcp, ...others].map((each) => each.flows()))

async function seesDown(observer, name): Promise<void> {
  const isDown = async () =>
    (await nodes(bed.agent(observer))).some((each) => each.name === name && each.state === 'down')
  await until(isDown, `${observer} sees ${name} down`, patienceMs, 250)
}

outages.before(async () => {
  bed = new MeshBed()
  const oneSite = ['--labels', 'site=p']
  await bed.add('p1', ['--mesh', '--ingress', '0.0.0.0:80', '--ingress-ports', '7000-7001'])
  await bed.add('p2', ['--relay', 'off'])
  bed.net.udp('ra', 'off')
  await bed.add('a1', oneSite)
  await bed.net.whole()
  const services = [
    {
      name: 'sticky',
      port: 'echo',
      listen: 7,
      sessionAffinity: 'client-ip',
      routes: [{ port: 7000 }],
    },
    { name: 'packets', port: 'packets', listen: 7, routes: [{ port: 7001 }] },
  ]
  await bed.serve('p2', { services })
  for (const host of ['p1', 'a1']) await bed.serve(host)
  for (const host of bed.hosts) await bed.instance(host)
  await bed.allReach()
  tokens = await tokensOf('p2')
  const { endpoints } = await bed.agent('p1').get('/v1/services/p2-echo')
  direct = endpoints[0]
  tcp = [
    await bed.hold('p1', 'p2'),
    await bed.holdAt('p1', direct.host, direct.port),
    await bed.holdAt('p1', await bed.addressOf('sticky'), 7),
    await bed.holdAt('p3', ingress, 7000),
  ]
  others = [
    await bed.holdAt('p1', await bed.addressOf('packets'), 7, 'udp'),
    await bed.holdAt('p3', ingress, 7001, 'udp'),
    await bed.hold('p2', 'a1'),
  ]
})

outages.after(() => bed?.down())

outages('they survive a frozen agent at the callee', async () => {
  process.kill(bed.agent('p2').pid, 'SIGSTOP')
  await seesDown('p1', 'p2')
  await allFlow()
  process.kill(bed.agent('p2').pid, 'SIGCONT')
  await bed.net.whole()
  await allFlow()
})

outages('they survive a crash of the agent of the caller, the ingress and the relay', async () => {
  await bed.agent('p1').kill()
  await seesDown('p2', 'p1')
  await allFlow()
  bed.agent('p1').start()
  await bed.net.whole()
  await bed.allReach(['p1', 'p2'])
  await allFlow()
})

outages('they survive a crash and the return of the agent of the callee', async () => {
  await bed.agent('p2').kill()
  await seesDown('p1', 'p2')
  await allFlow()
  bed.agent('p2').start()
  await bed.net.whole()
  await bed.allReach(['p1', 'p2'])
  await allFlow()
})

/** Only containers get the token of a service account. So this signs one for the process, as its node would. */
async function tokensOf(host): Promise<{ task: string; pod: string }> {
  const agent = bed.agent(host)
  const { id: allocation } = await bed.instance(host)
  const variables = agent.taskPids().map((pid) => readFileSync(`/proc/${pid}/environ`, 'utf8'))
  const accounts = new AccountTokens({ ...(await loadIdentity(agent.data)), isTrusted: () => true })
  return {
    task: /STARLING_TOKEN=([^\0]+)/.exec(variables.join(''))![1],
    pod: accounts.sign({ namespace: 'default', name: 'default', allocation }),
  }
}

async function statusesAt(host): Promise<number[]> {
  const statusOf = async (path, token) => {
    const headers = { authorization: `Bearer ${token}`, connection: 'close' }
    return (await fetch(bed.agent(host).api + path, { headers })).status
  }
  return [await statusOf('/v1/nodes', tokens.task), await statusOf('/api', tokens.pod)]
}

outages('they end when the machine dies after its agent', async () => {
  await bed.agent('p2').kill()
  await seesDown('p1', 'p2')
  assert.not(tcp.some(({ hasEnded }) => hasEnded))
  bed.net.lose('p2', 100)
  await until(() => tcp.every(({ hasEnded }) => hasEnded), 'the connections end', 20_000)
  // A new connection fails too. The kernel alone would report ETIMEDOUT after two minutes.
  const dial = `net.connect(${direct.port}, '${direct.host}')
    .on('error', ({ code }) => process.stdout.write(code))`
  assert.is(await bed.on('p1', process.execPath, '-e', dial), 'ECONNABORTED')
  bed.net.lose('p2', 0)
})

outages(
  'tokens work at other agents while their own is down, until their job is deleted',
  async () => {
    for (const host of ['p1', 'a1']) {
      await seesDown(host, 'p2')
      assert.equal(await statusesAt(host), [200, 200], host)
    }
    await bed.agent('p1').request('DELETE', '/v1/jobs/p2')
    await until(async () => !(await statusesAt('p1')).includes(200), 'both are refused', patienceMs)
  },
)

const hostStateOf = (host) => bed.on(host, 'sh', '-c', 'ip address; ip route; nft list tables')

async function leavesNothing(host): Promise<void> {
  const agent = bed.agent(host)
  await until(() => !agent.isRunning, `the agent of ${host} exits`, patienceMs)
  assert.is(agent.child.exitCode, 2, agent.log().slice(-2000))
  assert.equal(agent.taskPids(), [])
  const isClean = async () => !/starling| 10\./.test(await hostStateOf(host))
  await until(isClean, `${host} has no host state`, patienceMs)
  const isQuiet = async () => !/:(4602|80|700.) /.test(await bed.on(host, 'ss', '-Htuln'))
  await until(isQuiet, `nothing listens on ${host}`, patienceMs)
}

outages('the firewall outlives the service discovery process', async () => {
  const { data } = bed.agent('p2')
  process.kill(namesProcesses(data)[0], 'SIGTERM')
  await until(() => namesProcesses(data).length === 0, 'it ends', patienceMs)
  assert.match(await hostStateOf('p2'), 'starling_mesh_')
})

outages(
  'a revoked node that crashes before its tasks end cleans up at its next start',
  async () => {
    const agent = bed.agent('a1')
    await said(bed.agent('p1'), 'nodes revoke a1 --yes')
    await until(
      async () => !(await hostStateOf('a1')).includes('starling-'),
      'its tunnel is gone',
      patienceMs,
    )
    await agent.kill()
    assert.is.not(agent.taskPids().length, 0)
    assert.match(await hostStateOf('a1'), 'starling_mesh_')
    agent.start()
    await leavesNothing('a1')
  },
)

outages('a duplicate ends what it has left running, and nothing of the original', async () => {
  const agent = bed.agent('p1')
  const startCopy = async (host, name) => {
    const data = join(bed.net.directory, name)
    cpSync(agent.data, data, { recursive: true, filter: (path) => !path.endsWith('.sock') })
    const key = join(bed.net.directory, 'p1.key')
    const words = [
      'agent',
      '--data',
      data,
      '--key',
      key,
      '--runtime',
      'process',
      '--listen',
      '0.0.0.0:4611',
    ]
    const [first, ...rest] = [...bed.net.wrap(host), agent.program, ...words]
    return spawn(first, rest, { stdio: 'ignore' })
  }
  assert.equal(await once(await startCopy('p1', 'beside'), 'exit'), [2, null])
  assert.match(await hostStateOf('p1'), /starling-.*starling_mesh_/s)
  assert.is.not(agent.taskPids().length, 0)

  await agent.kill()
  const copy = await startCopy('p3', 'elsewhere')
  await until(
    async () => (await hostStateOf('p3')).includes('starling_mesh_'),
    'the copy is up',
    patienceMs,
  )
  assert.match(await bed.on('p1', 'ss', '-Huln'), ':4601 ')
  agent.start(['--join', '198.51.100.3:4611'])
  await leavesNothing('p1')
  assert.match(await hostStateOf('p3'), 'starling_mesh_')
  copy.kill()
  await once(copy, 'exit')
})

outages.run()
