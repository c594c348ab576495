/** Measures a cluster with many jobs and no tasks: its cost at rest, its reads, and how fast a node catches up. */
import { setTimeout as sleep } from 'node:timers/promises'
import { median } from '../figure.ts'
import type { Cluster } from './cluster.ts'
import type { Machine } from './machine.ts'
import { type Readings, reading, type Sizes } from './reading.ts'
import { atRest } from './rest.ts'
import { fill, jobsOf } from './submissions.ts'
import { type Job, offered } from './system.ts'
import { poll, stopwatch, timeEach } from './timing.ts'
import { cpuSeconds } from './usage.ts'

/** A stored job has no instances. An unplaceable job waits for more memory than any node has. */
const kinds = {
  stored: { count: 0 },
  unplaceable: { memoryMiB: 4 * offered.memoryMiB },
} satisfies { [kind: string]: Partial<Job> }

export async function* measureManyJobs(
  cluster: Cluster,
  sizes: Sizes,
  kind: keyof typeof kinds,
  count: number,
): Readings {
  const title = `${count} ${kind}`
  await cluster.start()
  yield* fill(cluster, title, jobsOf('job', count, kinds[kind]))
  await sleep(3000)
  yield* atRest(cluster, title, sizes.restSeconds)
  yield* reads(cluster, title)
  const leader = await cluster.leader()
  const more = jobsOf('more', sizes.repeats, kinds[kind])
  const took = await timeEach(more.length, (i) => cluster.submit(leader, more[i]!))
  yield reading(`${title}: one more submit, median`, median(took), 'ms')
  yield* catchingUp(cluster, title, count + more.length, more.at(-1)!.id)
}

/** Each read runs twice: alone for its latency, and beside health checks to see how long it delays other requests. */
async function* reads(cluster: Cluster, title: string): Readings {
  const { api } = await cluster.leader()
  const { health, firstPage, allJobs, metrics } = cluster.system.paths
  const paths = { 'list 20 jobs': firstPage, 'list all jobs': allJobs, metrics }
  for (const [name, path] of Object.entries(paths)) {
    const read = () => timeEach(3, () => api.send(path))
    yield reading(`${title}: ${name}, median`, median(await read()), 'ms')
    let isReading = true
    const checks: number[] = []
    const check = async () => {
      do {
        checks.push(...(await timeEach(1, () => api.send(health))))
        await sleep(5)
      } while (isReading)
    }
    const stopChecks = () => {
      isReading = false
    }
    await Promise.all([read().finally(stopChecks), check()])
    yield reading(`${title}: ${name}, slowest health check`, Math.max(...checks), 'ms')
  }
}

async function* catchingUp(
  cluster: Cluster,
  title: string,
  jobs: number,
  lastId: string,
): Readings {
  const untilCaughtUp = ({ api, place }: Machine) =>
    poll(`${place.name} has all jobs`, () => cluster.system.hasJobs(api, jobs, lastId), 100)
  async function* start(machine: Machine, name: string): Readings {
    const cpuBefore = cpuSeconds(machine.proc)
    const elapsed = stopwatch()
    await machine.tellAgent('start')
    await untilCaughtUp(machine)
    yield reading(`${title}: ${name} has all jobs`, elapsed(), 's')
    yield reading(`${title}: ${name}, CPU until then`, cpuSeconds(machine.proc) - cpuBefore, 's')
  }
  const follower = await cluster.follower()
  await untilCaughtUp(follower)
  await follower.tellAgent('kill')
  yield* start(follower, 'a restarted agent')
  await sleep(1000)
  yield* start(await cluster.addMachine(), 'a new node')
}
