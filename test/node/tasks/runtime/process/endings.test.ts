/** How tasks of the process runtime end. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readProcess } from '../../../../../node/tasks/runtime/process-identity.ts'
import type { TaskExit } from '../../../../../node/tasks/runtime/runtime.ts'
import {
  exitedWith,
  exitOf,
  killedBy,
  main,
  processStart,
  readAll,
  runs,
  testProcesses,
  until,
  withProcesses,
} from '../fixture.ts'

const test = suite('the ends of processes')

test(
  'the end of a task leaves that of another cluster on this machine alone',
  withProcesses(
    async ({ runtime }) => {
      const other = testProcesses({ limits: 'none' })
      const task = processStart({ allocation: 'a', command: ['sleep', '60'] })
      try {
        const { pid } = await other.runtime.start(task)
        await runtime.start(task)
        await runtime.stop(main('a'), 1000)
        assert.ok(runs(pid!))
      } finally {
        await other.clean()
      }
    },
    { limits: 'none' },
  ),
)

const endings: [what: string, script: string, exit: TaskExit][] = [
  ['success', 'exit 0', exitedWith(0)],
  ['a code', 'exit 7', exitedWith(7)],
  ['the largest code', 'exit 255', exitedWith(255)],
  ['a signal', 'kill -9 $$', killedBy('SIGKILL', 137)],
  ['a signal of its group', 'kill -TERM 0; sleep 60', killedBy('SIGTERM', 143)],
  ['a crash', 'kill -SEGV $$', killedBy('SIGSEGV', 139)],
]
for (const [what, script, exit] of endings)
  test(
    `ends with ${what}`,
    withProcesses(async ({ runtime, told }) => {
      await runtime.start(processStart({ allocation: 'a', command: ['sh', '-c', script] }))
      assert.equal(await exitOf(told, main('a')), exit)
      assert.is(told.length, 1)
      assert.is(await readAll(runtime, main('a'), { stream: 'stderr' }), '', 'it wrote nothing')
    }),
  )

test(
  'tells the pid of the command itself, and takes its death for what it is',
  withProcesses(async ({ runtime, told }) => {
    const start = processStart({ allocation: 'a', command: ['sleep', '1000'] })
    const { pid, containerId } = await runtime.start(start)
    await until(
      () => readFileSync(`/proc/${pid}/cmdline`, 'latin1') === 'sleep\x001000\x00',
      'the command',
    )
    assert.is(containerId, null)
    assert.equal(await runtime.start(start), { pid, containerId: null }, 'a second start finds it')
    process.kill(pid!, 'SIGKILL')
    assert.equal(await exitOf(told, main('a')), killedBy('SIGKILL', 137))
  }),
)

test(
  'has the payload of its run, whoever it runs as',
  withProcesses(async ({ runtime, told }) => {
    const command = ['sh', '-c', 'id -u; cat "$STARLING_PAYLOAD"']
    const user = process.getuid?.() === 0 ? { user: 'nobody' } : {}
    const start = processStart({ allocation: 'a', command, process: user })
    await runtime.start({ ...start, payload: Buffer.from([0x61, 0x0a]) })
    assert.is((await exitOf(told, main('a'))).exitCode, 0)
    assert.match(await readAll(runtime, main('a')), /^[1-9][0-9]*\na\n$/)
  }),
)

test(
  'begins with default signals and without foreign files',
  withProcesses(async ({ runtime, told }) => {
    const command = ['sh', '-c', 'grep -E "Sig(Blk|Ign)" /proc/self/status; ls /proc/self/fd']
    await runtime.start(processStart({ allocation: 'a', command }))
    await exitOf(told, main('a'))
    const [blocked, ignored, ...files] = (await readAll(runtime, main('a'))).trim().split(/\n/)
    assert.match(`${blocked} ${ignored}`, /^SigBlk:\t0+ SigIgn:\t0+$/)
    // 3 is the folder that ls reads: were anything left open, it would be a later one.
    assert.ok(files.includes('3') && !files.includes('4'), files.join())
  }),
)

test(
  'stops with SIGTERM, which the task may answer in its own way',
  withProcesses(async ({ runtime, told }) => {
    const command = [
      'sh',
      '-c',
      'trap "echo bye; exit 3" TERM; echo up; while :; do sleep 0.05; done',
    ]
    await runtime.start(processStart({ allocation: 'a', command }))
    await until(async () => (await readAll(runtime, main('a'))) === 'up\n', 'the task')
    const exit = exitedWith(3)
    assert.equal(await runtime.stop(main('a'), 20_000), exit)
    assert.equal(told, [{ ref: main('a'), exit }])
    assert.is(await readAll(runtime, main('a')), 'up\nbye\n')
    assert.equal(await runtime.stop(main('a'), 20_000), exit, 'a second stop')
  }),
)

test(
  'stops with the signal that the task asks for',
  withProcesses(async (bed) => {
    const script = 'trap "exit 4" QUIT; trap "" TERM; echo up; while :; do sleep 0.05; done'
    for (const allocation of ['own', 'adopted']) {
      const task = { stopSignal: 'SIGQUIT' }
      await bed.runtime.start(processStart({ allocation, command: ['sh', '-c', script], task }))
      await until(async () => (await readAll(bed.runtime, main(allocation))) === 'up\n', 'the task')
      if (allocation === 'adopted') await bed.reopen()
      const exit = await bed.runtime.stop(main(allocation), 20_000)
      assert.equal(exit, exitedWith(4))
    }
  }),
)

test(
  'a suspended task can handle its stop signal',
  withProcesses(async ({ runtime }) => {
    const script = 'trap "exit 3" TERM; kill -STOP $$; while :; do sleep 0.05; done'
    const start = processStart({ allocation: 'a', command: ['sh', '-c', script] })
    const { pid } = await runtime.start(start)
    await until(() => readProcess(pid!)?.state === 'T', 'it is suspended')
    assert.equal(await runtime.stop(main('a'), 20_000), exitedWith(3))
  }),
)

test(
  'a suspended task that leads its own process group can handle its stop signal',
  withProcesses(async ({ runtime }) => {
    const script = 'trap "exit 3" TERM; kill -STOP $$; while :; do sleep 0.05; done'
    const start = processStart({ allocation: 'a', command: ['setsid', 'sh', '-c', script] })
    const { pid } = await runtime.start(start)
    await until(() => readProcess(pid!)?.state === 'T', 'it is suspended')
    assert.equal(await runtime.stop(main('a'), 20_000), exitedWith(3))
  }),
)

test.run()
