/** The guards of strict slots: they end tasks in time, whatever the agent does. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Guards } from '../../../../../node/tasks/runtime/guard/guards.ts'
import {
  exitOf,
  main,
  numberIn,
  processStart,
  runs,
  testProcesses,
  until,
  withProcesses,
  workOf,
} from '../fixture.ts'

const test = suite('guards')

const now = () => Math.floor(performance.now())
const guardMs = 60_000
/** The children of the task: one in its session, and one that has left it. */
const command = [
  'sh',
  '-c',
  'trap "" TERM; sleep 600 & echo $! >child; setsid sh -c "echo \\$\\$ >stray; exec sleep 600" & exec sleep 600',
]

for (const limits of ['auto', 'none'] as const)
  test(
    `without news a guard kills all processes of the task, with limits: ${limits}`,
    withProcesses(
      async (bed) => {
        // An agent of another cluster, whose allocation has the same id.
        const other = testProcesses({ limits })
        const guards = new Guards({ dataDir: bed.dataDir, now, guardMs: 0 })
        const guard = guards.guardFor(main('a'), now() + 2000)
        await bed.runtime.start({ ...processStart({ allocation: 'a', command }), guard })
        const pids = [
          await numberIn(workOf(bed, 'a', 'child')),
          await numberIn(workOf(bed, 'a', 'stray')),
        ]
        const sleep = { allocation: 'a', command: ['sleep', '600'] }
        const { pid: bystander } = await other.runtime.start(processStart(sleep))
        assert.ok(pids.every(runs))
        await guards.extend('a', now() + 4000)
        await until(() => !pids.some(runs), 'the end of all processes')
        assert.is((await exitOf(bed.told, main('a'))).exitCode, 137)
        const isOtherAlive = runs(bystander!)
        await other.clean()
        assert.ok(isOtherAlive, 'it has killed a task of another agent')
      },
      { limits },
    ),
  )

test(
  'a task does not begin when the lease of its slot has ended',
  withProcesses(async (bed) => {
    const guards = new Guards({ dataDir: bed.dataDir, now, guardMs: 0 })
    const guard = guards.guardFor(main('a'), now() - 1)
    const failure = await bed.runtime
      .start({ ...processStart({ allocation: 'a', command: ['touch', 'begun'] }), guard })
      .catch((error) => error)
    assert.equal([failure.code, failure.definite], ['lease-over', true])
  }),
)

test('what others agreed to before the machine was suspended counts no more', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'starling-guards-'))
  const time = { ms: 1000, suspendedMs: 0 }
  const guards = new Guards({
    dataDir,
    guardMs,
    now: () => time.ms,
    uptime: () => (time.ms + time.suspendedMs) / 1000,
  })
  const written = () => Number(readFileSync(join(dataDir, 'leases', 'a', 'until'), 'utf8'))
  try {
    await guards.begin('a', time.ms + guardMs)
    assert.is(written(), 61)
    time.suspendedMs = 3_600_000
    time.ms = 2000
    await guards.extend('a', 1900 + guardMs)
    assert.is(written(), 61)
    await guards.extend('a', 2100 + guardMs)
    assert.is(written(), 3662)
  } finally {
    await guards.remove('a')
    rmSync(dataDir, { recursive: true, force: true })
  }
})

test('the next agent reports a lease that has expired, and no other one', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'starling-guards-'))
  const time = { ms: 1000 }
  const lapses = []
  const nextAgent = () =>
    new Guards({
      dataDir,
      guardMs,
      now: () => time.ms,
      uptime: () => time.ms / 1000,
      onLapsed: (...lapse) => lapses.push(lapse),
    })
  try {
    await nextAgent().begin('a', time.ms + guardMs)
    time.ms += guardMs - 1000
    await nextAgent().extend('a', time.ms + guardMs)
    assert.equal(lapses, [])
    time.ms += guardMs + 7000
    const guards = nextAgent()
    await guards.extend('a', time.ms + guardMs)
    await guards.begin('a', time.ms + guardMs)
    assert.equal(lapses, [['a', 7]])
  } finally {
    rmSync(dataDir, { recursive: true, force: true })
  }
})

test.run()
