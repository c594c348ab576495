/**
 * A file that five machines need and only one of them can download. The server gives 10 MB a second, so this says how
 * much longer the file takes to all of them than to the first.
 */

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { untilPrecisely } from '../cluster/wait.ts'
import { digestOfKnownFile } from '../testbed/known-file.ts'
import { whyNoNetBed } from '../testbed/netbed.ts'
import { TestBed } from '../testbed/test-bed.ts'
import { atMost, type Figure, median } from './figure.ts'

const server = new URL('../testbed/slow-server.ts', import.meta.url).pathname
const [machines, port, rate] = [5, 8000, 10_000_000]
/** One after the other they join at once, also on a busy machine. */
const staggerMs = 10_000

export async function benchDownloads(rounds: number): Promise<Figure[]> {
  const missing = whyNoNetBed()
  if (missing !== undefined) {
    process.stderr.write(`skipped: ${missing}\n`)
    return []
  }
  const bed = new TestBed({ agents: machines, staggerMs })
  try {
    await bed.start()
    const measured: Spread[] = []
    // Each round has a file of its own.
    for (let i = 0; i < rounds; i++) measured.push(await spread(bed, 100_000_000 + i))
    const ratio = median(measured.map(({ first, last }) => last / first))
    const times = measured.map(({ first, last }) => `${first.toFixed(1)} and ${last.toFixed(1)} s`)
    return [
      atMost(1.5, {
        name: `a file of 100 MB on all of ${machines} machines, beside the first`,
        value: ratio,
        unit: 'times',
        note: times.join('; '),
      }),
    ]
  } finally {
    await bed.stop()
  }
}

/** Seconds from the submission until the first machine has the file, and until the last one has. */
interface Spread {
  readonly first: number
  readonly last: number
}

async function spread(bed: TestBed, size: number): Promise<Spread> {
  const { cluster } = bed
  const command = [process.execPath, '--no-warnings', server, `${port}`, `${size}`, `${rate}`]
  const child = bed.spawnOn(0, command, { stdio: 'pipe' })
  await once(child.stdout!, 'data')
  const sha256 = digestOfKnownFile(size)
  const artifacts = [{ source: `http://127.0.0.1:${port}/file`, sha256 }]
  const task = { name: 'main', process: { command: ['sleep', '1000'] }, artifacts, stopGrace: '1s' }
  const places = cluster.agents.map(({ name }) =>
    join(cluster.directory, name, 'artifacts/files', sha256),
  )
  const begunAt = performance.now()
  const job = { id: `needs-${size}`, type: 'system', tasks: [task] }
  const answer = await cluster.agents[1]!.request('POST', '/v1/jobs', job)
  if (answer.status !== 201) throw new Error(await answer.text())
  const had = new Map<string, number>()
  const allHaveIt = (): boolean => {
    for (const place of places)
      if (!had.has(place) && existsSync(place)) had.set(place, (performance.now() - begunAt) / 1000)
    return had.size === places.length
  }
  await untilPrecisely(allHaveIt, 'all machines have the file', 600_000, 10)
  child.kill()
  await cluster.agents[1]!.request('DELETE', `/v1/jobs/${job.id}`)
  const times = [...had.values()]
  return { first: times[0]!, last: times.at(-1)! }
}
