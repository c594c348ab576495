/** The output of processes: its order, its times, its limits, and readers that follow it. */
import {
  appendFileSync,
  closeSync,
  fstatSync,
  openSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  watch,
} from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { interleave } from '../../../../../node/tasks/runtime/process/log/interleave.ts'
import { readLines } from '../../../../../node/tasks/runtime/process/log/read.ts'
import { exitOf, main, processStart, readAll, textOf, until, withProcesses } from '../fixture.ts'
import { read, textIn, withLog } from './log-bed.ts'

const test = suite('output of processes')

test(
  'an empty log, also where there is none',
  withLog(async ({ log }) => {
    assert.is(await textIn(log), '')
    assert.is(await textIn(log, { tail: 5, since: 1 }), '')
  }),
)

test(
  'both streams in the order in which they were written, and so many lines of both together',
  withLog(async ({ log, write }) => {
    for (const i of [1, 2, 3]) {
      write(`out${i}\n`)
      write(`err${i}\n`, 'stderr')
    }
    assert.is(await textIn(log), 'out1\nerr1\nout2\nerr2\nout3\nerr3\n')
    assert.is(await textIn(log, { tail: 2 }), 'out3\nerr3\n')
    assert.is(await textIn(log, { tail: 3 }), 'err2\nout3\nerr3\n')
    assert.is(await textIn(log, { tail: 0 }), '')
    assert.is(await textIn(log, { tail: 2, stream: 'stderr' }), 'err2\nerr3\n')
    write('no end')
    assert.is(await textIn(log, { tail: 2 }), 'err3\nno end\n')
  }),
)

test(
  'a burst keeps its order if the agent is not run meanwhile, or if somebody begins to read',
  withLog(async ({ log }) => {
    const burst = (name: string) => {
      for (const stream of ['stdout', 'stderr', 'stdout', 'stderr'] as const)
        appendFileSync(log.paths[stream], `${name} ${stream}\n`)
    }
    const told = (name: string) => `${name} stdout\n${name} stderr\n`.repeat(2)
    burst('before')
    log.watch()
    appendFileSync(log.paths.stderr, 'first\n')
    const watcher = watch(log.paths.stderr, () => {
      watcher.close()
      burst('paused')
      const since = performance.now()
      while (performance.now() - since < 15);
    })
    await until(() => statSync(log.paths.stderr).size > 40, 'the second burst')
    assert.match(await textIn(log), new RegExp(`first\n${told('paused')}$`))
    burst('read')
    assert.match(await textIn(log), new RegExp(`${told('read')}$`))
  }),
)

// A write sets the file's time, then its size, and is reported last. The writer can be suspended between these steps.
for (const [step, visible] of [
  ['time', ''],
  ['size', 'out2\n'],
])
  test(
    `a write that has only reached the ${step} of its file does not reorder earlier lines`,
    withLog(async ({ log, write }) => {
      const { stdout, stderr } = log.paths
      write('')
      write('', 'stderr')
      log.watch()
      appendFileSync(stdout, 'out1\n')
      appendFileSync(stderr, 'err1\n')
      await new Promise<void>((resolve) => {
        const watcher = watch(stderr, () => {
          watcher.close()
          // The log has now received both reports.
          setImmediate(() => {
            appendFileSync(stdout, visible)
            utimesSync(stdout, new Date(), new Date(Date.now() + 1000))
            log.look()
            resolve()
          })
        })
      })
      assert.is(await textIn(log), `out1\nerr1\n${visible}`)
    }),
  )

const writes = fc.array(
  fc.record({
    text: fc.constantFrom('\n', 'x\n', 'yy\nz\n', 'ü'.repeat(40_000).concat('\n')),
    stream: fc.constantFrom('stdout' as const, 'stderr' as const),
  }),
  { maxLength: 12 },
)
test('the last lines are the end of all lines, and streams are parts of the whole', () =>
  fc.assert(
    fc.property(writes, fc.nat(12), (all, tail) =>
      withLog(async ({ log, write, reopen }) => {
        for (const { text, stream } of all) write(text, stream)
        const written = all.map(({ text }) => text).join('')
        assert.is(await textIn(log), written)
        const lines = written.split(/(?<=\n)/)
        const last = written === '' || tail === 0 ? [] : lines.slice(-tail)
        assert.is(await textIn(log, { tail }), last.join(''))
        const errors = all.filter(({ stream }) => stream === 'stderr').map(({ text }) => text)
        assert.is(await textIn(log, { stream: 'stderr' }), errors.join(''))
        await log.moments.flush()
        assert.is(await textIn(reopen()), written, 'also for the next agent')
      })(),
    ),
    { numRuns: 40 },
  ))

test(
  'lines have times, and a reader may begin with one of them',
  withLog(async ({ log, write }) => {
    for (const i of [1, 2, 3]) {
      appendFileSync(log.paths.stdout, `line ${i}\n`)
      utimesSync(log.paths.stdout, 1000 * i, 1000 * i)
      log.look()
    }
    const lines = await read(log)
    assert.equal(
      lines.map(({ time }) => time),
      [1_000_000, 2_000_000, 3_000_000],
    )
    assert.is(await textIn(log, { since: 2_000_000 }), 'line 2\nline 3\n')
    assert.is(await textIn(log, { since: 1 }), 'line 1\nline 2\nline 3\n')
    assert.is(await textIn(log, { since: 2_000_001, tail: 5 }), 'line 3\n')
    assert.is(await textIn(log, { since: 3_000_001 }), '')
    write('a part')
    write(' of a line\n')
    assert.is(await textIn(log, { since: (await read(log)).at(-1)!.time }), 'a part of a line\n')
  }),
)

test('the lines of a burst are dealt out by the turns of the streams', () => {
  const before = { time: 1, stdout: 10, stderr: 0 }
  const after = { time: 2, stdout: 14, stderr: 2 }
  const order = (turns: ('stdout' | 'stderr')[], stdout: number[], stderr: number[]) =>
    interleave({ before, after, turns, ends: { stdout, stderr } }).map((each) => [
      each.stdout,
      each.stderr,
    ])
  const turns = ['stdout', 'stderr', 'stdout', 'stderr'] as const
  const pairs = order([...turns], [11, 12, 13, 14], [1, 2])
  assert.equal(pairs, [
    [12, 0],
    [12, 1],
    [14, 1],
    [14, 2],
  ])
  assert.equal(
    order([...turns], [14], [1, 2]),
    [
      [10, 1],
      [14, 1],
      [14, 2],
    ],
    'a line that took two writes ends with the second',
  )
})

test(
  'a full log keeps its end, whoever writes, and a slow reader is told what it missed',
  withLog(async ({ log, write, reopen }) => {
    const following = readLines({
      ...{ log, stream: 'both', follow: true, tail: undefined, since: undefined },
      ...{ signal: AbortSignal.timeout(20_000), hasEnded: () => true },
    })
    write('first\n')
    assert.is(textOf((await following.next()).value!), 'first\n')
    let written = 'first\n'
    for (let i = 0; i < 20_000; i++) written += `${i}`.padStart(9, '0').concat('\n')
    for (let at = 6; at < written.length; at += 10_000) {
      write(written.slice(at, at + 10_000), at % 20_000 > 10_000 ? 'stderr' : 'stdout')
      await log.trimIfFull()
    }
    const kept = await textIn(log)
    assert.ok(kept.length >= 30_000 && kept.length <= 40_000, `${kept.length} bytes`)
    assert.is(kept, written.slice(-kept.length))
    const blocks = statSync(log.paths.stdout).blocks + statSync(log.paths.stderr).blocks
    assert.ok(blocks * 512 < 60_000, 'the disk has the rest back')
    const notice = (await following.next()).value![0]!
    assert.is(notice.stream, 'notice')
    assert.match(notice.text, /^[0-9]+ bytes of stdout are missing here/)
    await log.moments.flush()
    assert.is(await textIn(reopen()), kept)
  }, 40_000),
)

test(
  'a full log is emptied where the disk space of its beginning cannot be given back',
  withLog(async ({ log, write }) => {
    const { PATH } = process.env
    process.env.PATH = '/nowhere'
    try {
      write('x'.repeat(2000).concat('\n'))
      await log.trimIfFull()
    } finally {
      process.env.PATH = PATH
    }
    write('new\n')
    assert.is(statSync(log.paths.stdout).size, 4)
    assert.is(await textIn(log), 'new\n')
  }, 1000),
)

test(
  'what was written without an agent is there, with the time of the last write',
  withLog(async ({ log, write, reopen }) => {
    write('before\n')
    await log.moments.flush()
    appendFileSync(log.paths.stderr, 'warned\n')
    utimesSync(log.paths.stderr, 1000, 1000)
    appendFileSync(log.paths.stdout, 'then\nsaid\n')
    const next = reopen()
    next.look()
    assert.is(await textIn(next), 'before\nwarned\nthen\nsaid\n')
    const { mtimeMs } = statSync(log.paths.stdout)
    assert.is((await read(next)).at(-1)!.time, mtimeMs)
  }),
)

test(
  'a follower begins again in a file that somebody else has emptied',
  withLog(async ({ log, write }) => {
    write('a long first line\n')
    let hasEnded = false
    let seen = ''
    const reading = { stream: 'both', follow: true, tail: undefined, since: undefined } as const
    const { signal } = new AbortController()
    const done = (async () => {
      const lines = readLines({ ...reading, log, signal, hasEnded: () => hasEnded })
      for await (const batch of lines) seen += textOf(batch)
    })()
    await until(() => seen !== '', 'the first line')
    truncateSync(log.paths.stdout)
    write('new\n')
    await until(() => seen === 'a long first line\nnew\n', 'the new line')
    hasEnded = true
    await done
  }),
)

test(
  'a file that is deleted while its task writes is emptied, and gets its name back',
  withLog(async ({ log, write }) => {
    write('a long first line\n')
    const file = openSync(log.paths.stdout, 'a')
    log.watch()
    rmSync(log.paths.stdout)
    await until(() => log.look() || fstatSync(file).size === 0, 'the room is given back')
    appendFileSync(file, 'new\n')
    assert.is(await textIn(log), 'new\n')
    await log.close()
    assert.is(fstatSync(file).nlink, 1)
    closeSync(file)
  }),
)

test(
  'a reader gets long lines and binary data in small batches',
  withLog(async ({ log, write }) => {
    write(`${'x'.repeat(100_000)}\n`.repeat(3).concat('\0'.repeat(500_000)))
    const all = { stream: 'both', follow: false, tail: undefined, since: undefined } as const
    const { signal } = new AbortController()
    const lengths: number[] = []
    for await (const lines of readLines({ ...all, log, signal, hasEnded: () => true }))
      lengths.push(lines.reduce((sum, { text }) => sum + text.length, 0))
    assert.is(Math.max(...lengths), 100_000)
    assert.is(
      lengths.reduce((a, b) => a + b),
      800_000,
    )
  }),
)

test(
  'a log that cannot be looked at for a while is not taken for an empty one',
  withLog(async ({ log, write }) => {
    write('kept\n')
    const { stderr } = log.paths
    symlinkSync(stderr, stderr)
    assert.is(log.look(), false)
    rmSync(stderr)
    assert.is(await textIn(log), 'kept\n')
  }),
)

const burst = 'for i in 1 2 3 4 5 6 7 8 9; do echo out$i; echo err$i >&2; done; '
const inOrder = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((i) => `out${i}\nerr${i}\n`).join('')
test(
  'a program that writes to both streams at once is heard in order',
  withProcesses(async ({ runtime, told }) => {
    const command = ['sh', '-c', burst]
    await runtime.start(processStart({ allocation: 'a', command }))
    await exitOf(told, main('a'))
    assert.is(await readAll(runtime, main('a'), { stream: 'both' }), inOrder)
    assert.is(await readAll(runtime, main('a'), { stream: 'both', tail: 1 }), 'err9\n')
    assert.is(await readAll(runtime, main('b')), '', 'of no task')
  }),
)

test(
  'follows a running task to its end, loses nothing when the log is full, and is no slower for it',
  withProcesses(
    async ({ runtime, told }) => {
      const script = 'i=0; while [ $i -lt 150 ]; do echo "line $i"; i=$((i+1)); sleep 0.01; done'
      await runtime.start(processStart({ allocation: 'a', command: ['sh', '-c', script] }))
      const expected = Array.from({ length: 150 }, (_, i) => `line ${i}\n`).join('')
      assert.is(await readAll(runtime, main('a'), { follow: true }), expected)
      assert.is((await exitOf(told, main('a'))).exitCode, 0)
    },
    { logBytesMax: 600 },
  ),
)

test(
  'what a task writes while there is no agent is read from the next one',
  withProcesses(async (bed) => {
    const script = 'echo one; while [ ! -e go ]; do sleep 0.01; done; echo two; touch done; read x'
    const command = ['sh', '-c', `${script} </dev/zero`]
    await bed.runtime.start(processStart({ allocation: 'a', command }))
    await until(async () => (await readAll(bed.runtime, main('a'))) === 'one\n', 'it writes')
    await bed.runtime.close()
    const work = join(bed.dataDir, 'allocations/a/main/work')
    appendFileSync(join(work, 'go'), '')
    await until(() => statSync(join(work, 'done'), { throwIfNoEntry: false }) !== undefined, 'done')
    const next = await bed.reopen()
    await next.observe()
    assert.is(await readAll(next, main('a')), 'one\ntwo\n')
  }),
)

test(
  'following ends at the signal',
  withProcesses(async ({ runtime }) => {
    const command = ['sh', '-c', 'echo up; sleep 1000']
    await runtime.start(processStart({ allocation: 'a', command }))
    const abort = new AbortController()
    let seen = ''
    const all = { stream: 'both', follow: true, tail: 10, since: undefined } as const
    const options = { ...all, isOver: () => true, signal: abort.signal }
    for await (const lines of runtime.logs(main('a'), options)) {
      seen += textOf(lines)
      if (seen !== '') abort.abort()
    }
    assert.is(seen, 'up\n')
  }),
)

test.run()
