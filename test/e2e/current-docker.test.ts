/** Runs the container tests again on a current Docker with the containerd image store. */
import { spawnSync } from 'node:child_process'
import Docker from 'dockerode'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startEngine, whyNoEngine } from '../../scripts/testbed/docker-engine.ts'
import { runTestFile } from '../../scripts/testing/test-file.ts'
import { pathOf } from '../../scripts/testing/tiers.ts'
import { skipIf } from '../skip.ts'

const found = spawnSync('scripts/testbed/current-docker.sh', ['path'], { encoding: 'utf8' })
const tests = suite('current Docker')
const test = skipIf(found.status === 0 ? whyNoEngine() : found.stderr.trim(), tests)
process.env.STARLING_ENGINE_PROGRAMS = found.stdout.trim()

test('the engine is Docker 28 or newer, with the containerd image store', async () => {
  const engine = startEngine({ isEmpty: true })
  try {
    const { ServerVersion, DriverStatus } = await new Docker({
      socketPath: engine.socketPath,
    }).info()
    assert.ok(Number.parseInt(ServerVersion, 10) >= 28, ServerVersion)
    assert.match(String(DriverStatus), 'io.containerd.snapshotter.v1')
  } finally {
    engine.down()
  }
})

const ofRuntime = ['docker', 'engine-loss', 'files', 'images', 'logs', 'payload', 'session']
for (const name of [
  ...ofRuntime.map((each) => `node/tasks/runtime/docker/${each}`),
  'e2e/names/containers',
])
  test(name, async () => {
    const { passed, failed, output } = await runTestFile(pathOf(name), false)
    // The runner would add the totals of that file to those of this one.
    assert.ok(passed > 0 && failed === 0, output.replace(/^/gm, '> '))
  })

tests.run()
