/** What a container is given: the payload of its run, files, limits, devices, and the network of its group. */
import {
  chmodSync,
  createWriteStream,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import * as assert from 'uvu/assert'
import { saveImage } from '../../../../../node/tasks/runtime/docker/images/save.ts'
import { image } from '../../../../../scripts/testbed/docker-engine.ts'
import { exitOf, main, readAll, until } from '../fixture.ts'
import {
  containerStart,
  docker,
  engine,
  isPodman,
  test,
  testDocker,
  withAgent,
} from './containers.ts'
import './permission.ts'

testDocker(
  'has the payload of its run, whoever it runs as',
  withAgent(async ({ runtime, told }) => {
    for (const [i, payload] of [Buffer.from('one\n'), Buffer.alloc(16_384, 'x\n')].entries()) {
      const args = ['sh', '-c', 'cat "$STARLING_PAYLOAD"']
      const wishes = { allocation: `a${i}`, args, docker: { user: '65534' } }
      await runtime.start({ ...containerStart(wishes), payload })
      assert.is((await exitOf(told, main(`a${i}`))).exitCode, 0)
      assert.is(await readAll(runtime, main(`a${i}`)), payload.toString())
    }
  }),
)

testDocker(
  'finds files from texts where they belong, in directories that its image lacks, too',
  withAgent(async ({ runtime, told }) => {
    const directory = mkdtempSync(join(tmpdir(), 'starling-links-'))
    const source = join(directory, '0-key')
    chmodSync(directory, 0o711)
    writeFileSync(source, 'first key\n')
    const texts = [{ path: '/etc/starling-test/new/x', text: 'one\n' }]
    const links = Promise.resolve([{ path: '/etc/starling-test/key', source }])
    const show = `cat ${texts[0]!.path} /etc/starling-test/key`
    const script = `trap "${show}; exit 0" HUP; ${show}; while :; do sleep 0.1; done`
    const docker = { user: '65534' }
    const start = containerStart({ allocation: 'a', args: ['sh', '-c', script], docker })
    await runtime.start({ ...start, texts, links })
    const output = () => readAll(runtime, main('a'))
    await until(async () => (await output()) === 'one\nfirst key\n', 'it has both')
    await runtime.writeTexts(main('a'), [{ ...texts[0]!, text: 'two\n' }])
    writeFileSync(`${source}.new`, 'second key\n')
    renameSync(`${source}.new`, source)
    await runtime.signal(main('a'), 'SIGHUP')
    assert.is((await exitOf(told, main('a'))).exitCode, 0)
    assert.is(await output(), 'one\nfirst key\ntwo\nsecond key\n')
    rmSync(directory, { recursive: true })
  }),
)

testDocker(
  'gets its files after a failed copy, even if its usage was read meanwhile',
  withAgent(async ({ runtime, told }) => {
    const directory = mkdtempSync(join(tmpdir(), 'starling-files-'))
    const path = join(directory, 'library')
    const files = Promise.resolve([{ path, place: '/library' }])
    const start = { ...containerStart({ allocation: 'a', args: ['cat', '/library'] }), files }
    assert.instance(await runtime.start(start).catch((error) => error), Error)
    assert.is(await runtime.stats(main('a')), undefined)
    writeFileSync(path, 'from the node\n')
    await runtime.start(start)
    assert.is((await exitOf(told, main('a'))).exitCode, 0)
    assert.is(await readAll(runtime, main('a')), 'from the node\n')
    rmSync(directory, { recursive: true })
  }),
)

testDocker(
  'explains that no file can be copied into a read-only root file system',
  withAgent(async ({ runtime }) => {
    const start = containerStart({ allocation: 'a', args: ['true'], docker: { readOnly: true } })
    const texts = [{ path: '/etc/settings', text: 'one\n' }]
    const failure = await runtime.start({ ...start, texts }).catch((error) => error)
    // Podman copies the file.
    if (!isPodman) assert.match(failure.message, 'use docker.directories')
  }),
)

testDocker(
  'runs an image that came as a file, with files of its node, and leaves the names of the engine alone',
  withAgent(async ({ runtime, told }) => {
    const directory = mkdtempSync(join(tmpdir(), 'starling-image-'))
    const [path, library] = [join(directory, 'image.tar'), join(directory, 'library')]
    const { content } = await saveImage(image, `unix://${engine.socketPath}`)
    await pipeline(content, createWriteStream(path))
    writeFileSync(library, 'from the node\n')
    const docker = { image: 'local/shop:1', directory: '/srv/shop', user: '65534' }
    const args = ['cat', 'lib/library']
    const start = containerStart({ allocation: 'pushed', args, docker })
    const files = Promise.resolve([{ path: library, place: 'lib/library' }])
    const file = Promise.resolve({ path, sha256: 'a'.repeat(64) })
    await runtime.start({ ...start, files, image: file })
    assert.is((await exitOf(told, main('pushed'))).exitCode, 0)
    assert.is(await readAll(runtime, main('pushed')), 'from the node\n')
    rmSync(directory, { recursive: true })
  }),
)

testDocker(
  'has the capabilities, devices, limits and directories in memory that its job names',
  withAgent(
    async ({ runtime, told }) => {
      const driver = isPodman ? 'json-file' : 'local'
      const wishes = {
        user: '1000',
        capabilities: { drop: ['ALL'], add: ['KILL'] },
        devices: [{ source: '/dev/zero', target: '/dev/given' }],
        ulimits: { nofile: { soft: 100, hard: 200 } },
        tmpfs: [{ target: '/www', size: 8 }],
        shmSize: 16,
        logs: { driver, size: 1, files: 1 },
      }
      const script =
        'grep CapBnd /proc/self/status; ls /dev/given; ulimit -n; ulimit -Hn; df -m /www /dev/shm; ' +
        'cp /bin/busybox /www/true && /www/true'
      const start = containerStart({ allocation: 'w', args: ['sh', '-c', script], docker: wishes })
      const { containerId } = await runtime.start(start)
      assert.is((await exitOf(told, main('w'))).exitCode, 0)
      assert.match(
        await readAll(runtime, main('w')),
        /\t0+20\n\/dev\/given\n100\n200\n.*\ntmpfs +8 .*\nshm +16 /,
      )
      const { LogConfig } = (await docker().getContainer(containerId!).inspect()).HostConfig
      if (!isPodman)
        assert.equal([LogConfig?.Type, LogConfig?.Config['max-size']], ['local', '1048576'])
    },
    { 'host-paths': ['/dev/zero'] },
  ),
)

testDocker(
  'the network of a group outlives its tasks and their agent, and is made anew if it is lost',
  withAgent(async (first, another) => {
    const wishes = { network: 'group', capabilities: { add: ['NET_ADMIN'] } }
    const start = containerStart({ allocation: 'g', args: ['sleep', '600'], docker: wishes })
    await first.runtime.start(start)
    await first.runtime.exec(start, ['ip', 'addr', 'add', '127.9.9.9/32', 'dev', 'lo'], 60_000)
    await first.runtime.stop(start, 0)
    await first.runtime.close()
    const { runtime, told } = another()
    const addresses = async () => (await runtime.exec(start, ['ip', 'addr'], 60_000)).output
    assert.is((await runtime.observe()).length, 1, 'the holder is no task')
    await runtime.start(start)
    assert.match(await addresses(), '127.9.9.9')
    const holder = docker().getContainer('starling-g_network')
    await (isPodman ? holder.kill() : holder.remove({ force: true }))
    assert.match((await exitOf(told, main('g'))).reason.message, 'held its network')
    await runtime.start(start)
    assert.not.match(await addresses(), '127.9.9.9')
    await runtime.remove('g')
    const filters = { label: ['starling.allocation=g'] }
    assert.equal(await docker().listContainers({ all: true, filters }), [])
  }),
)

testDocker(
  'an empty volume gets the files of the image',
  withAgent(async ({ runtime, told }) => {
    const source = mkdtempSync(join(engine.socketPath, '../volume-'))
    const start = containerStart({ allocation: 'v', args: ['cp', '/www/index.html', '/www/copy'] })
    const mount = { name: 'data', target: '/www', readOnly: false, fromImage: true }
    const spec = { ...start.spec, docker: { ...start.spec.docker!, volumes: [mount] } }
    await runtime.start({
      ...start,
      spec,
      volumes: Promise.resolve([{ source, target: '/www', readOnly: false }]),
    })
    assert.is((await exitOf(told, main('v'))).exitCode, 0)
    assert.is(readFileSync(join(source, 'copy'), 'utf8'), 'hello from a container\n')
    assert.is(statSync(source).mode & 0o777, 0o755)
  }),
)

testDocker(
  'reports the files that a VOLUME of its image keeps out of its volume',
  withAgent(async ({ runtime }) => {
    const made = await docker().createContainer({ Image: image })
    await made.commit({ repo: 'local/nested', changes: 'VOLUME /db/data/ /db/unused /dbx /exact' })
    await made.remove()
    const args = ['sh', '-c', 'touch /db/data/a /dbx/a /exact/a; echo written; sleep 600']
    const mounts = ['/db', '/exact'].map((target) => ({
      source: mkdtempSync(join(engine.socketPath, '../volume-')),
      target,
    }))
    const start = containerStart({ allocation: 'h', args, docker: { image: 'local/nested' } })
    await runtime.start({ ...start, volumes: Promise.resolve(mounts) })
    await until(async () => (await readAll(runtime, main('h'))) === 'written\n', 'it has written')
    assert.equal((await runtime.examine(main('h')))?.hiddenPaths, ['/db/data'])
  }),
)

test.run()
