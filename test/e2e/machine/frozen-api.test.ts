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
const client = `net.connect(80, '${usualRange.api}')
  .on('data', () => process.stdout.write('answered'))
  .on('error', () => undefined)
  .write('GET /healthz HTTP/1.1\\r\\nhost: localhost\\r\\n\\r\\n')`
let bed: TestBed

test.after(async () => await bed?.stop())

test('it ends when that agent freezes', async () => {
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
  let isAnswered = false
  child.stdout.once('data', () => {
    isAnswered = true
  })
  await until(() => isAnswered, 'the other agent answers', boundMs)
  own.start()
  await bed.cluster.whole()
  assert.is(child.exitCode, null)
  other.child.kill('SIGSTOP')
  try {
    await until(() => child.exitCode !== null, 'the connection ends', boundMs)
  } finally {
    other.child.kill('SIGCONT')
  }
})

test.run()
