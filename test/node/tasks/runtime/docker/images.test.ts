/** How images come into a real engine, and which of them leave it again. */

import { execSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import * as assert from 'uvu/assert'
import { sentenceOnPulls } from '../../../../../node/cli/downloads.ts'
import { infoOf } from '../../../../../node/tasks/runtime/docker/engine/engine.ts'
import { rootsOf } from '../../../../../node/tasks/runtime/docker/engine/roots.ts'
import { canBePulled } from '../../../../../node/tasks/runtime/docker/images/facts.ts'
import { storedLogin } from '../../../../../node/tasks/runtime/docker/images/login.ts'
import { requireNameless } from '../../../../../node/tasks/runtime/docker/images/nameless.ts'
import { saveImage } from '../../../../../node/tasks/runtime/docker/images/save.ts'
import type { TidyPolicy } from '../../../../../node/tasks/runtime/runtime.ts'
import { Runtimes } from '../../../../../node/tasks/runtime/runtimes.ts'
import { image } from '../../../../../scripts/testbed/docker-engine.ts'
import { skipIf } from '../../../../skip.ts'
import { exitOf, main, until } from '../fixture.ts'
import {
  containerStart,
  docker,
  engine,
  failureOf,
  isPodman,
  test,
  testDocker,
  withAgent,
} from './containers.ts'
import { login, outage, ownArchitecture, password, startRegistry } from './registry.ts'

const testDigests = isPodman
  ? skipIf('Podman cannot ask a registry for a digest', test)
  : testDocker
const credentials = { user: 'deploy', password: { secret: 'registry' } }

/** The container ends at once, as its image has no program. */
function startOf(host: string, name: string, wishes: object = { credentials }) {
  const docker = { image: `${host}/${name}`, pull: 'always', ...wishes }
  return {
    ...containerStart({ allocation: name, args: ['none'], docker }),
    registryPassword: `${password}\n`,
  }
}

function configure(config: string): string {
  process.env.DOCKER_CONFIG = dirname(engine.socketPath)
  writeFileSync(join(process.env.DOCKER_CONFIG, 'config.json'), config)
  return process.env.DOCKER_CONFIG
}

testDocker(
  'the name of an image leads to no other path of the engine',
  withAgent(async ({ runtime }) => {
    for (const name of ['../containers/json?all=', 'a//json?b='])
      assert.ok(await failureOf(runtime.engine!.lookAtImage(name, true)), name)
  }),
)

testDigests(
  'a tag is resolved with the login of its job, and a start gets that digest',
  withAgent(async ({ runtime }) => {
    const host = await startRegistry(['first', 'second'])
    const start = startOf(host, 'first')
    const [own, other] = await Promise.all(
      [start, startOf(host, 'second')].map((each) => runtime.engine!.digestOf(each)),
    )
    assert.match(own!, /^sha256:[0-9a-f]{64}$/)
    assert.is.not(own, other)
    // This registry has each digest in all repositories, as if the tag had stood for the other one before.
    assert.is((await runtime.start({ ...start, imageDigest: other! })).image, other)
    assert.ok(await failureOf(runtime.engine!.digestOf(startOf(host, 'first', {}))))
  }),
)

testDigests(
  'a container from before the image keys is not entered, although its tag was resolved',
  withAgent(
    async (first, another) => {
      const source = execSync('command -v busybox', { encoding: 'utf8' }).trim()
      const mounts = [{ source, target: '/sleep', readOnly: true }]
      const wishes = { credentials, mounts, args: ['/sleep', '600'] }
      const start = startOf(await startRegistry(['early']), 'early', wishes)
      await first.runtime.start({
        ...start,
        imageDigest: (await first.runtime.engine!.digestOf(start))!,
      })
      await first.runtime.close()
      const { runtime, policy } = another({ 'host-paths': ['all'], 'image-keys': ['all=/key'] })
      const runtimes = new Runtimes({ runtimes: [runtime], dataDir: '/', policy })
      assert.ok((await runtimes.open())[0]?.running)
      assert.throws(() => policy.requireEntry(start), /early before it has verified its signature/)
      await runtimes.close()
    },
    { 'host-paths': ['all'] },
  ),
)

testDigests(
  'tasks share a lookup, and a refused one does not pause pulls',
  withAgent(async ({ runtime }) => {
    const start = startOf(await startRegistry(['limited']), 'limited')
    outage.status = 429
    const lookups = [start, start].map((each) => failureOf(runtime.engine!.digestOf(each)))
    const [first, second] = await Promise.all(lookups).finally(() => {
      outage.status = undefined
    })
    assert.is(first!.code, 'registry-unavailable')
    assert.is(first, second)
    assert.ok((await runtime.start(start)).containerId)
  }),
)

for (const status of [429, 503])
  testDocker(
    `a registry that answers ${status} is left alone for a while, by all tasks`,
    withAgent(async ({ runtime }) => {
      const host = await startRegistry(['one', 'two'])
      outage.status = status
      try {
        const first = await failureOf(runtime.start(startOf(host, 'one')))
        assert.is(first.code, 'registry-unavailable', first.message)
        const asked = outage.requests
        const second = await failureOf(runtime.start(startOf(host, 'two')))
        assert.is(second.code, 'registry-unavailable')
        assert.is(outage.requests, asked)
      } finally {
        outage.status = undefined
      }
    }),
  )

testDocker(
  'a pull has the login of its job or of the node, and says how far it is',
  withAgent(async ({ runtime }) => {
    const held = Promise.withResolvers<void>()
    const host = await startRegistry(['shop'], held.promise)
    configure('{}')
    assert.match(
      (await failureOf(runtime.start(startOf(host, 'shop', {})))).message,
      'write docker.credentials',
    )
    configure(JSON.stringify({ auths: { [`https://${host}`]: { auth: login } } }))
    const started = runtime.start(startOf(host, 'shop', {}))
    const shown = () =>
      sentenceOnPulls(runtime.engine!.pulls().map((each) => ({ ...each, node: 'n1' }))) ?? ''
    // Podman does not report the bytes of a layer that has stalled.
    const progress = isPodman
      ? /^pulling \S+ on n1/
      : /^pulling \S+shop:latest on n1: [\d.]+ of 1.9 MiB/
    await until(() => progress.test(shown()), 'progress')
    const wrong = { ...startOf(host, 'shop'), allocation: 'other', registryPassword: 'wrong' }
    assert.match(
      (await failureOf(runtime.start(wrong))).message,
      'the user deploy and the secret registry',
    )
    held.resolve()
    await started
    assert.is(shown(), '')
    const refused = (pull: string) => ({
      ...startOf(host, 'shop', { credentials, pull }),
      allocation: pull,
      registryPassword: 'wrong',
    })
    await failureOf(runtime.start(refused('always')))
    await runtime.start(refused('possible'))
  }),
)

testDocker(
  'an image that somebody asks about is pulled only if that is allowed',
  withAgent(async ({ runtime }) => {
    const host = await startRegistry(['asked'])
    configure(JSON.stringify({ auths: { [`https://${host}`]: { auth: login } } }))
    const lookAt = (mayPull: boolean) => runtime.engine!.lookAtImage(`${host}/asked`, mayPull)
    assert.is((await failureOf(lookAt(false))).code, 'image-missing')
    assert.is((await lookAt(true)).isFromRegistry, true)
  }),
)

testDocker('a stored login goes only to its own registry, and no message quotes it', async () => {
  const { IndexServerAddress } = await docker().info()
  const config = {
    auths: { [IndexServerAddress]: { auth: login } },
    credHelpers: { 'a.example': 'test' },
  }
  const directory = configure(JSON.stringify(config))
  const passwordFor = async (image: string) => (await storedLogin(docker(), image)).auth?.password
  assert.is(await passwordFor('team/shop:1'), password)
  assert.is(await passwordFor('b.example/shop'), undefined)
  assert.match((await storedLogin(docker(), 'a.example/shop')).advice, 'is not in the PATH')
  const helper = `#!/bin/sh\nprintf '{"Username":"u","Secret":"for %s"}' "$(cat)"`
  writeFileSync(join(directory, 'docker-credential-test'), helper, { mode: 0o755 })
  process.env.PATH += `:${directory}`
  assert.is(await passwordFor('a.example/shop'), 'for a.example')
  const given = [
    JSON.stringify(config),
    JSON.stringify({ auths: { 'b.example': { auth: login } } }),
  ]
  assert.is((await storedLogin(docker(), 'b.example/shop', given)).auth?.password, password)
  configure('{}')
  assert.is(
    (await storedLogin(docker(), 'a.example/shop', given)).auth,
    undefined,
    'a job names no helper',
  )
  configure('{"auths": horse')
  assert.not.match((await storedLogin(docker(), 'shop')).advice, 'horse')
})

testDocker(
  'only what the node has brought is removed: when it is old, and sooner when the disk is short',
  withAgent(async (first, another) => {
    const names = ['named', 'old', 'stopped', 'tagged', 'theirs']
    const host = await startRegistry(names)
    await text(
      await docker().pull(`${host}/theirs:latest`, {
        authconfig: { username: 'deploy', password },
      }),
    )
    for (const name of names) {
      await first.runtime.start(startOf(host, name))
      await exitOf(first.told, main(name))
      if (name !== 'stopped') await first.runtime.remove(name)
    }
    await docker()
      .getImage(`${host}/tagged`)
      .tag({ repo: `${host}/kept` })
    const { runtime } = another()
    const leftAfter = async (hours: number, more: Partial<TidyPolicy> = {}) => {
      const times = { now: Date.now() + hours * 3_600_000, keepMs: 72 * 3_600_000 }
      const named = [startOf(host, 'named').spec.docker!]
      await runtime.engine!.tidy({
        ...times,
        named,
        freeBytes: 0,
        hasEnded: () => true,
        tell() {},
        ...more,
      })
      const tags = (await docker().listImages()).flatMap(({ RepoTags }) => RepoTags ?? [])
      return tags
        .flatMap((tag) => (tag.startsWith(`${host}/`) ? tag.split(/[/:]/)[2]! : []))
        .sort()
        .join(' ')
    }
    const short = { freeBytes: Number.MAX_SAFE_INTEGER }
    assert.is(await leftAfter(71), 'kept named old stopped tagged theirs')
    assert.is(await leftAfter(73), 'kept named stopped theirs')
    await leftAfter(-1, short)
    assert.is(await leftAfter(74, { ...short, hasEnded: () => false }), 'kept stopped theirs')
    assert.is((await runtime.observe()).length, 1, 'it had just ended, or was to be restarted')
    await leftAfter(75, short)
    assert.is(await leftAfter(76, short), 'kept theirs')
  }),
)

testDigests(
  "a local image is not mistaken for the registry's image of that name",
  withAgent(async ({ runtime }) => {
    const host = await startRegistry(['built', 'pulled'])
    configure(JSON.stringify({ auths: { [host]: { auth: login } } }))
    await docker()
      .getImage(image)
      .tag({ repo: `${host}/built` })
    await runtime.engine!.lookAtImage(`${host}/pulled`, true)
    for (const name of ['built', 'pulled']) {
      assert.is(
        await canBePulled(`${host}/${name}`, `unix://${engine.socketPath}`),
        name === 'pulled',
        name,
      )
      const digest = await runtime.engine!.digestOf(startOf(host, name, { pull: 'missing' }))
      assert.is(digest === null, name === 'built', name)
    }
  }),
)

testDocker("an image is exported for the nodes' platform, or refused", async () => {
  const name = `${await startRegistry(['platforms'])}/platforms:latest`
  const [own, other] = [`linux/${ownArchitecture}`, 'linux/s390x']
  await text(
    await docker().pull(name, { platform: other, authconfig: { username: 'deploy', password } }),
  )
  const save = (...wanted: string[]) => saveImage(name, `unix://${engine.socketPath}`, wanted)
  assert.match((await failureOf(save(own))).message, `it is for ${other}, and not for ${own}`)
  const { content, lacks } = await save(own, other)
  assert.equal(lacks, [own])
  const [file, bytes] = [join(dirname(engine.socketPath), 'saved.tar'), await buffer(content)]
  assert.ok(bytes.length > 2e6 && bytes.includes('"architecture":"s390x"'))
  writeFileSync(file, bytes)
  await requireNameless(file)
})

testDocker("the disks that are watched are this engine's", async () => {
  for (const root of await rootsOf(await infoOf(docker())))
    assert.ok(root.startsWith(dirname(engine.socketPath)), root)
})

test.run()
