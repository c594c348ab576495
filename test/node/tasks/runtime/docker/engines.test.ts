/** How an engine is found, and what depends on its version and settings. */
import { hash } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { containerOptions } from '../../../../../node/tasks/runtime/docker/container.ts'
import { readInfo } from '../../../../../node/tasks/runtime/docker/engine/answers.ts'
import { placeOf } from '../../../../../node/tasks/runtime/docker/engine/engine.ts'
import {
  agentEngineHost,
  engineHost,
} from '../../../../../node/tasks/runtime/docker/engine/host.ts'
import { rootsOf } from '../../../../../node/tasks/runtime/docker/engine/roots.ts'
import { Pull } from '../../../../../node/tasks/runtime/docker/images/pull.ts'
import { taskSpec } from '../../../../../scripts/testbed/task-spec.ts'

const test = suite('engines')
const directory = mkdtempSync(join(tmpdir(), 'starling-engines-'))
test.after(() => rmSync(directory, { recursive: true }))

test('DOCKER_HOST comes first, then a context with a local engine', () => {
  for (const [name, Host] of Object.entries({ rootless: 'unix:///mine', far: 'ssh://box' })) {
    const context = join(directory, 'contexts/meta', hash('sha256', name))
    mkdirSync(context, { recursive: true })
    writeFileSync(join(context, 'meta.json'), JSON.stringify({ Endpoints: { docker: { Host } } }))
  }
  writeFileSync(join(directory, 'config.json'), '{"currentContext":"rootless"}')
  const env = { DOCKER_CONFIG: directory, DOCKER_HOST: '' }
  assert.is(engineHost(env), 'unix:///mine')
  assert.is(engineHost({ ...env, DOCKER_CONTEXT: 'far' }), 'unix:///var/run/docker.sock')
  assert.is(engineHost({ ...env, DOCKER_HOST: 'box:2375' }), 'tcp://box:2375')
  assert.is(agentEngineHost(env, join(directory, 'absent')), 'unix:///mine')
  assert.is(agentEngineHost(env, directory), `unix://${directory}`)
  for (const host of ['ssh://me@box', 'https://box', 'tcp://'])
    assert.throws(() => placeOf({ host }), /DOCKER_HOST must be/)
})

test("the images of the containerd store are below containerd's root", async () => {
  const info = readInfo({
    DockerRootDir: '/data',
    DriverStatus: [['driver-type', 'io.containerd.snapshotter.v1']],
    Containerd: { Address: join(directory, 'containerd.sock') },
  })
  const config = join(directory, 'config.toml')
  writeFileSync(config, '#root = "/a"\n[plugins.b]\n  root = "/b"\n')
  assert.equal(await rootsOf(info, config), ['/data', '/var/lib/containerd'])
  writeFileSync(config, "version = 3\nroot = '/images' # large\n")
  assert.equal(await rootsOf(info, config), ['/data', '/images'])
  assert.equal(await rootsOf({ ...info, DriverStatus: [] }, config), ['/data'])
})

test('a pull fails by errorDetail alone', () => {
  const pull = new Pull('a')
  pull.take('{"errorDetail":{"message":"no space left"}}')
  assert.throws(() => pull.conclude(''), /no space left/)
})

test('a digest that the registry has deleted gets advice, and a wrong tag does not', () => {
  for (const name of ['a@sha256:0', 'a:typo']) {
    const pull = new Pull(name)
    pull.take('{"errorDetail":{"message":"manifest unknown"}}')
    assert.throws(() => pull.conclude(''), name.includes('@') ? /starling run/ : /unknown$/)
  }
})

test('an empty error field neither fails a pull nor hides its reason', () => {
  const pull = new Pull('a')
  pull.take('{"status":"Downloading","error":""}')
  assert.not.throws(() => pull.conclude(''))
  pull.take('{"errorDetail":{"message":"no space left"},"error":""}')
  assert.throws(() => pull.conclude(''), /no space left/)
})

function mountsOn(info: object) {
  const docker = {
    image: 'a',
    mounts: [{ source: '/srv', target: '/srv' }],
    tmpfs: [{ target: '/t' }],
  }
  const start = {
    allocation: 'a',
    task: 't',
    job: 'j',
    slot: 0,
    spec: taskSpec({ docker }),
    ports: {},
    env: {},
  }
  const settings = { cluster: 'c', node: 'n', hostIp: '127.0.0.1', logBytesMax: 1, logFiles: 1 }
  const volumes = [{ source: '/volumes/a', target: '/a', readOnly: true }]
  return containerOptions(start, settings, { volumes, engine: readInfo(info) }).HostConfig!
}

test("with SELinux the agent's own directories are relabelled, and host paths are not", () => {
  const { Binds, Mounts } = mountsOn({ SecurityOptions: ['name=selinux'] })
  assert.equal(Binds, ['/volumes/a:/a:ro,z'])
  assert.equal(
    Mounts!.map(({ Source }) => Source),
    ['/srv'],
  )
  assert.is(mountsOn({}).Binds, undefined)
})

test('Podman gets no uid for a tmpfs', () => {
  assert.match(mountsOn({}).Tmpfs!['/t']!, 'uid=0')
  assert.not.match(mountsOn({ BuildahVersion: '1.43' }).Tmpfs!['/t']!, 'uid')
})

test.run()
