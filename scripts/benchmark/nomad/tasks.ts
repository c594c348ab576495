/** Measures clusters that run tasks: a large service, many batch jobs, and the failover after a power-off. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from './cluster.ts'
import { type Readings, reading, type Sizes } from './reading.ts'
import { atRest } from './rest.ts'
import { submitAll } from './submissions.ts'
import { jobOf } from './system.ts'
import { poll, stopwatch } from './timing.ts'
import { agentProcesses, availableMiB, sum } from './usage.ts'

/** A new cluster finishes its own start in this time. */
const headStartMs = 2000

export async function* measureService(cluster: Cluster, sizes: Sizes): Readings {
  const { marks, system, machines } = cluster
  const count = sizes.instances
  const title = `service of ${count}`
  requireMemoryFor(count)
  await cluster.start()
  await sleep(headStartMs)
  writeFileSync(join(marks.directory, 'index.html'), 'ok\n')
  const server = `exec busybox httpd -f -p $${system.variables.port} -h "${marks.directory}"`
  const job = jobOf('web', { count, script: marks.script('web', server), isChecked: true })
  const leader = await cluster.leader()
  const cpuBefore = cluster.cpuSeconds()
  const submittedAt = Date.now()
  await cluster.submit(leader, job)
  await poll('all instances run', () => marks.times('web').length >= count, 200)
  const runningAt = Math.max(...marks.times('web'))
  yield reading(`${title}: submit to all running`, (runningAt - submittedAt) / 1000, 's')
  yield reading(`${title}: CPU of the cluster until then`, cluster.cpuSeconds() - cpuBefore, 's')
  await untilHealthy(cluster, 'web', count)
  await sleep(Math.max(0, runningAt + sizes.calmSeconds * 1000 - Date.now()))
  yield* atRest(cluster, title, sizes.restSeconds)
  const processes = sum(machines.map(({ proc }) => agentProcesses(proc).length))
  yield reading(`${title}: processes of a node, without tasks`, processes / machines.length, '')
}

export async function* measureBatch(cluster: Cluster, { batchJobs: count }: Sizes): Readings {
  const { marks, system } = cluster
  // The first jobs end before the last ones start.
  requireMemoryFor((count * 2) / 3)
  await cluster.start()
  await sleep(headStartMs)
  const ids = Array.from({ length: count }, (_, i) => `batch-${i}`)
  const jobs = ids.map((id) => jobOf(id, { type: 'batch', script: marks.script(id, 'exit 0') }))
  const { api } = await cluster.leader()
  const cpuBefore = cluster.cpuSeconds()
  const elapsed = stopwatch()
  await submitAll(cluster, jobs)
  await poll('all jobs have run', () => marks.times('batch').length >= count, 100)
  await poll('all jobs are complete', async () => (await system.completeJobs(api)) >= count, 200)
  yield reading(`${count} batch jobs: submit to all complete`, elapsed(), 's')
  const cpuMs = 1000 * (cluster.cpuSeconds() - cpuBefore)
  yield reading(`${count} batch jobs: CPU of the cluster per job`, cpuMs / count, 'ms')
}

export async function* measureFailover(cluster: Cluster): Readings {
  const { marks } = cluster
  const count = 12
  await cluster.start()
  await sleep(headStartMs)
  await cluster.submit(await cluster.leader(), jobOf('web', { count, script: marks.script('web') }))
  await untilHealthy(cluster, 'web', count)
  const victim = await cluster.follower()
  const elsewhere = () => marks.times('web', victim.place.name)
  const lost = count - elsewhere().length
  if (lost === 0) throw new Error(`${victim.place.name} runs no instance`)
  const poweredOffAt = Date.now()
  victim.powerOff()
  await poll('all instances run on the other nodes', () => elsewhere().length >= count)
  const seconds = (Math.max(...elsewhere()) - poweredOffAt) / 1000
  yield reading(`failover: power-off to all ${count} running`, seconds, 's', `${lost} moved`)
}

async function untilHealthy(cluster: Cluster, id: string, count: number): Promise<void> {
  const { api } = await cluster.leader()
  const areHealthy = async () => (await cluster.system.healthyInstances(api, id)) >= count
  await poll('all instances are healthy', areHealthy, 500)
}

/** Nomad runs an executor and a log collector for each task. Together they take almost 60 MiB. */
function requireMemoryFor(tasks: number): void {
  const neededMiB = Math.ceil(1000 + 60 * tasks)
  if (availableMiB() < neededMiB) throw new Error(`this needs ${neededMiB} MiB of free memory`)
}
