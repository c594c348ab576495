/** What a built agent loads at its start, and that it can load the rest after its installation is gone. */
import { cpSync, globSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { LoadedModule } from '../../node/base/pack/pack.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { isRunning, sleeper } from '../../scripts/testbed/client/shapes.ts'

const test = suite('e2e/loading')
const home = mkdtempSync(join(tmpdir(), 'starling-loading-'))
const reporter = `require('node:diagnostics_channel').subscribe('starling:module', (module) =>
  require('node:fs').writeSync(1, 'loaded ' + JSON.stringify(module) + '\\n'))`
let cluster: LocalCluster
let agent: LocalAgent
let atStart: LoadedModule[]

function loaded(): LoadedModule[] {
  return [...agent.log().matchAll(/^loaded (.*)\n/gm)].map(([, json]) => JSON.parse(json))
}

function namesIn(modules: readonly LoadedModule[], pattern: RegExp): string[] {
  return [...new Set(modules.flatMap(({ name }) => pattern.exec(name)?.[0] ?? []))].sort()
}

test.before(async () => {
  const installed = globSync('dist/{*.pack,package.json,node/*.js,node/base}')
  for (const path of [...installed, 'scripts/starling', 'dist/sim/main.js'])
    cpSync(path, join(home, path), { recursive: true })
  symlinkSync(resolve('node_modules'), join(home, 'node_modules'))
  writeFileSync(join(home, 'reporter.cjs'), reporter)
  cluster = new LocalCluster({ agents: 1, flags: ['--cloud', 'none'] })
  const env = { NODE_OPTIONS: `--require ${join(home, 'reporter.cjs')}` }
  agent = await cluster.add([], env, join(home, 'scripts/starling'))
  const endOfStart = () => loaded().findIndex(({ name }) => name === 'node/base/optimizer.ts')
  await until(() => endOfStart() > 0, 'the agent has started', 180_000)
  atStart = loaded().slice(0, endOfStart())
  await cluster.whole()
})

test.after(async () => {
  await cluster.stop()
  rmSync(home, { recursive: true })
})

test('an idle agent loads only a part of its code', () => {
  const packages = namesIn(atStart, /^node_modules\/(@[^/]+\/)?[^/]+/)
  const compat = namesIn(atStart, /^node\/compat\/.*/)
  const bytes = atStart.reduce((sum, each) => sum + each.bytes, 0)
  assert.is(packages.length, 73, packages.join(' '))
  assert.is(compat.length, 8, compat.join(' '))
  assert.ok(atStart.length <= 720, `${atStart.length} modules`)
  assert.ok(bytes <= 4_800_000, `${bytes} bytes`)
  const large = /generated-prefix-list|@noble\/curves|http\/openapi|job-file\/schema\.ts/
  assert.equal(namesIn(loaded(), large), [])
})

test('the bytecode fits the flags with which the agent runs', () => {
  assert.ok(atStart.find(({ name }) => name === 'protocol')!.hadBytecode)
})

test('the rest loads after an upgrade has removed the installation', async () => {
  rmSync(join(home, 'dist'), { recursive: true })
  await agent.request('POST', '/v1/jobs', sleeper('first', 1))
  await until(() => isRunning(agent, 'first', 1), 'the first task runs', 120_000)
  const ofTasks = /^node\/tasks\/runtime\/process\/.*/
  assert.equal(namesIn(loaded(), ofTasks), namesIn(atStart, ofTasks))
  for (const path of ['/openapi.json', '/v1/job-schema.json', '/metrics', '/v2/apps'])
    assert.is((await agent.request('GET', path)).status, 200, path)
  assert.is((await agent.request('POST', '/api/v1', { type: 'GET_HEALTH' })).status, 200)
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'late' } }
  assert.is((await agent.request('POST', '/api/v1/namespaces/default/configmaps', map)).status, 201)
})

test.run()
