/** Measures how fast a cluster accepts jobs that start no tasks. */
import { setTimeout as sleep } from 'node:timers/promises'
import { median, percentile } from '../figure.ts'
import type { Cluster } from './cluster.ts'
import { type Readings, reading, type Sizes } from './reading.ts'
import { type Job, jobOf } from './system.ts'
import { poll, stopwatch, timeEach } from './timing.ts'

const concurrency = 64
const attempts = 20

export async function* measureSubmissions(cluster: Cluster, { submissions }: Sizes): Readings {
  await cluster.start()
  await submitAll(cluster, jobsOf('warm-up', submissions / 4, { count: 0 }))
  await untilSettled(cluster)
  yield* fill(cluster, `${submissions} submissions`, jobsOf('job', submissions, { count: 0 }))
  yield* singleRequests(cluster, submissions / 2)
}

/** Sends each request so many times, one after the other. The first half only warms up. */
async function* singleRequests(cluster: Cluster, times: number): Readings {
  const leader = await cluster.leader()
  const jobs = jobsOf('single', times, { count: 0 })
  const requests = {
    'list 20 jobs': () => leader.api.send(cluster.system.paths.firstPage),
    'one submit': (i: number) => cluster.submit(leader, jobs[i]!),
  }
  for (const [name, send] of Object.entries(requests)) {
    const took = await timeEach(times, send)
    yield reading(`warmed up: ${name}, median`, median(took.slice(times / 2)), 'ms')
  }
}

export function jobsOf(prefix: string, count: number, changes: Partial<Job>): Job[] {
  return Array.from({ length: count }, (_, i) => jobOf(`${prefix}-${i}`, changes))
}

/** Starling has settled when its replicas agree, and Nomad when no evaluation is pending. */
export async function* fill(cluster: Cluster, title: string, jobs: readonly Job[]): Readings {
  const cpuBefore = cluster.cpuSeconds()
  const elapsed = stopwatch()
  const { took, retries } = await submitAll(cluster, jobs)
  const note = retries === 0 ? undefined : `${retries} retries`
  yield reading(`${title}: ${concurrency} at a time`, jobs.length / elapsed(), 'jobs/s', note)
  yield reading(`${title}: submit to answer, p99`, percentile(took, 99), 'ms')
  await untilSettled(cluster)
  yield reading(`${title}: until settled`, elapsed(), 's')
  const cpuMs = 1000 * (cluster.cpuSeconds() - cpuBefore)
  yield reading(`${title}: CPU of the cluster per job`, cpuMs / jobs.length, 'ms')
}

/** Sends the jobs to the nodes in turn. The milliseconds of a job include its retries. */
export async function submitAll(
  cluster: Cluster,
  jobs: readonly Job[],
): Promise<{ took: number[]; retries: number }> {
  const took: number[] = []
  let retries = 0
  let next = 0
  const submit = async (i: number, attempt: number): Promise<void> => {
    try {
      await cluster.submit(cluster.machines[i % cluster.machines.length]!, jobs[i]!)
    } catch (error) {
      if (attempt === attempts) throw error
      retries++
      await sleep(100)
      await submit(i, attempt + 1)
    }
  }
  const worker = async () => {
    for (let i = next++; i < jobs.length; i = next++) {
      const elapsed = stopwatch()
      await submit(i, 1)
      took.push(1000 * elapsed())
    }
  }
  // No worker may outlive a failure, because the next cluster has the same addresses.
  const ends = await Promise.allSettled(Array.from({ length: concurrency }, worker))
  for (const end of ends) if (end.status === 'rejected') throw end.reason
  return { took, retries }
}

function untilSettled({ system, machines }: Cluster): Promise<void> {
  return poll('the cluster has settled', () => system.isSettled(machines), 250)
}
