/** A connection to the API's service address leads to another agent while the node's own is down. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { usualRange } from '../../../protocol/discovery/address-range.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { run as starling } from '../../../scripts/testbed/client/command-line.ts'
import { whyNoNetBed } from '../../../scripts/testbed/netbed.ts'
import { TestBed } from '../../../scripts/testbed/test-bed.ts'
import { skipIf } from '../../skip.ts'

const test = skipIf(whyNoNetBed(), suite('e2e/machine/frozen-api'))
const boundMs = 90_000
const client = `const socket = net.connect(80, '${usualRange.api}')
  socket.on('error', () => undefined).on('close', () => process.exit())
  process.stdin.pipe(socket).pipe(process.stdout)`
let bed: TestBed

async function whileFrozen(agent, act) {
  agent.child.kill('SIGSTOP')
  try {
    await act()
  } finally {
    agent.child.kill('SIGCONT')
  }
}

test.after(async () => await bed?.stop())

test('it survives the return of the own agent, and ends when the other one freezes', async () => {
  bed = new TestBed({ agents: 2, flags: ['--names', 'auto'] })
  await bed.start()
  const [own, other] = bed.cluster.agents
  const tasks = [{ name: 'main', process: { command: ['sleep', '600'] } }]
  await own.request('POST', '/v1/jobs', { id: 'idle', type: 'system', tasks })
  await until(() => own.taskPids().length > 0, 'a task runs', boundMs)
  await other.kill()
  other.token = (await starling(`token --key ${bed.cluster.keyFile}`, {})).out.trim()
  other.start(['--api', `0.0.0.0:${new URL(other.api).port}`])
  const lookUp = `const resolver = new dns.Resolver()
    resolver.setServers(['${usualRange.resolver}'])
    resolver.resolveSrv('api.starling', (_, found) => process.exit(found?.length ? 0 : 1))`
  const knowsOther = async () => (await bed.execOn(0, [process.execPath, '-e', lookUp])).code === 0
  await until(knowsOther, 'service discovery knows the other API', boundMs, 250)
  await own.kill()
  const child = bed.spawnOn(0, [process.execPath, '-e', client], { stdio: 'pipe' })
  child.stdin.on('error', () => undefined)
  let received = ''
  child.stdout.on('data', (chunk) => {
    received += chunk
  })
  const hasEnded = () => child.exitCode !== null
  const isAnswered = async () => {
    received = ''
    child.stdin.write('HEAD /healthz HTTP/1.1\r\nhost: localhost\r\n\r\n')
    await until(() => received.endsWith('\r\n\r\n') || hasEnded(), 'an answer arrives', boundMs)
    return !hasEnded()
  }
  assert.ok(await isAnswered())

  // Its journal may still have the other agent as down.
  await whileFrozen(other, async () => {
    own.start()
    await until(async () => (await own.aliveCount()) === 1, 'the own agent runs alone', boundMs)
  })
  await bed.cluster.whole()
  assert.ok(await isAnswered(), 'the connection survives')

  await whileFrozen(other, () => until(hasEnded, 'the connection ends', boundMs))
})

test.run()
