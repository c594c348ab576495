/** Adds the example of the contributing page to a copy of the source, and runs it on a real agent. */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster } from '../../scripts/cluster/cluster.ts'
import { until } from '../../scripts/cluster/wait.ts'

const trial = suite('e2e/trial-feature')
const copy = mkdtempSync(join(tmpdir(), 'starling-trial-'))
const program = join(copy, 'scripts/starling')
let cluster: LocalCluster
let agent: LocalAgent

async function codes(): Promise<string[]> {
  const { conditions = [] } = await agent.get(`/v1/nodes/${agent.name}`)
  return conditions.map(({ code }) => code).filter((code) => code.startsWith('controller-'))
}

function starling(...words: string[]): string {
  const env = { ...process.env, STARLING_API: agent.api }
  return spawnSync(program, words, { env, encoding: 'utf8', timeout: 60_000 }).stdout
}

trial.before(async () => {
  for (const path of [
    'node',
    'protocol',
    'sim',
    'package.json',
    'scripts/starling',
    'scripts/is-built',
  ])
    cpSync(path, join(copy, path), { recursive: true })
  symlinkSync(resolve('node_modules'), join(copy, 'node_modules'))
  const page = readFileSync('docs/internals/contributing.md', 'utf8')
  const [[, featureFile, feature], [, listFile, line]] = page.matchAll(
    /`(\S+)`:\n\n```ts\n(.*?)```/gs,
  )
  assert.is(line.trim().split('\n').length, 1)
  mkdirSync(join(copy, 'node/features', featureFile, '..'))
  writeFileSync(join(copy, 'node/features', featureFile), feature)
  appendFileSync(join(copy, listFile), line)
  process.env.NODE_COMPILE_CACHE = join(copy, 'cache')
  cluster = await LocalCluster.start({ agents: 1, program })
  agent = cluster.agents[0]
})

trial.after(async () => {
  await cluster?.stop()
  rmSync(copy, { recursive: true })
})

trial('a failing controller raises a condition, and the agent keeps running', async () => {
  await until(async () => (await codes()).includes('controller-failing'), 'the condition', 60_000)
  const metrics = await (await agent.request('GET', '/metrics')).text()
  assert.match(metrics, /^starling_controller_errors_total\{controller="rack"\} [1-9]/m)
  assert.match(metrics, /^starling_controller_runs_total\{controller="node-record"\} [1-9]/m)
  assert.match(agent.log(), /ENOENT.*rack/)
})

trial('the doctor names a stuck controller, and both conditions end when it recovers', async () => {
  const file = join(agent.data, 'rack')
  execFileSync('mkfifo', [file])
  await until(async () => (await codes()).includes('controller-stuck'), 'the condition', 90_000)
  const report = starling('doctor')
  renameSync(file, `${file}.pipe`)
  for (const path of [file, `${file}.pipe`]) writeFileSync(path, 'r7\n')
  assert.match(report, 'a controller is stuck: rack')
  await until(async () => (await codes()).length === 0, 'the conditions end', 60_000)
})

trial('its task hook gives a task the variable', async () => {
  const tasks = [{ name: 'main', process: { command: ['printenv', 'RACK'] } }]
  const answer = await agent.request('POST', '/v1/jobs', { id: 'where', type: 'batch', tasks })
  assert.is(answer.status, 201)
  await until(() => /\br7$/m.test(starling('logs', 'where')), 'the output', 60_000)
})

trial.run()
