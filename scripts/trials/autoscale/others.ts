/** A real kubectl with a job that uses CPU, a real Redis and Prometheus, and a hook that starts real agents. */
import { execFile } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import * as assert from 'uvu/assert'
import type { Job } from '../../../node/api/jobs.ts'
import { type LocalAgent, LocalCluster, until } from '../../cluster/cluster.ts'
import { said } from '../../testbed/client/command-line.ts'
import { patienceMs, say, write } from '../ingress/bed.ts'

async function withCluster(agents: number, work: (cluster: LocalCluster) => Promise<void>) {
  const cluster = await LocalCluster.start({ agents, cpu: 1000 })
  await work(cluster).finally(() => cluster.stop())
}

async function run(program: string, ...words: string[]): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)(program, words, { timeout: patienceMs })
  return stderr + stdout
}

function job(id: string, command: string[], task: object = {}, more: object = {}) {
  return { id, tasks: [{ name: 'main', process: { command }, ...task }], ...more }
}

async function reaches(agent: LocalAgent, id: string, count: number): Promise<void> {
  const path = `/v1/jobs/${encodeURIComponent(id)}`
  const isThere = ({ count: wanted, healthy }: Job) => wanted === count && healthy === count
  const tookMs = await until(
    async () => isThere(await agent.get<Job>(path)),
    `${id} has ${count}`,
    patienceMs,
  )
  say(`     ${id} has ${count} after ${(tookMs / 1000).toFixed(1)} s`)
}

function show(text: string): string {
  say(text.trimEnd().replace(/^/gm, '       '))
  return text
}

/** It uses a tenth of a core while the file is there. */
const burner = `setInterval(() => {
  const used = () => process.cpuUsage().user + process.cpuUsage().system, until = used() + 20000
  if (fs.existsSync(process.env.BUSY)) while (used() < until);
}, 200)`

export function tryKubectl(): Promise<void> {
  return withCluster(3, async ({ agents, directory }) => {
    const [agent, busy] = [agents[0]!, join(directory, 'busy')]
    const kubectl = (line: string, at = agent) =>
      run(
        process.env.KUBECTL ?? 'kubectl',
        `--server=${at.api}`,
        `--cache-dir=${directory}/cache`,
        ...line.split(' '),
      )
    const task = { env: { BUSY: busy }, resources: { cpu: 100, memory: 96 } }
    await write(agent, 'POST', '/v1/jobs', job('burn', [process.execPath, '-e', burner], task))
    await kubectl('autoscale deploy burn --max=3 --cpu-percent=50')
    await kubectl(
      'patch hpa burn -p {"spec":{"behavior":{"scaleDown":{"stabilizationWindowSeconds":5}}}}',
    )
    writeFileSync(busy, '')
    await reaches(agent, 'burn', 3)
    for (const each of agents)
      assert.match(show(await kubectl('get hpa', each)), /cpu: \d+%\/50% +1 +3 +3/)
    assert.match(
      show(await kubectl('describe hpa burn')),
      /\d+% \(\d+m\) \/ 50%.*ScalingActive +True/s,
    )
    assert.match(show(await kubectl('scale deploy burn --replicas=1')), /Warning: .*is autoscaled/)
    rmSync(busy)
    await reaches(agent, 'burn', 1)
    await kubectl('delete hpa burn')
    await kubectl('scale deploy burn --replicas=2')
    await reaches(agent, 'burn', 2)
  })
}

export function trySources(): Promise<void> {
  return withCluster(2, async ({ agents }) => {
    const agent = agents[0]!
    const serving = (name: string) => ({ services: [{ name, port: 'main' }] })
    const task = { ports: [{ name: 'main' }], resources: { memory: 256 } }
    const redis = [
      'redis-server',
      '--port',
      '{starling.port.main}',
      '--bind',
      '127.0.0.1',
      '--requirepass',
      'sesame',
    ]
    const prometheus = [
      'prometheus',
      '--config.file=/dev/null',
      '--web.listen-address=127.0.0.1:{starling.port.main}',
    ]
    await write(agent, 'POST', '/v1/jobs', job('redis', redis, task, serving('redis')))
    await write(
      agent,
      'POST',
      '/v1/jobs',
      job('prometheus', prometheus, task, serving('prometheus')),
    )
    await write(agent, 'PUT', '/v1/secrets/redis', { value: 'sesame' })
    const sources = {
      queue: { service: 'redis', list: 'orders', target: 2, password: { secret: 'redis' } },
      query: { service: 'prometheus', promql: 'vector(250) + 0', target: 100 },
    }
    for (const [id, source] of Object.entries(sources)) {
      const autoscale = { min: 0, max: 5, cooldown: '3s', [id]: source }
      await write(agent, 'POST', '/v1/jobs', job(id, ['sleep', '600'], {}, { autoscale }))
    }
    await reaches(agent, 'query', 3)
    await reaches(agent, 'queue', 0)
    const { endpoints } = await agent.get<{ endpoints: { port: number }[] }>('/v1/services/redis')
    const ask = (line: string) =>
      run('redis-cli', '-p', `${endpoints[0]!.port}`, '-a', 'sesame', ...line.split(' '))
    await ask('rpush orders a b c d e f g')
    await reaches(agent, 'queue', 4)
    assert.match(show(await said(agent, 'status queue')), /7 queued/)
    await ask('del orders')
    await reaches(agent, 'queue', 0)
  })
}

/** The hook only notes what it is asked, and the trial starts and stops the agents for it. */
export function tryPools(): Promise<void> {
  return withCluster(1, async (cluster) => {
    const [file, asked] = [join(cluster.directory, 'pools.yaml'), join(cluster.directory, 'asked')]
    const pools = [{ name: 'spare', cpu: 1000, memory: 4096, max: 3 }]
    const hook = ['sh', '-c', 'echo "$@" >> "$0"', asked]
    writeFileSync(file, JSON.stringify({ hook, pools, addAfter: '3s', removeAfter: '3s' }))
    writeFileSync(asked, '')
    const lines = () => readFileSync(asked, 'utf8').split('\n').slice(0, -1)
    const first = cluster.agents[0]!
    await write(
      first,
      'POST',
      '/v1/jobs',
      job('big', ['sleep', '600'], { resources: { cpu: 900 } }, { count: 4 }),
    )
    await until(
      async () => (await first.get<Job>('/v1/jobs/big')).healthy === 1,
      'one runs',
      patienceMs,
    )
    assert.match(
      show(await said(first, `pools --plan ${file}`)),
      /spare +0 +0 +3 +3 +big.*dry run/s,
    )
    const agent = await cluster.add(['--pools', file])
    await until(() => lines().length > 0, 'the hook is called', patienceMs)
    for (let i = 0; i < 2; i++) await cluster.add(['--labels', 'pool=spare'])
    await reaches(agent, 'big', 4)
    await write(agent, 'POST', '/v1/jobs/big/scale', { count: 2 })
    for (const step of [1, 2]) {
      await until(() => lines().length > step, 'a node is given back', patienceMs)
      await cluster.agents.find(({ name }) => name === lines()[step]!.split(' ')[2])!.terminate()
    }
    show(await said(agent, 'pools'))
    assert.equal(lines().sort(), [
      'grow spare 2',
      'remove spare n3 127.0.0.1',
      'remove spare n4 127.0.0.1',
    ])
    await reaches(agent, 'big', 2)
  })
}
