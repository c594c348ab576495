/** A privileged container needs the consent of its node, a token with host access, and a folder without a level. */
import { readFileSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { hostFieldsOf } from '../../../../../node/api/auth/job-reach.ts'
import { containerOptions } from '../../../../../node/tasks/runtime/docker/container.ts'
import { check } from '../../../../../protocol/base/schema.ts'
import { violationsOf } from '../../../../../protocol/placement/job/security-level.ts'
import { jobSchema } from '../../../../../protocol/records/job/job.ts'
import { image } from '../../../../../scripts/testbed/docker-engine.ts'
import { needsLinux, type Obstacle, skipIf } from '../../../../skip.ts'
import { exitOf, main } from '../fixture.ts'
import { containerStart, failureOf, test, testDocker, withAgent } from './containers.ts'

/** An ordinary container has /sys read-only. */
const args = ['grep', '-q', '^sysfs /sys sysfs rw', '/proc/mounts']

const asking = containerStart({ allocation: 'a', args, docker: { privileged: true } })
const plain = containerStart({ allocation: 'b', args })

/** An engine can give a container only the capabilities that it has itself. */
function whyNotAllCapabilities(): Obstacle {
  const [, bound] = /^CapBnd:\s+(\w+)/m.exec(readFileSync('/proc/self/status', 'latin1'))!
  const last = BigInt(readFileSync('/proc/sys/kernel/cap_last_cap', 'latin1'))
  return BigInt(`0x${bound}`) + 1n !== 2n << last && 'this machine withholds a capability'
}

testDocker(
  'by default a node refuses it',
  withAgent(async ({ runtime }) => {
    assert.is((await failureOf(runtime.start(asking))).code, 'policy-refused')
  }),
)

test('the engine is asked for it only if the job asks', () => {
  const settings = { cluster: 'c', node: 'n', hostIp: '127.0.0.1', logBytesMax: 1, logFiles: 1 }
  const given = [asking, plain].map((it) => containerOptions(it, settings).HostConfig!.Privileged)
  assert.equal(given, [true, undefined])
})

skipIf(needsLinux || whyNotAllCapabilities(), testDocker)(
  'it runs on a node that lists its image',
  withAgent(
    async ({ runtime, told }) => {
      for (const start of [asking, plain]) await runtime.start(start)
      assert.is((await exitOf(told, main('a'))).exitCode, 0)
      assert.is((await exitOf(told, main('b'))).exitCode, 1)
    },
    { 'privileged-images': [image] },
  ),
)

test('it counts as access to the host, and violates the baseline level', () => {
  const tasks = [{ name: 'main', docker: { image, privileged: true } }]
  const read = check(jobSchema, { id: 'a', tasks })
  if (!read.ok) throw new Error(read.issues[0]!.message)
  assert.equal(hostFieldsOf(read.value), ['tasks[0].docker.privileged'])
  assert.equal(violationsOf(read.value, 'baseline'), ['main is privileged'])
})

test.run()
