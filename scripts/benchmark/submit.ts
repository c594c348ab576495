/**
 * Measures how many jobs one agent of three accepts in a second, from 1, 64 and 1,000 clients. Each job is on
 * the disks of two nodes before it is acknowledged. For comparison it also measures small writes with an fsync on the
 * same disk.
 *
 * There are only three agents, because they and the client share the machine's cores, and each further agent gets a
 * copy by gossip. The jobs have a constraint that no node meets, so that no tasks run meanwhile.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalCluster } from '../cluster/cluster.ts'
import { atLeast, type Figure, percentile } from './figure.ts'
import { timeFsyncs } from './fsync.ts'

export async function benchSubmit(jobs: number): Promise<Figure[]> {
  const fsync = fsyncsPerSecond()
  const cluster = await LocalCluster.start({ agents: 3 })
  try {
    const url = `${cluster.agents[0]!.api}/v1/jobs`
    await submitAll(url, 'warm', 200, 16)
    const one = await submitAll(url, 'one', jobs, 1)
    const sentBefore = await messagesSent(cluster)
    const many = await submitAll(url, 'many', jobs, 64)
    const messages = (await messagesSent(cluster)) - sentBefore
    const crowd = await submitAll(url, 'crowd', jobs, 1000)
    return [
      { name: 'bare write + fsync, same disk', value: fsync, unit: '/s' },
      {
        name: `${jobs} jobs one after the other`,
        value: one.perSecond,
        unit: '/s',
        note: one.note,
      },
      atLeast(1000, {
        name: `${jobs} jobs, 64 at a time`,
        value: many.perSecond,
        unit: '/s',
        note: many.note,
      }),
      { name: 'messages of all agents for each of those jobs', value: messages / jobs, unit: '' },
      {
        name: `${jobs} jobs, 1000 at a time`,
        value: crowd.perSecond,
        unit: '/s',
        note: crowd.note,
      },
    ]
  } finally {
    await cluster.stop()
  }
}

/** Counts direct messages, and the copies of broadcasts that their authors send. */
async function messagesSent({ agents }: LocalCluster): Promise<number> {
  const counters = /^starling_(?:messages_sent|gossip_published_copies)_total (\d+)$/gm
  let sent = 0
  for (const agent of agents) {
    const metrics = await (await agent.request('GET', '/metrics')).text()
    for (const [, count] of metrics.matchAll(counters)) sent += Number(count)
  }
  return sent
}

function fsyncsPerSecond(): number {
  const directory = mkdtempSync(join(tmpdir(), 'starling-fsync-'))
  try {
    const took = timeFsyncs(directory, 300)
    return (1000 * took.length) / took.reduce((sum, ms) => sum + ms, 0)
  } finally {
    rmSync(directory, { recursive: true })
  }
}

async function submitAll(
  url: string,
  prefix: string,
  jobs: number,
  atOnce: number,
): Promise<{ perSecond: number; note: string }> {
  const agent = new Agent({ keepAlive: true, maxSockets: atOnce })
  const times: number[] = []
  let next = 0
  let copies = Number.POSITIVE_INFINITY
  const worker = async () => {
    for (let i = next++; i < jobs; i = next++) {
      const startedAt = performance.now()
      const answer = await post(agent, url, body(`${prefix}-${i}`))
      times.push(performance.now() - startedAt)
      copies = Math.min(copies, answer.copies)
    }
  }
  const startedAt = performance.now()
  await Promise.all(Array.from({ length: atOnce }, worker))
  const perSecond = jobs / ((performance.now() - startedAt) / 1000)
  agent.destroy()
  const [p50, p99] = [percentile(times, 50), percentile(times, 99)]
  const note = `p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms, at least ${copies} copies`
  return { perSecond, note }
}

function body(id: string): string {
  return JSON.stringify({
    id,
    tasks: [{ name: 'main', process: { command: ['sleep', '60'] } }],
    constraints: [{ attribute: 'node.name', operator: '=', value: 'nowhere' }],
  })
}

function post(agent: Agent, url: string, text: string): Promise<{ copies: number }> {
  return new Promise((resolve, reject) => {
    const headers = {
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(text),
    }
    const sent = request(url, { method: 'POST', agent, headers }, (response) => {
      let answer = ''
      response.setEncoding('utf8')
      response.on('data', (chunk: string) => {
        answer += chunk
      })
      response.on('end', () => {
        if (response.statusCode === 201) resolve(JSON.parse(answer))
        else reject(new Error(`${response.statusCode}: ${answer.slice(0, 300)}`))
      })
    })
    sent.on('error', reject)
    sent.end(text)
  })
}
