/**
 * An agent whose disk is full: it says so, refuses what it could not keep, goes on with all the rest, and is itself
 * again when there is room. Its data directory is a small memory disk, which needs root.
 */
import { spawnSync } from 'node:child_process'
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { starling } from '../../scripts/testbed/client/command-line.ts'
import {
  agree,
  type ClusterShape,
  isProcess,
  isRunning,
  pidsOf,
  runningOf,
  settles,
  sleeper,
} from '../../scripts/testbed/client/shapes.ts'
import { skipIf } from '../skip.ts'

let cluster: LocalCluster
let folder: string
/** What there should be, job by job. */
const wanted: { [job: string]: number } = {}

function mountSmall(): string | undefined {
  if (process.platform !== 'linux') return 'a small disk needs Linux'
  if (process.getuid?.() !== 0) return 'a small disk needs root'
  cluster = new LocalCluster({ agents: 3, cpu: 2000, memory: 2048 })
  folder = join(cluster.directory, 'n1')
  mkdirSync(folder)
  const { status, stderr, error } = spawnSync(
    'mount',
    ['-t', 'tmpfs', '-o', 'size=24m', 'tmpfs', folder],
    { encoding: 'utf8' },
  )
  if (status === 0) return undefined
  rmSync(cluster.directory, { recursive: true })
  return `no memory disk can be mounted: ${(error?.message ?? stderr).trim()}`
}

const unmount = () => spawnSync('umount', ['-l', folder])

const reason = mountSmall()
if (reason === undefined) process.once('exit', unmount)
const disk = skipIf(reason, suite('e2e/full-disk'))

disk.after(async () => {
  for (const agent of cluster.agents) {
    await agent.terminate()
    agent.killTasks()
  }
  unmount()
  await cluster.stop()
})

const small = () => cluster.agents[0]!
const other = () => cluster.agents[1]!

async function submit(to: LocalAgent, id: string, count: number, query = ''): Promise<Response> {
  const answer = await to.request('POST', `/v1/jobs${query}`, sleeper(id, count, { cpu: 50 }))
  if (answer.ok) wanted[id] = count
  return answer
}

const storageFailed = async () => (await small().get<ClusterShape>('/v1/cluster')).storageFailed

async function isRefused(answer: Response): Promise<void> {
  assert.is(answer.status, 507)
  assert.match(answer.headers.get('content-type') ?? '', 'application/problem+json')
  const { code, detail } = (await answer.json()) as { code: string; detail: string }
  assert.is(code, 'storage-failed')
  assert.match(detail, 'disk')
}

/** To the last byte. */
function fill(): void {
  const file = openSync(join(folder, 'ballast'), 'a')
  for (let size = 1024 * 1024; size >= 1; size /= 2)
    try {
      for (;;) if (writeSync(file, Buffer.alloc(size, 1)) < size) break
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
    }
  closeSync(file)
}

disk('three agents, one of them on a small disk', async () => {
  for (let i = 0; i < 3; i++) await cluster.add()
  await cluster.whole()
  await until(() => agree(cluster.agents), 'each knows what the others have', 30_000)
})

disk('what cannot be kept is refused, everything else goes on', async () => {
  await submit(other(), 'steady', 6)
  await submit(other(), 'ends', 6)
  await settles(cluster.agents, wanted, 20_000)
  const mine = (await runningOf(other(), 'steady')).filter(({ node }) => node === 'n1')
  assert.ok(mine.length > 0)
  // The last page of the journal has some room still: for jobs of which nothing is to be started there.
  let tries = 0
  const isFull = async () => {
    // The agent may have deleted a file since the last time.
    fill()
    return (await submit(small(), `last-${tries++}`, 0)).status === 507
  }
  await until(isFull, 'writes are refused', 20_000)
  assert.ok(await storageFailed())
  await isRefused(await submit(small(), 'refused', 1))
  await isRefused(await small().request('POST', '/v1/jobs/steady/scale', { count: 1 }))
  await isRefused(await small().request('DELETE', '/v1/jobs/steady'))
  assert.is((await small().request('GET', '/v1/jobs/refused')).status, 404)
  const troubles = async (agent: LocalAgent, path: string) =>
    (await agent.get<{ troubles: string[] }>(path)).troubles.join('\n')
  assert.match(await troubles(small(), '/readyz'), 'the disk refuses writes')
  assert.match(await troubles(other(), '/v1/nodes/n1'), 'less than 1 GiB is free')
  const metrics = await (await small().request('GET', '/metrics')).text()
  assert.match(metrics, /^starling_storage_failed 1$/m)
  assert.ok(pidsOf(mine).every(isProcess))
})

disk('the others take jobs, leave it out, and are obeyed by it', async () => {
  const answer = await submit(other(), 'elsewhere', 4)
  assert.is(answer.status, 201)
  assert.is(((await answer.json()) as { copies: number }).copies, 2)
  const few = await other().request('POST', '/v1/jobs?w=3', sleeper('few', 1, { cpu: 50 }))
  assert.is(few.status, 503)
  assert.is(((await few.json()) as { code: string }).code, 'too-few-copies')
  wanted.few = 1
  await until(() => isRunning(other(), 'elsewhere', 4), 'it runs', 20_000)
  for (const { node } of await runningOf(other(), 'elsewhere')) assert.is.not(node, 'n1')
  assert.is((await other().request('DELETE', '/v1/jobs/ends')).status, 200)
  delete wanted.ends
  await settles(cluster.agents, wanted, 20_000)
  assert.ok(await storageFailed())
})

disk('it is itself again when there is room, and has lost nothing', async () => {
  rmSync(join(folder, 'ballast'))
  await until(async () => !(await storageFailed()), 'it recovers by itself', 15_000)
  assert.is((await submit(small(), 'after', 3)).status, 201)
  await settles(cluster.agents, wanted, 20_000)
  await small().kill()
  small().start()
  await cluster.whole()
  await settles(cluster.agents, wanted, 30_000)
})

const detailOf = async (path: string) => await (await small().request('GET', path)).text()

disk('an agent starts on a full disk with its reserve, and says so', async () => {
  await until(() => existsSync(join(folder, 'reserve')), 'the reserve is there', 30_000)
  await small().kill()
  fill()
  small().start()
  await cluster.whole()
  assert.match(await detailOf('/readyz'), 'the disk is full')
  await settles(cluster.agents, wanted, 30_000)
})

disk(
  'without a reserve it adopts its tasks, answers reads, and joins when there is room',
  async () => {
    const pids = small().taskPids()
    await small().kill()
    fill()
    small().start()
    const says = async () => /the disk refuses writes/.test(await detailOf('/readyz').catch(String))
    await until(says, 'it says why it is not ready', 60_000)
    await until(async () => (await small().request('GET', '/v1/jobs/steady')).ok, 'it knows jobs')
    await isRefused(await submit(small(), 'refused', 1))
    assert.match((await starling(small(), 'doctor')).out, 'the disk refuses writes')
    assert.ok(pids.length > 0 && pids.every(isProcess))
    rmSync(join(folder, 'ballast'))
    await cluster.whole()
    assert.is((await submit(small(), 'later', 1)).status, 201)
    await settles(cluster.agents, wanted, 60_000)
    assert.not.match(small().log(), 'the journal was damaged')
  },
)

disk('a log stays within its limit while the agent is dead or frozen', async () => {
  const gate = join(cluster.directory, 'flood')
  const script = `while :; do until rm ${gate}; do sleep 0.1; done 2>&-; yes | head -c 80000000; done`
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'n2' }]
  const tasks = [{ name: 'main', process: { command: ['sh', '-c', script] } }]
  await other().request('POST', '/v1/jobs', { id: 'flood', constraints, tasks })
  await until(() => isRunning(other(), 'flood', 1), 'it runs', 30_000)
  const allocation = other()
    .taskAllocations()
    .find((each) => each.startsWith('flood.'))!
  const log = join(other().data, 'allocations', allocation, 'main/stdout.log')
  const isLimited = (bytes: number) => () =>
    statSync(log).size >= bytes && statSync(log).blocks * 512 <= 33 * 2 ** 20
  process.kill(other().pid, 'SIGSTOP')
  writeFileSync(gate, '')
  await until(isLimited(80e6), 'the log is trimmed while the agent is frozen', 60_000).finally(() =>
    other().kill(),
  )
  writeFileSync(gate, '')
  await until(isLimited(160e6), 'the log is trimmed while the agent is dead', 60_000)
  const keeper = Number(readFileSync(join(other().data, 'log-keeper.pid'), 'utf8'))
  other().killTasks()
  await until(() => !isProcess(keeper), 'the keeper ends with the last task', 60_000)
})

disk.run()
