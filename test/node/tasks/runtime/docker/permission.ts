/** The parts of a node's policy that need an engine. They are a part of payload.test.ts, and share its engine. */

import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import * as assert from 'uvu/assert'
import { messagesOf } from '../../../../../node/base/conditions.ts'
import { namesAnImage } from '../../../../../node/tasks/runtime/docker/images/nameless.ts'
import type { TaskStart } from '../../../../../node/tasks/runtime/runtime.ts'
import { Runtimes } from '../../../../../node/tasks/runtime/runtimes.ts'
import { image } from '../../../../../scripts/testbed/docker-engine.ts'
import { containerStart, docker, engine, failureOf, testDocker, withAgent } from './containers.ts'

const mounting = (job: string, source: string): TaskStart => {
  const wishes = { mounts: [{ source, target: '/m', readOnly: true }] }
  const allocation = job.replace('/', '-')
  return { ...containerStart({ allocation, args: ['sleep', '600'], docker: wishes }), job }
}

testDocker(
  'no volume of the engine leads to the machine, or to the data of another folder',
  withAgent(async ({ runtime }, another) => {
    const DriverOpts = { type: 'none', o: 'bind', device: '/etc' }
    await docker().createVolume({ Name: 'etc', DriverOpts })
    const bound = await failureOf(runtime.start(mounting('shop/a', 'etc')))
    assert.match(bound.message, 'does not allow the host path /etc')
    await runtime.start(mounting('shop/b', 'uploads'))
    const foreign = await failureOf(runtime.start(mounting('blog/a', 'uploads')))
    assert.match(foreign.message, /another folder.*--shared-volumes uploads$/)
    await another({ 'shared-volumes': ['upl*'] }).runtime.start(mounting('blog/a', 'uploads'))
  }),
)

testDocker(
  'a pushed file cannot take the name of an image',
  withAgent(async ({ runtime }) => {
    const path = join(dirname(engine.socketPath), 'named.tar')
    const named = await buffer(await docker().getImage(image).get())
    for (const key of ['REPOTAGS', 'RepoTagſ', 'RepoTag\\u017F'])
      assert.ok(namesAnImage('manifest.json', `[{"${key}":["a"]}]`), key)
    for (const content of [named, gzipSync(named, { level: 1 })]) {
      writeFileSync(path, content)
      const start = containerStart({ allocation: 'named', args: ['true'] })
      const file = Promise.resolve({ path, sha256: 'b'.repeat(64) })
      const { message } = await failureOf(runtime.start({ ...start, image: file }))
      assert.match(message, content === named ? 'name of another image' : 'not a plain tar archive')
    }
  }),
)

testDocker(
  'the user of an image counts if the job names none',
  withAgent(
    async ({ runtime }) => {
      const start = containerStart({ allocation: 'root', args: ['true'] })
      assert.match((await failureOf(runtime.start(start))).message, /^policy container-users/)
      await runtime.remove('root')
    },
    { 'container-users': ['1-65535'] },
  ),
)

testDocker(
  'a container from before a stricter policy goes on with its checks, but is not entered or started again',
  withAgent(
    async (first, another) => {
      const start = mounting('old', '/usr')
      const { containerId } = await first.runtime.start(start)
      await first.runtime.close()
      const { runtime, policy } = another({})
      const runtimes = new Runtimes({ runtimes: [runtime], dataDir: '/', policy })
      const [found] = await runtimes.open()
      assert.equal([found?.running, found?.containerId], [true, containerId])
      assert.match(
        messagesOf(runtimes.conditions()).join(),
        /^a task keeps running.*--host-paths default,\/usr:ro/,
      )
      assert.is((await runtimes.start(start)).containerId, containerId)
      assert.is((await runtimes.exec(start, ['true'], 60_000)).exitCode, 0)
      const entries = [
        runtimes.converse(start, undefined as never),
        runtimes.copyTo(start, undefined as never),
        text(runtimes.copyFrom(start, undefined as never)),
        runtime.engine!.attach(start, undefined as never),
      ]
      for (const { message } of await Promise.all(entries.map(failureOf)))
        assert.match(message, 'exec into it is not allowed')
      await runtimes.stop(start, 0)
      assert.is((await failureOf(runtimes.start(start))).code, 'policy-refused')
      await runtimes.close()
    },
    { 'host-paths': ['all'] },
  ),
)
