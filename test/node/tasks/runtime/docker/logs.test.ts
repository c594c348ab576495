/** The logs of containers: in order, with the engine's times, and over a restart of the container. */
import * as assert from 'uvu/assert'
import type { LogLine, LogOptions, Runtime } from '../../../../../node/tasks/runtime/runtime.ts'
import { exitOf, main, readAll, textOf, until } from '../fixture.ts'
import { containerStart, test, testDocker, untilTold, withAgent } from './containers.ts'

async function linesOf(runtime: Runtime): Promise<LogLine[]> {
  const all = { stream: 'both', follow: false, tail: undefined, since: undefined } as const
  const options = { ...all, isOver: () => true, signal: AbortSignal.timeout(20_000) }
  const found: LogLine[] = []
  for await (const lines of runtime.logs(main('a'), options)) found.push(...lines)
  return found
}

testDocker(
  'both streams in one order, the last lines of both or of one, and since a time',
  withAgent(async ({ runtime, told }) => {
    const script = 'for i in 1 2 3; do echo out$i; sleep 0.1; echo err$i >&2; sleep 0.1; done'
    await runtime.start(containerStart({ allocation: 'a', args: ['sh', '-c', script] }))
    await exitOf(told, main('a'))
    const read = (options: Partial<LogOptions>) =>
      readAll(runtime, main('a'), { stream: 'both', ...options })
    assert.is(await read({}), 'out1\nerr1\nout2\nerr2\nout3\nerr3\n')
    assert.is(await read({ tail: 3 }), 'err2\nout3\nerr3\n')
    assert.is(await read({ tail: 2, stream: 'stdout' }), 'out2\nout3\n')
    assert.is(await read({ tail: 9, stream: 'stderr' }), 'err1\nerr2\nerr3\n')
    assert.is(await read({ tail: 0, stream: 'stderr' }), '')
    const lines = await linesOf(runtime)
    const third = lines[2]!
    assert.ok(third.time - lines[0]!.time >= 150 && Date.now() - third.time < 60_000)
    assert.is(await read({ since: third.time }), 'out2\nerr2\nout3\nerr3\n')
  }),
)

testDocker(
  'a long line is one line, and a line may lack its end',
  withAgent(async ({ runtime, told }) => {
    const script = 'head -c 50000 /dev/zero | tr "\\0" x; echo; printf "no end"'
    await runtime.start(containerStart({ allocation: 'a', args: ['sh', '-c', script] }))
    await exitOf(told, main('a'))
    assert.equal(
      (await linesOf(runtime)).map(({ text }) => text),
      ['x'.repeat(50_000), 'no end'],
    )
  }),
)

testDocker(
  'follows logs to the end of the task, and to the signal',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart({ allocation: 'a', args: ['sh', '-c', untilTold] }))
    const following = readAll(runtime, main('a'), { follow: true })
    const abort = new AbortController()
    const all = { stream: 'both', follow: true, tail: undefined, since: undefined } as const
    const options: LogOptions = { ...all, isOver: () => true, signal: abort.signal }
    let seen = ''
    for await (const lines of runtime.logs(main('a'), options)) {
      seen += textOf(lines)
      abort.abort()
    }
    assert.is(seen, 'up\n')
    await runtime.exec(main('a'), ['touch', '/end'], 10_000)
    assert.is(await following, 'up\nend\n')
  }),
)

testDocker(
  'follows a container that is started again, and repeats nothing',
  withAgent(async ({ runtime, told }) => {
    const start = containerStart({ allocation: 'a', args: ['sh', '-c', 'echo run'] })
    await runtime.start(start)
    let isOver = false
    const following = readAll(runtime, main('a'), { follow: true, isOver: () => isOver })
    await exitOf(told, main('a'))
    await runtime.start(start)
    await until(() => told.length === 2, 'its second end')
    isOver = true
    assert.is(await following, 'run\nrun\n')
  }),
)

test.run()
