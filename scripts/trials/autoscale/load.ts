/** Real requests against three agents: from 10 a second to 1,000 and back, and then to a job that sleeps. */

import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import * as assert from 'uvu/assert'
import type { Job } from '../../../node/api/jobs.ts'
import { type LocalAgent, until } from '../../cluster/cluster.ts'
import { TestBed } from '../../testbed/test-bed.ts'
import { patienceMs, say, web, write } from '../ingress/bed.ts'
import type { Tally } from './client.ts'

const program = fileURLToPath(new URL('./client.ts', import.meta.url))
const followMs = 15_000
/** Each rate lasts several cooldowns, so a count that flaps has the time for it. */
const holdMs = 35_000
const autoscale = { min: 1, max: 20, requests: 120, cooldown: '5s' }

const settings = `daemon off; master_process off; pid nginx.pid; error_log stderr;
events { worker_connections 8000; }
http { access_log off; server { listen {starling.host}:{starling.port.http}; return 200 one; } }`

/** Nine instances of Node.js need most of a core for these requests, which a busy machine does not have. */
function job(min: number) {
  const services = [{ name: 'web', port: 'http', listen: 80, routes: [{ host: 'shop.test' }] }]
  const { tasks, ...rest } = web('one', [], { autoscale: { ...autoscale, min }, services })
  const nginx = {
    process: { command: ['nginx', '-p', '.', '-c', 'nginx.conf'] },
    files: [{ path: 'nginx.conf', text: settings }],
    stopSignal: 'SIGQUIT',
  }
  return { ...rest, tasks: [{ ...tasks[0], ...(process.env.SERVER !== 'node' && nginx) }] }
}

/**
 * `way` is a proxy of the ingress, or `address` for that of the service. Each agent has a host of its own, and the
 * client is on the last one, so no request can leave them.
 */
export async function tryLoad(way: string): Promise<void> {
  const bed = new TestBed({ agents: 3 })
  const { cluster } = bed
  try {
    const ingress = [
      '--ingress',
      '127.0.0.1:8080',
      '--ingress-processes',
      '1',
      '--ingress-proxy',
      way,
    ]
    for (let i = 0; i < 2; i++) await cluster.add()
    const agent = await cluster.add(way === 'address' ? ['--names', 'auto'] : ingress)
    await cluster.whole()
    await write(agent, 'POST', '/v1/jobs', job(1))
    await until(async () => (await jobAt(agent)).proven === 1, 'it runs', patienceMs)
    const { address } = await agent.get<{ address: string }>('/v1/services/web')
    // The client has only 28,000 ports, and each closed connection would keep its own for a minute.
    await bed.outputOn(2, ['sh', '-c', 'echo 1 > /proc/sys/net/ipv4/tcp_tw_reuse'])
    const place =
      way === 'address'
        ? [address, '80', process.env.CONNECTIONS ?? 'kept']
        : ['127.0.0.1', '8080', 'kept']
    const client = bed.spawnOn(2, [process.execPath, program, ...place], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
    const setRate: SetRate = async (rate) => {
      client.send(rate)
      return (await once(client, 'message'))[0]
    }
    const followed = await spike(agent, setRate)
    await write(agent, 'PUT', '/v1/jobs/web', job(0))
    await wakings(agent, setRate)
    judge(followed)
  } finally {
    await bed.stop()
  }
}

type SetRate = (rate: number) => Promise<Tally>

function jobAt(agent: LocalAgent): Promise<Job> {
  return agent.get<Job>('/v1/jobs/web')
}

type Followed = Record<'up' | 'down', { afterMs: number; counts: number[] }>

async function spike(agent: LocalAgent, setRate: SetRate): Promise<Followed> {
  await setRate(10)
  await pause(5000)
  await setRate(1000)
  // Eight instances are within the tolerance of a tenth.
  const up = await watch(agent, (instances) => instances >= 8 && instances <= 10)
  await setRate(10)
  const down = await watch(agent, (instances) => instances === 1)
  const tally = await settled(setRate)
  for (const [name, { afterMs, counts }] of Object.entries({ up, down }))
    say(
      `     ${name}: right after ${(afterMs / 1000).toFixed(1)} s, with the counts ${counts.join(', ')}`,
    )
  say(`     ${JSON.stringify(tally)}`)
  assert.equal(tally.failures, {})
  return { up, down }
}

function judge({ up, down }: Followed): void {
  assert.equal(
    up.counts,
    up.counts.toSorted((a, b) => a - b),
    'it has flapped',
  )
  assert.equal(
    down.counts,
    down.counts.toSorted((a, b) => b - a),
    'it has flapped',
  )
  assert.ok(Math.max(up.afterMs, down.afterMs) <= followMs, 'it has followed too slowly')
}

/** Returns from when on the healthy instances and the count were right until the end, and all counts. */
async function watch(agent: LocalAgent, isRight: (instances: number) => boolean) {
  const begunAt = performance.now()
  const seen = { afterMs: 0, counts: [] as number[] }
  let wasRight = false
  while (performance.now() - begunAt < holdMs) {
    const { count, healthy } = await jobAt(agent)
    if (count !== seen.counts.at(-1)) seen.counts.push(count)
    if (!wasRight) seen.afterMs = performance.now() - begunAt
    wasRight = isRight(count) && isRight(healthy)
    await pause(250)
  }
  return seen
}

async function settled(setRate: SetRate): Promise<Tally> {
  const isOver = ({ sent, answered, failures }: Tally) =>
    sent === Object.values(failures).reduce((sum, each) => sum + each, answered)
  await until(async () => isOver(await setRate(0)), 'all requests have ended', patienceMs)
  return setRate(0)
}

/** Requests come when it has slept for a while, and in the moment in which its last instance is being stopped. */
async function wakings(agent: LocalAgent, setRate: SetRate): Promise<void> {
  for (const sleptMs of [4000, 0]) {
    await until(async () => (await jobAt(agent)).count === 0, 'it sleeps', patienceMs)
    await pause(sleptMs)
    const { answered } = await setRate(20)
    const tookMs = await until(
      async () => (await setRate(20)).answered > answered,
      'it answers',
      patienceMs,
    )
    say(
      `     woken after ${sleptMs / 1000} s of sleep: the first answer came after ${Math.round(tookMs)} ms`,
    )
    assert.equal((await settled(setRate)).failures, {})
  }
}
