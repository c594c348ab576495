/** Tasks that use up a small memory disk, beside a neighbour that keeps writing. In order, on one agent. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { said, says } from '../../scripts/testbed/client/command-line.ts'
import { pidsOf, runningOf } from '../../scripts/testbed/client/shapes.ts'
import { skipIf } from '../skip.ts'

const mayMount = spawnSync('unshare', ['--mount', 'true']).status === 0
const test = skipIf(!mayMount && 'a small disk needs root', suite('e2e/disk-pressure'))
const mib = 2 ** 20
const manyFiles = 'for i in $(seq 60); do touch $(seq -f $$-$i-%g 100); sleep .3; done; sleep 99'
let cluster: LocalCluster
let agent: LocalAgent
let data: string
let neighbour: number[]

async function run(id: string, script: string, more: object = {}): Promise<void> {
  const tasks = [{ name: 'main', process: { command: ['sh', '-c', script] } }]
  await said(agent, 'run -', JSON.stringify({ id, tasks, ...more }))
}

const freeMib = (): number => (statfsSync(data).bavail * statfsSync(data).bsize) / mib

async function neighbourIsUnharmed(): Promise<void> {
  assert.equal(pidsOf(await runningOf(agent, 'neighbour')), neighbour)
}

test.before(async () => {
  cluster = new LocalCluster({ agents: 1, cpu: 2000, memory: 2048 })
  data = join(cluster.directory, 'n1')
  mkdirSync(data)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=200m,nr_inodes=3000', 'tmpfs', data])
  process.once('exit', () => spawnSync('umount', ['-l', data]))
  agent = await cluster.add()
  await cluster.whole()
  await run('neighbour', 'head -c 40M /dev/zero >held; while echo a >a && rm a; do sleep .1; done')
  await says(agent, 'status neighbour', /1 healthy/)
  neighbour = pidsOf(await runningOf(agent, 'neighbour'))
})

test.after(async () => {
  await agent.terminate()
  agent.killTasks()
  spawnSync('umount', ['-l', data])
  await cluster.stop()
})

test('a task that takes the inodes is named and evicted, and its files go', async () => {
  await run('files', manyFiles, { restart: { delay: '1m' } })
  await says(agent, 'status files', /evicted for using up the inodes/)
  await says(agent, 'doctor', /files was evicted/)
  await until(() => statfsSync(data).ffree > 2500, 'the inodes are free', 20_000)
  await said(agent, 'stop files --yes')
  await neighbourIsUnharmed()
})

test('nothing is evicted when another program fills the disk', async () => {
  writeFileSync(join(data, 'ballast'), Buffer.alloc(Math.floor(freeMib() - 15) * mib))
  await says(agent, 'doctor', /short of space, and neighbour is the job/)
  await neighbourIsUnharmed()
})

test('a writer that comes after that is evicted, though its neighbour has more', async () => {
  const script = 'trap "" TERM; for i in $(seq 99); do head -c 1M /dev/zero >>big; sleep .2; done'
  await run('writer', script, { restart: { delay: '1m' } })
  await says(agent, 'status writer', /evicted for using up the space/)
  await said(agent, 'stop writer --yes')
  await neighbourIsUnharmed()
  rmSync(join(data, 'ballast'))
})

test('a restarted agent offers what its volumes hold, and space that is freed later', async () => {
  const volumes = (size: number): object => ({ volumes: [{ name: 'data', size }] })
  await run('db', 'head -c 60M /dev/zero >$VOLUME_DATA/rows; echo written; sleep 999', volumes(60))
  await says(agent, 'logs db', /written/)
  await agent.kill()
  writeFileSync(join(data, 'ballast'), Buffer.alloc(40 * mib))
  agent.start()
  await cluster.whole()
  rmSync(join(data, 'ballast'))
  await run('second', 'sleep 999', volumes(70))
  await says(agent, 'ps second', /running/)
  const [{ capacity }] = (await agent.get('/v1/nodes')).items
  assert.ok(capacity.disk <= 160, `it offers ${capacity.disk} MiB, though the neighbour has 40`)
})

test('a volume keeps its data, and its instance does not restart to take the rest', async () => {
  const more = { volumes: [{ name: 'data', size: 1 }], restart: { delay: '1s' } }
  await run('keeper', `cd $VOLUME_DATA; touch kept; ${manyFiles}`, more)
  await says(agent, 'status keeper', /still short/)
  assert.ok(existsSync(globSync(join(data, 'volumes/*/data/kept'))[0]!))
  assert.ok(statfsSync(data).ffree > 100)
  await neighbourIsUnharmed()
})

test.run()
