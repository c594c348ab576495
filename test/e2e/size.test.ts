/** Real agents confirm the answer of `starling size`. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program } from '../../scripts/cluster/checkout.ts'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { agree, isRolledOut, sleeper } from '../../scripts/testbed/client/shapes.ts'

const test = suite('e2e/size')
const patienceMs = 180_000
const folder = mkdtempSync(join(tmpdir(), 'starling-size-'))
const jobs = [sleeper('web', 3, { cpu: 600 }), sleeper('worker', 2, { cpu: 100 })]
let cluster: LocalCluster | undefined

test.before(() => {
  for (const job of jobs) writeFileSync(join(folder, `${job.id}.json`), JSON.stringify(job))
})
test.after(async () => {
  await cluster?.stop()
  rmSync(folder, { recursive: true })
})

function size(...more: string[]) {
  const words = ['size', folder, '--machine', 'cpu=1000,memory=4Gi', '--seeds', '2', ...more]
  return spawnSync(program, words, { encoding: 'utf8' })
}

test('the planned nodes survive a loss, and one fewer do not', async () => {
  const { status, stdout, stderr } = size('--json')
  assert.is(status, 0, stderr)
  const { nodes, sizes } = JSON.parse(stdout)
  cluster = await LocalCluster.start({ agents: nodes, cpu: 1000, runtime: 'process' })
  const instances = () => cluster.running.flatMap((agent) => agent.taskAllocations())
  const loseNode = async () => {
    await until(() => instances().length === 5 && agree(cluster.running), 'all run', patienceMs)
    const hasWeb = (agent) => agent.taskAllocations().some((id) => id.startsWith('web'))
    await cluster.running.find(hasWeb).killMachine()
  }
  for (const job of jobs) assert.ok((await cluster.agents[0].request('POST', '/v1/jobs', job)).ok)
  for (const { id } of jobs)
    await until(() => isRolledOut(cluster.agents[0], id), `${id} is rolled out`, patienceMs)
  await loseNode()
  await loseNode()
  const { shortage } = sizes.find((each) => each.nodes === nodes - 1)
  const isShort = async () =>
    instances().length === 5 - shortage.instances &&
    JSON.stringify(await cluster.running[0].get('/v1/jobs/web/why')).includes(
      'insufficient-resources',
    )
  await until(isShort, 'the predicted instances lack resources', patienceMs)
})

test('a Compose file counts beside job files, and wrong options are refused', () => {
  const api = { image: 'api', deploy: { resources: { reservations: { cpus: '0.6' } } } }
  writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ name: 'shop', services: { api } }))
  const { stdout, stderr } = size()
  assert.match(stdout, /^5 nodes survive the loss of a node/, stdout + stderr)
  assert.match(size('--survive', 'zone', '--zones', '1').stderr, 'at least two zones')
  assert.match(
    size('--machine', 'cpu=500,memory=4Gi,gpus=1').stderr,
    /gpus is a label.*web needs cpu=600, and --machine has 500/s,
  )
  assert.match(size('--machine', 'cpu=500,memory=8').stderr, /^warning: .*8 MiB.*write 8Gi/)
  assert.match(size('--seeds', '0').stderr, /^error: seeds /)
})

test.run()
