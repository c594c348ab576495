/** The agent as a process: refusals, signals and bugs. `e2e/operations.test.ts` stops agents and starts them again. */
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program, root } from '../../../scripts/cluster/checkout.ts'
import { type LocalAgent, LocalCluster, until } from '../../../scripts/cluster/cluster.ts'

const agents = suite('agent')
const limitMs = 20_000

async function inFolder(run: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'starling-agent-'))
  try {
    await run(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function starling(...words: string[]): { code: number | null; out: string; complaint: string } {
  const env = { ...process.env, STARLING_API: undefined, STARLING_TOKEN: undefined }
  const { status, stdout, stderr } = spawnSync(program, words, {
    encoding: 'utf8',
    timeout: limitMs,
    env,
  })
  return { code: status, out: stdout, complaint: stderr }
}

async function runs(agent: LocalAgent, id: string, count: number): Promise<boolean> {
  const job = await agent.get<{ running: number; healthy: number }>(`/v1/jobs/${id}`)
  return job.running === count && job.healthy === count
}

async function isReady(agent: LocalAgent): Promise<boolean> {
  try {
    return (await agent.request('GET', '/readyz')).ok
  } catch {
    return false
  }
}

agents('a second signal ends it at once', async () => {
  const cluster = await LocalCluster.start({ agents: 1 })
  const agent = cluster.agents[0]!
  try {
    const stubborn = { command: ['sh', '-c', 'trap "" TERM; while :; do sleep 1; done'] }
    const tasks = [{ name: 'main', process: stubborn, stopGrace: '1m' }]
    await agent.request('POST', '/v1/jobs', { id: 'stubborn', tasks })
    await until(() => runs(agent, 'stubborn', 1), 'it runs', limitMs)
    const ended = new Promise<number | null>((resolve) => agent.child!.once('exit', resolve))
    agent.child!.kill('SIGTERM')
    await until(async () => !(await isReady(agent)), 'it leaves', limitMs)
    agent.child!.kill('SIGINT')
    assert.is(await ended, 1)
  } catch (error) {
    process.stderr.write(agent.log().slice(-4000))
    throw error
  } finally {
    await cluster.stop()
  }
})

async function withTakenPort(run: (address: string) => Promise<void>): Promise<void> {
  const server: Server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  try {
    await run(`127.0.0.1:${(server.address() as { port: number }).port}`)
  } finally {
    server.close()
  }
}

for (const taken of ['--api', '--listen'] as const)
  agents(`a port that is taken is named: ${taken}`, () =>
    inFolder((folder) =>
      withTakenPort(async (address) => {
        const free = taken === '--api' ? '--listen' : '--api'
        const words = ['--data', folder, taken, address, free, '127.0.0.1:0']
        const { code, complaint } = starling('agent', ...words)
        assert.is(code, 1, complaint)
        assert.match(complaint, address)
        assert.match(complaint, taken)
      }),
    ),
  )

agents('what is wrong with a flag is said, and ends with 2', () =>
  inFolder(async (folder) => {
    for (const [words, expected] of [
      [['--cpu', 'much'], '--cpu: much must be millicores'],
      [['--join', '127.0.0.1:1'], 'you can also copy its key file and use --key'],
      [['--join', '127.0.0.1:1', '--key', join(folder, 'none')], 'starling join-command'],
      [['--key', join(folder, 'none')], 'starling init'],
      [['--nonsense'], '--nonsense'],
    ] as const) {
      const { code, complaint } = starling('agent', '--data', folder, ...words)
      assert.is(code, 2, complaint)
      assert.match(complaint, expected)
    }
  }),
)

agents('init makes a key once; token and version are printed', () =>
  inFolder(async (folder) => {
    const file = join(folder, 'cluster.key')
    assert.is(starling('init', file).code, 0)
    assert.is(starling('init', file).code, 2)
    assert.match(starling('token', '--key', file).out, /^[A-Za-z0-9_-]{32}\n$/)
    assert.match(starling('version').out, /^\d+\.\d+\.\d+\n$/)
  }),
)

const broken = (folder: string) => `
  import { runAgent } from ${JSON.stringify(join(root, 'node/agent/run-agent.ts'))}
  process.stdin.once('data', () => Promise.reject(new Error('nobody caught this')))
  const flags = { api: '127.0.0.1:0', listen: '127.0.0.1:0', runtime: 'process', names: 'off', log: 'json' }
  await runAgent({ ...flags, data: ${JSON.stringify(folder)} })`

agents('a bug ends it with 70 and a flight record', () =>
  inFolder(async (folder) => {
    const words = ['--no-warnings', '--input-type=module', '-e', broken(folder)]
    const child = spawn(process.execPath, words, { stdio: ['pipe', 'pipe', 'inherit'] })
    let log = ''
    child.stdout.on('data', (chunk) => {
      log += chunk
      if (log.includes('agent is up')) child.stdin.end('now')
    })
    const code = await new Promise((resolve) => child.once('exit', resolve))
    assert.is(code, 70, log)
    assert.match(log, 'nobody caught this')
    assert.is(readdirSync(join(folder, 'flight')).length, 1)
  }),
)

agents.run()
