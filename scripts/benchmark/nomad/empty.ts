/** Measures a nearly empty cluster: its start, its cost at rest, the CLI, and the start of single jobs. */
import { execFileSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { median } from '../figure.ts'
import type { Cluster } from './cluster.ts'
import { type Readings, reading, type Sizes } from './reading.ts'
import { atRest } from './rest.ts'
import { jobOf } from './system.ts'
import { poll, stopwatch, timeEach } from './timing.ts'
import { childrenCpuSeconds } from './usage.ts'

export async function* measureEmpty(cluster: Cluster, sizes: Sizes): Readings {
  yield* start(cluster)
  await sleep(sizes.restSeconds * 1000)
  yield* atRest(cluster, 'idle', sizes.restSeconds)
  yield* commandLine(cluster, sizes.repeats)
  yield* singleJobs(cluster, sizes.repeats)
}

async function* start(cluster: Cluster): Readings {
  const { machines, system } = cluster
  const elapsed = stopwatch()
  await cluster.startAgents()
  await poll('all APIs answer', async () => {
    for (const { api } of machines) await api.send('/v1/nodes')
    return true
  })
  yield reading('start: until all APIs answer', elapsed(), 's')
  await poll('the cluster is ready', () => system.isReady(machines))
  const hasRetried = machines.some((machine) => machine.log().includes('error registering'))
  const note = hasRetried ? 'a client waited to retry its registration' : undefined
  yield reading('start: until all nodes are ready', elapsed(), 's', note)
  yield reading('start: CPU of a node', cluster.cpuSeconds() / machines.length, 's')
}

async function* commandLine(cluster: Cluster, repeats: number): Readings {
  const { system } = cluster
  const leader = await cluster.leader()
  for (let i = 0; i < 10; i++) await cluster.submit(leader, jobOf(`listed-${i}`, { count: 0 }))
  await sleep(1000)
  const env = { ...cluster.env, ...system.cliEnv(leader.place) }
  for (const [name, args] of Object.entries(system.commands)) {
    const run = () => execFileSync(system.program, args, { env, stdio: 'pipe', timeout: 60_000 })
    // The first run fills the caches.
    run()
    const cpuBefore = childrenCpuSeconds()
    const took = await timeEach(repeats, run)
    const cpu = childrenCpuSeconds() - cpuBefore
    yield reading(`CLI: ${name}, median`, median(took), 'ms')
    yield reading(`CLI: ${name}, CPU`, (1000 * cpu) / repeats, 'ms')
  }
}

async function* singleJobs(cluster: Cluster, repeats: number): Readings {
  const { marks } = cluster
  const leader = await cluster.leader()
  const answers: number[] = []
  const starts: number[] = []
  for (let i = 0; i <= repeats; i++) {
    const id = `single-${i}`
    const job = jobOf(id, { script: marks.script(id) })
    const submittedAt = Date.now()
    answers.push(...(await timeEach(1, () => cluster.submit(leader, job))))
    await poll('the task runs', () => marks.times(`${id}.`).length > 0)
    starts.push(marks.times(`${id}.`)[0]! - submittedAt)
    await sleep(200)
  }
  // The first job warms up the code.
  yield reading('one job: submit to answer, median', median(answers.slice(1)), 'ms')
  yield reading('one job: submit to running, median', median(starts.slice(1)), 'ms')
  yield reading('one job: submit to running, maximum', Math.max(...starts.slice(1)), 'ms')
}
