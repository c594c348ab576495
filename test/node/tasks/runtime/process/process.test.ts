import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { RuntimeFailure } from '../../../../../node/tasks/runtime/runtime.ts'
import { needsRoot, skipIf } from '../../../../skip.ts'
import {
  exitedWith,
  exitOf,
  killedBy,
  limitsHere,
  main,
  numberIn,
  processStart,
  readAll,
  runs,
  until,
  withProcesses,
  workOf,
} from '../fixture.ts'

const test = suite('process')

const limits = await limitsHere()

test(
  'files from texts are written before each start, and not through links that the task has left',
  withProcesses(async ({ runtime, told }) => {
    const script = 'cat conf/x; rm conf/x; ln -s /dev/full conf/x'
    for (const text of ['one\n', 'two\n']) {
      const start = processStart({ allocation: 'a', command: ['sh', '-c', script] })
      await runtime.start({ ...start, texts: [{ path: 'conf/x', text }] })
      assert.equal(await exitOf(told, main('a')), exitedWith(0))
      told.length = 0
    }
    assert.is(await readAll(runtime, main('a')), 'one\ntwo\n')
  }),
)

test(
  'files from texts are replaced while the task runs, and a signal tells it so',
  withProcesses(async (bed) => {
    const script = 'trap "cat conf/x; exit 0" HUP; echo up; while :; do sleep 0.05; done'
    const start = processStart({ allocation: 'a', command: ['sh', '-c', script] })
    await bed.runtime.start({ ...start, texts: [{ path: 'conf/x', text: 'one\n' }] })
    await until(async () => (await readAll(bed.runtime, main('a'))) === 'up\n', 'it is up')
    await bed.runtime.writeTexts(main('a'), [{ path: 'conf/x', text: 'two\n' }])
    await bed.runtime.signal(main('a'), 'SIGHUP')
    assert.equal(await exitOf(bed.told, main('a')), exitedWith(0))
    assert.is(await readAll(bed.runtime, main('a')), 'up\ntwo\n')
  }),
)

test(
  'kills what does not end within the grace',
  withProcesses(async (bed) => {
    const command = ['sh', '-c', 'trap "" TERM; echo $$ >self; while :; do sleep 0.05; done']
    await bed.runtime.start(processStart({ allocation: 'a', command }))
    const pid = await numberIn(workOf(bed, 'a', 'self'))
    const startedAt = performance.now()
    const exit = await bed.runtime.stop(main('a'), 300)
    assert.equal(exit, killedBy('SIGKILL', 137))
    assert.ok(performance.now() - startedAt >= 290)
    assert.not.ok(runs(pid))
  }),
)

test(
  'with stopSignalTo: all, lets a child use the grace, though its parent has ended',
  withProcesses(async (bed) => {
    const child =
      'trap "sleep 0.3; echo tidy >tidy; exit" TERM; echo 1 >up; while :; do sleep 0.05; done'
    const command = ['sh', '-c', `sh -c '${child}' & wait`]
    const task = { stopSignalTo: 'all' }
    await bed.runtime.start(processStart({ allocation: 'a', command, task }))
    await numberIn(workOf(bed, 'a', 'up'))
    assert.is((await bed.runtime.stop(main('a'), 20_000)).exitCode, 143)
    assert.is(readFileSync(workOf(bed, 'a', 'tidy'), 'utf8'), 'tidy\n')
  }),
)

/** Ends its worker itself, as celery does, and leaves another one behind. */
const manager = `
  trap 'sleep 0.3; touch end; wait $worker; exit 6' TERM
  sh -c 'trap "echo signalled >signalled" TERM; echo 1 >up; while [ ! -e end ]; do sleep 0.05; done' &
  worker=$!
  sh -c 'echo $$ >left; exec sleep 1000' &
  while :; do sleep 0.05; done`

for (const life of ['the agent that has started it', 'the next agent'])
  test(
    `sends the stop signal to the main process only, then kills what is left (${life})`,
    withProcesses(async (bed) => {
      await bed.runtime.start(processStart({ allocation: 'a', command: ['sh', '-c', manager] }))
      await numberIn(workOf(bed, 'a', 'up'))
      const left = await numberIn(workOf(bed, 'a', 'left'))
      if (life === 'the next agent') await bed.reopen()
      assert.is((await bed.runtime.stop(main('a'), 20_000)).exitCode, 6)
      assert.not.ok(existsSync(workOf(bed, 'a', 'signalled')))
      assert.not.ok(runs(left))
    }),
  )

test(
  'gives a grace of 600 hours, which is longer than any timer of Node.js',
  withProcesses(async ({ runtime }) => {
    const script = 'trap "sleep 0.3; exit 3" TERM; echo up; while :; do sleep 0.05; done'
    await runtime.start(processStart({ allocation: 'a', command: ['sh', '-c', script] }))
    await until(async () => (await readAll(runtime, main('a'))) === 'up\n', 'the task')
    assert.is((await runtime.stop(main('a'), 600 * 3_600_000)).exitCode, 3)
  }),
)

for (const mode of ['auto', 'none'] as const) {
  const where = mode === 'auto' ? limits : 'none'
  test(
    `leaves nothing of a stopped task, whatever its group and session (${where})`,
    withProcesses(
      async (bed) => {
        const script =
          'setsid sh -c "echo \\$\\$ >session; trap \\"\\" TERM; while :; do sleep 0.1; done" & ' +
          'sh -c "echo \\$\\$ >child; exec sleep 1000" & echo $$ >self; wait'
        await bed.runtime.start(processStart({ allocation: 'a', command: ['sh', '-c', script] }))
        const files = ['self', 'child', 'session'].map((file) => workOf(bed, 'a', file))
        const pids = await Promise.all(files.map(numberIn))
        assert.ok(pids.every(runs))
        await bed.runtime.stop(main('a'), 300)
        assert.equal(pids.filter(runs), [])
      },
      { limits: mode },
    ),
  )

  test(
    `kills what a task leaves behind when it ends by itself (${where})`,
    withProcesses(
      async (bed) => {
        const command = ['sh', '-c', 'setsid sleep 1000 & echo $! >left; exit 4']
        await bed.runtime.start(processStart({ allocation: 'a', command }))
        const left = await numberIn(workOf(bed, 'a', 'left'))
        assert.is((await exitOf(bed.told, main('a'))).exitCode, 4)
        assert.not.ok(runs(left))
      },
      { limits: mode },
    ),
  )
}

test(
  'kills the command when its wrapper is killed',
  withProcesses(async ({ runtime, told }) => {
    const start = processStart({ allocation: 'a', command: ['sleep', '1000'] })
    const { pid } = await runtime.start(start)
    const wrapper = Number(/^PPid:\t(\d+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
    process.kill(wrapper, 'SIGKILL')
    assert.equal(await exitOf(told, main('a')), killedBy('SIGKILL', 137))
    assert.not.ok(runs(pid!))
  }),
)

test(
  'may be started again after its end, with its logs going on',
  withProcesses(async ({ runtime, told }) => {
    const start = processStart({ allocation: 'a', command: ['sh', '-c', 'echo run; exit 1'] })
    for (const time of [1, 2, 3]) {
      await runtime.start(start)
      await until(() => told.length === time, `exit ${time}`)
    }
    assert.is(await readAll(runtime, main('a')), 'run\nrun\nrun\n')
    const [observed] = await runtime.observe()
    assert.equal([observed?.running, observed?.exitCode], [false, 1])
  }),
)

test(
  'gives the environment, and of the agent nothing',
  withProcesses(async (bed) => {
    // A shell stands between the agent and the command, and has variables of its own.
    const env = { PORT_HTTP: '20123', pid: 'mine', rest: 'mine', word: 'mine', code: 'mine' }
    await bed.runtime.start(processStart({ allocation: 'b', command: ['env'], env }))
    await exitOf(bed.told, main('b'))
    const seen = (await readAll(bed.runtime, main('b'))).split('\n')
    const home = join(bed.dataDir, 'allocations/b/main/work')
    const expected = [
      ...Object.entries(env).map(([name, value]) => `${name}=${value}`),
      `HOME=${home}`,
      'STARLING_ALLOCATION=b',
      'STARLING_TASK=main',
    ]
    for (const entry of expected) assert.ok(seen.includes(entry), entry)
    assert.ok(seen.some((entry) => entry.startsWith('PATH=/')))
    assert.not.ok(
      seen.some((entry) => entry.startsWith('npm_')),
      'nothing of the agent itself',
    )
  }),
)

const refusals: [code: string, text: RegExp, wishes: object][] = [
  [
    'command-missing',
    /executable not found: no-such-program in the PATH of the task$/,
    { command: ['no-such-program'] },
  ],
  ['command-missing', /executable not found: \.\/nothing$/, { command: ['./nothing'] }],
  ['not-executable', /\/etc\/passwd is not executable/, { command: ['/etc/passwd'] }],
  ['command-missing', /executable not found: \/etc/, { command: ['/etc'] }],
  ['directory-missing', /directory not found: \/no\/such/, { process: { directory: '/no/such' } }],
  ['user-missing', /user nobody-at-all does not exist/, { process: { user: 'nobody-at-all' } }],
]
for (const [code, text, wishes] of refusals)
  test(
    `refuses: ${code} ${text.source}`,
    withProcesses(async ({ runtime, told }) => {
      const start = processStart({ allocation: 'a', command: ['true'], ...wishes })
      const failure = await runtime.start(start).catch((error) => error)
      assert.instance(failure, RuntimeFailure)
      assert.is(failure.code, code)
      assert.match(failure.message, text)
      assert.is(failure.definite, true)
      assert.equal([await runtime.observe(), told], [[], []])
    }),
  )

skipIf(needsRoot, test)(
  'runs as another user, in a folder of that user',
  withProcesses(async ({ runtime, told }) => {
    const command = ['sh', '-c', 'id -u; id -G; touch mine && exit 5']
    await runtime.start(processStart({ allocation: 'a', command, process: { user: '65534' } }))
    assert.is((await exitOf(told, main('a'))).exitCode, 5)
    assert.is(await readAll(runtime, main('a')), '65534\n65534\n')
  }),
)

test(
  'runs commands beside the task',
  withProcesses(async ({ runtime }) => {
    const env = { COLOUR: 'blue' }
    await runtime.start(processStart({ allocation: 'a', command: ['sleep', '1000'], env }))
    const run = (script: string, timeoutMs = 10_000) =>
      runtime.exec(main('a'), ['sh', '-c', script], timeoutMs)
    const { exitCode, output } = await run('echo "is $COLOUR"; echo err >&2; exit 3')
    assert.equal([exitCode, ...output.trim().split('\n').sort()], [3, 'err', 'is blue'])
    const late = await run('timeout 60 sleep 60 & echo $!; wait', 2000)
    assert.is(late.exitCode, null)
    assert.match(late.output, /^\d+\ntimed out after 2000 ms$/)
    await until(() => !runs(Number.parseInt(late.output, 10)), 'its end')
    const much = await run('head -c 1000000 /dev/zero')
    assert.equal([much.exitCode, much.output.length], [0, 65_536])
    const failure = await runtime.exec(main('b'), ['true'], 100).catch((error) => error)
    assert.is(failure.code, 'not-running')
  }),
)

test(
  'what a command starts in the background ends with the task',
  withProcesses(async ({ runtime }) => {
    await runtime.start(processStart({ allocation: 'a', command: ['sleep', '1000'] }))
    const command = ['sh', '-c', "setsid sh -c 'sleep 60 >/dev/null 2>&1 & echo $!'"]
    const pids: number[] = []
    for (let i = 0; i < 10; i++) {
      pids.push(Number((await runtime.exec(main('a'), command, 20_000)).output))
      // The kernel is slow only with the first move into a control group after a pause.
      await runtime.exec(main('a'), ['sleep', '0.05'], 20_000)
    }
    assert.ok(pids.every(runs))
    await runtime.stop(main('a'), 0)
    assert.equal(pids.filter(runs), [])
  }),
)

for (const [how, script] of [
  ['in another process group', `timeout 60 sh -c 'echo $$ >pid; exec sleep 60'; true`],
  ['without an environment', 'echo $$ >pid; exec env -i /bin/sleep 60'],
] as const)
  test(
    `an exclusive command kills its earlier run ${how}`,
    withProcesses(async (bed) => {
      await bed.runtime.start(processStart({ allocation: 'a', command: ['sleep', '1000'] }))
      const exclusive = ['sh', '-c']
      const run = (text: string) =>
        bed.runtime.exec(main('a'), [...exclusive, text], 60_000, { exclusive })
      const first = run(script)
      const pid = await numberIn(workOf(bed, 'a', 'pid'))
      await bed.reopen()
      assert.is((await run('true')).exitCode, 0)
      assert.not(runs(pid))
      await first
    }),
  )

test(
  'an exclusive command leaves only what it has started with setsid',
  withProcesses(async (bed) => {
    await bed.runtime.start(processStart({ allocation: 'a', command: ['sleep', '1000'] }))
    const exclusive = ['sh', '-c']
    // The pause stands for a busy machine, where the command ends before its child has called setsid.
    const script = `exec >/dev/null 2>&1
      timeout 60 sleep 60 & echo $! >attached
      (sleep 0.05; exec setsid sleep 60) & echo $! >detached`
    await bed.runtime.exec(main('a'), [...exclusive, script], 60_000, { exclusive })
    const stays = async (file: string) => runs(await numberIn(workOf(bed, 'a', file)))
    assert.equal([await stays('attached'), await stays('detached')], [false, true])
  }),
)

test(
  'removes what an allocation leaves behind, and more than once',
  withProcesses(async (bed) => {
    const { pid } = await bed.runtime.start(
      processStart({ allocation: 'a', command: ['sleep', '1000'] }),
    )
    await bed.runtime.remove('a')
    assert.not.ok(runs(pid!))
    assert.not.ok(existsSync(join(bed.dataDir, 'allocations', 'a')))
    assert.equal(await bed.runtime.observe(), [])
    await bed.runtime.remove('a')
    await bed.runtime.remove('never-there')
  }),
)

test(
  'refuses names that lead out of its folder',
  withProcesses(async ({ runtime }) => {
    const start = processStart({ allocation: '../up', command: ['true'] })
    assert.is((await runtime.start(start).catch((error) => error)).code, 'name-refused')
    assert.is((await runtime.remove('..').catch((error) => error)).code, 'name-refused')
  }),
)

test(
  'stopping what is not there is no failure',
  withProcesses(async ({ runtime, told }) => {
    assert.equal(await runtime.stop(main('a'), 100), {
      exitCode: null,
      reason: { code: 'not-running', message: 'was not running' },
    })
    assert.equal(told, [])
  }),
)

test(
  'starts fifty at once, and stops them',
  withProcesses(async ({ runtime, told }) => {
    const names = Array.from({ length: 50 }, (_, i) => `a${i}`)
    const started = await Promise.all(
      names.map((allocation) =>
        runtime.start(processStart({ allocation, command: ['sleep', '1000'] })),
      ),
    )
    assert.is(new Set(started.map(({ pid }) => pid)).size, 50)
    await Promise.all(names.map((allocation) => runtime.stop(main(allocation), 20_000)))
    assert.is(told.length, 50)
    assert.ok(told.every(({ exit }) => exit.exitCode === 143))
  }),
)

test.run()
