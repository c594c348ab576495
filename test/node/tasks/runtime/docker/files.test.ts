/** Copies from and to a container whose image has no program for that. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { pack } from 'tar-stream'
import * as assert from 'uvu/assert'
import { nameOf, packFiles } from '../../../../../node/base/archive/pack.ts'
import { unpackFiles } from '../../../../../node/base/archive/unpack.ts'
import type { Runtime } from '../../../../../node/tasks/runtime/runtime.ts'
import { main } from '../fixture.ts'
import { containerStart, failureOf, test, testDocker, withAgent } from './containers.ts'

const here = mkdtempSync(join(tmpdir(), 'starling-copies-'))
test.after(() => rmSync(here, { recursive: true }))

const ignore = () => undefined

function copyIn(runtime: Runtime, from: string, path: string) {
  const archive = packFiles(join(here, from), ignore)
  return runtime.copyTo(main('a'), { path, as: 'cp', archive })
}

async function copyOut(runtime: Runtime, path: string, target: string): Promise<void> {
  const archive = Readable.from(runtime.copyFrom(main('a'), { path, onReport: ignore }))
  const name = nameOf(path)
  await unpackFiles(archive, { target: join(here, target), as: 'cp', name, leaveOut: ignore })
}

/** It has no tar, and runs as somebody else. */
const sleeper = {
  allocation: 'a',
  args: ['/bin/busybox', 'sleep', '3600'],
  docker: { user: 'nobody', directory: '/tmp' },
}

const run = async (runtime: Runtime, ...command: string[]) =>
  (await runtime.exec(main('a'), ['busybox', ...command], 10_000)).output

testDocker(
  'go where cp -r would put them, belong to the user of the task, and come back as they were',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart(sleeper))
    const long = `${'ä'.repeat(120)}.txt`
    mkdirSync(join(here, 'tree/with two  spaces'), { recursive: true })
    writeFileSync(join(here, 'tree', long), 'long')
    const script = "touch empty; echo x >run; chmod 751 run; ln -s /etc 'with two  spaces/link'"
    execFileSync('sh', ['-c', script], { cwd: join(here, 'tree') })
    await copyIn(runtime, 'tree', 'new')
    await copyIn(runtime, 'tree', '/tmp/new/')
    await copyIn(runtime, 'tree/run', '/tmp/renamed')
    const stat = await run(runtime, 'stat', '-c', '%n %U %a', 'new', 'new/tree/run', 'renamed')
    assert.is(stat, 'new nobody 755\nnew/tree/run nobody 751\nrenamed nobody 751\n')
    await copyOut(runtime, 'new/tree', 'back')
    await copyOut(runtime, '/tmp/renamed', 'back/with two  spaces')
    assert.is(readFileSync(join(here, 'back/with two  spaces/renamed'), 'utf8'), 'x\n')
    rmSync(join(here, 'back/with two  spaces/renamed'))
    execFileSync('diff', ['-r', '--no-dereference', join(here, 'tree'), join(here, 'back')])
    assert.match(
      execFileSync('stat', ['-c', '%a', join(here, 'back/run')], { encoding: 'utf8' }),
      /751/,
    )
  }),
)

testDocker(
  'say what is wrong',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart({ ...sleeper, docker: { readOnly: true } }))
    writeFileSync(join(here, 'one'), '1')
    const out = await failureOf(copyOut(runtime, '/nosuch', 'x'))
    assert.equal(
      [out.code, out.message],
      ['file-missing', '/nosuch: there is no such file in the container'],
    )
    assert.is((await failureOf(copyIn(runtime, 'one', '/no/such'))).code, 'file-missing')
    assert.is((await failureOf(copyIn(runtime, 'one', '/nosuch/'))).code, 'copy-impossible')
    assert.is((await failureOf(copyIn(runtime, 'one', '/new'))).code, 'file-refused')
    assert.is((await failureOf(copyIn(runtime, 'nosuch', '/tmp'))).code, 'copy-failed')
  }),
)

testDocker(
  'leave no half of a file, whether the client goes or the container ends',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart(sleeper))
    const begin = () => {
      const archive = new PassThrough()
      const tar = pack().on('error', () => undefined)
      tar.entry({ name: 'whole' }, 'x')
      tar
        .entry({ name: 'half', size: 1e8 })
        .on('error', () => undefined)
        .write(Buffer.alloc(1e6))
      tar.pipe(archive)
      return { archive, copied: runtime.copyTo(main('a'), { path: '/tmp', as: 'into', archive }) }
    }
    const left = begin()
    const [failed] = [failureOf(left.copied), await delay(500)]
    left.archive.destroy(new Error('gone'))
    await failed
    assert.is(await run(runtime, 'ls', '/tmp'), '')
    const { copied } = begin()
    const ended = failureOf(copied)
    await runtime.stop(main('a'), 0)
    assert.match((await ended).message, /has ended before the copy was complete/)
    assert.ok(!readdirSync(tmpdir()).some((name) => name.startsWith('copy-')))
  }),
)

testDocker(
  'leave an earlier copy as it is if the file is cut meanwhile',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart(sleeper))
    await run(runtime, 'truncate', '-s', '3', '/tmp/log')
    writeFileSync(join(here, 'log'), '')
    truncateSync(join(here, 'log'), 10_000_000)
    const archive = packFiles(join(here, 'log'), ignore)
    await once(archive, 'readable')
    truncateSync(join(here, 'log'), 0)
    const sent = runtime.copyTo(main('a'), { path: '/tmp', as: 'cp', archive })
    assert.match((await failureOf(sent)).message, /^log was truncated while it was copied/)
    assert.is(await run(runtime, 'stat', '-c', '%s', '/tmp/log'), '3\n')
  }),
)

test.run()
