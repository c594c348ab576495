/** Commands inside of a container, with somebody who talks with them. */
import { PassThrough, Readable } from 'node:stream'
import * as assert from 'uvu/assert'
import { type Session, Terminal } from '../../../../../node/tasks/runtime/session.ts'
import { main, until } from '../fixture.ts'
import { containerStart, failureOf, test, testDocker, withAgent } from './containers.ts'

const sleeper = { allocation: 'a', args: ['sh', '-c', 'while :; do sleep 0.1; done'] }

/** What the client has got is in `output`. */
function talk(script: string, wishes: Partial<Session> = {}) {
  const output = { stdout: '', stderr: '' }
  const client = new AbortController()
  const session: Session = {
    command: ['sh', '-c', script],
    terminal: undefined,
    stdin: Readable.from([]),
    signal: client.signal,
    async write(stream, bytes) {
      output[stream] += Buffer.from(bytes).toString()
    },
    ...wishes,
  }
  return { output, session, leave: () => client.abort() }
}

testDocker(
  'reads and writes, and has an exit code',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart(sleeper))
    const stdin = Readable.from([Buffer.from('one\n'), Buffer.alloc(1_000_000, 'x')])
    const { output, session } = talk('read a; echo "$a" >&2; wc -c; exit 7', { stdin })
    assert.is(await runtime.converse(main('a'), session), 7)
    assert.equal([output.stdout.trim(), output.stderr], ['1000000', 'one\n'])
  }),
)

testDocker(
  'has a terminal of the right size, where Ctrl-C reaches the program',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart(sleeper))
    const terminal = new Terminal()
    terminal.resize({ columns: 101, rows: 33 })
    const stdin = new PassThrough()
    const sized = 'until [ "$(stty size)" = "33 101" ]; do sleep 0.05; done; echo sized'
    const { output, session } = talk(`trap "exit 9" INT; ${sized}; while :; do sleep 0.05; done`, {
      terminal,
      stdin,
    })
    const ended = runtime.converse(main('a'), session)
    await until(() => output.stdout.includes('sized'), 'the size')
    stdin.write('\x03')
    assert.is(await ended, 9)
  }),
)

testDocker(
  'ends when its client goes, and with the container',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart(sleeper))
    const left = talk('echo up; sleep 1000 & sleep 1000')
    const ended = runtime.converse(main('a'), left.session)
    await until(() => left.output.stdout === 'up\n', 'it runs')
    left.leave()
    await ended
    const { output, session } = talk('ps | grep -c "[s]leep 1000"')
    await runtime.converse(main('a'), session)
    assert.is(output.stdout, '0\n')

    const another = talk('echo up; sleep 1000')
    const failed = failureOf(runtime.converse(main('a'), another.session))
    await until(() => another.output.stdout === 'up\n', 'it runs')
    await runtime.stop(main('a'), 0)
    assert.match((await failed).message, /has ended, and the command with it/)
  }),
)

test.run()
