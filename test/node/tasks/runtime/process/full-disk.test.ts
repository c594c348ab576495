/** A process restarts in place on a disk that has no free block and no free inode. The disk is a small tmpfs. */
import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { failed } from '../../../../../node/tasks/runtime/effect-failure.ts'
import { Guards } from '../../../../../node/tasks/runtime/guard/guards.ts'
import { RuntimeFailure, type TaskStart } from '../../../../../node/tasks/runtime/runtime.ts'
import { needsRoot, type Obstacle, skipIf } from '../../../../skip.ts'
import {
  exitOf,
  main,
  processStart,
  runs,
  type TestProcesses,
  testProcesses,
  until,
  workOf,
} from '../fixture.ts'

const mount = (directory: string): boolean =>
  spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=1m,nr_inodes=100', 'tmpfs', directory]).status ===
  0
const unmount = (directory: string): unknown => spawnSync('umount', ['-l', directory])

function whyNoDisk(): Obstacle {
  const directory = fs.mkdtempSync(join(tmpdir(), 'starling-disk-'))
  const isMounted = mount(directory)
  unmount(directory)
  fs.rmdirSync(directory)
  return !isMounted && 'no tmpfs can be mounted'
}

const test = skipIf(needsRoot || whyNoDisk(), suite('process/full-disk'))

function untilFull(write: (count: number) => void): void {
  try {
    for (let count = 0; ; count++) write(count)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
  }
}

/**
 * `fill` takes all free blocks and inodes. It also holds every file open, so deleting one frees nothing. That has the
 * effect of another writer that always takes the freed space first.
 */
function withDisk(body: (bed: TestProcesses, fill: () => void) => Promise<void>) {
  return async (): Promise<void> => {
    const bed = testProcesses()
    const held: number[] = []
    const fill = (): void => {
      // The second names of the logs disappear in the background after a stop.
      for (const entry of fs.readdirSync(bed.dataDir, { recursive: true, withFileTypes: true }))
        if (entry.isFile() && !entry.name.endsWith('-link'))
          held.push(fs.openSync(join(entry.parentPath, entry.name), 'r'))
      untilFull(() => fs.appendFileSync(join(bed.dataDir, 'ballast'), Buffer.alloc(4096)))
      untilFull((count) => fs.writeFileSync(join(bed.dataDir, `ballast-${count}`), ''))
    }
    assert.ok(mount(bed.dataDir))
    try {
      await body(bed, fill)
    } finally {
      for (const file of held) fs.closeSync(file)
      for (const { allocation } of await bed.runtime.observe()) await bed.runtime.remove(allocation)
      unmount(bed.dataDir)
      await bed.clean()
    }
  }
}

function freeInodes({ dataDir }: TestProcesses): void {
  for (let count = 0; count < 10; count++) fs.rmSync(join(dataDir, `ballast-${count}`))
}

function sleeper(more: Partial<TaskStart> = {}): TaskStart {
  return { ...processStart({ allocation: 'a', command: ['sleep', '60'] }), ...more }
}

const withText = (text: string): TaskStart =>
  sleeper({ texts: [{ path: 'etc/app.conf', text, executable: false }] })

async function codeOf(start: Promise<unknown>): Promise<string> {
  return await start.then(
    () => 'started',
    (error) => failed(1, error).code,
  )
}

const tasks: { [what: string]: (bed: TestProcesses) => TaskStart } = {
  'a task': () => sleeper(),
  'a task with a text file': () => withText('port = 80'),
  'a task with a lease': ({ dataDir }) => {
    const guards = new Guards({ dataDir, now: () => performance.now(), guardMs: 60_000 })
    return sleeper({ guard: guards.guardFor(main('a'), performance.now() + 60_000) })
  },
}
for (const [what, taskIn] of Object.entries(tasks))
  test(
    `${what} restarts, and the next agent adopts it`,
    withDisk(async (bed, fill) => {
      const task = taskIn(bed)
      let { pid } = await bed.runtime.start({ ...task, env: { LONGER: 'x'.repeat(100) } })
      for (let restart = 0; restart < 3; restart++) {
        await bed.runtime.stop(task, 0)
        fill()
        pid = (await bed.runtime.start(task)).pid
      }
      const [observed] = await (await bed.reopen()).observe()
      assert.equal([observed?.running, observed?.pid, runs(pid!)], [true, pid, true])
    }),
  )

test(
  'a restart that is abandoned leaves no task, and keeps the space for the next one',
  withDisk(async (bed, fill) => {
    await bed.runtime.start(sleeper())
    await bed.runtime.stop(main('a'), 0)
    const guard = () => Promise.reject(new RuntimeFailure('lease-over', 'too late', true))
    assert.is(await codeOf(bed.runtime.start(sleeper({ guard }))), 'lease-over')
    assert.equal(await (await bed.reopen()).observe(), [])
    fill()
    // The exit file of an abandoned start is replaced.
    freeInodes(bed)
    assert.is(await codeOf(bed.runtime.start(sleeper())), 'started')
  }),
)

test(
  'a start that needs space fails, so that another node can take the task',
  withDisk(async (bed, fill) => {
    const longer = 'x'.repeat(200_000)
    await bed.runtime.start(withText('port = 80'))
    await bed.runtime.stop(main('a'), 0)
    fill()
    for (let retry = 0; retry < 2; retry++)
      assert.is(await codeOf(bed.runtime.start(withText(longer))), 'node-unable')
    assert.is(await codeOf(bed.runtime.start(sleeper({ allocation: 'b' }))), 'node-unable')
    freeInodes(bed)
    fs.truncateSync(join(bed.dataDir, 'ballast'))
    await bed.runtime.start(withText(longer))
    assert.is(fs.readFileSync(workOf(bed, 'a', 'etc/app.conf'), 'utf8'), longer)
  }),
)

test(
  'an adopted task that cannot write its exit code is not said to have ended without an agent',
  withDisk(async (bed, fill) => {
    const { pid } = await bed.runtime.start(sleeper())
    await until(() => fs.readFileSync(`/proc/${pid}/comm`, 'utf8') === 'sleep\n', 'it begins')
    await (await bed.reopen()).observe()
    fill()
    process.kill(pid!, 'SIGKILL')
    const { exitCode, reason } = await exitOf(bed.told, main('a'))
    assert.equal([exitCode, reason.message], [null, 'ended with an unknown exit code'])
  }),
)

test.run()
