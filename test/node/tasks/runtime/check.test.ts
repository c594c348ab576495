import { createServer as createHttpServer, type RequestListener } from 'node:http'
import { createServer } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type CheckResult, type Exec, runCheck } from '../../../../node/tasks/runtime/check.ts'
import { firstLineOf } from '../../../../node/tasks/runtime/http-check.ts'
import { checkSpec, noExec, withServer } from './check-fixture.ts'
import { main, processStart, withProcesses } from './fixture.ts'

const test = suite('checks')

/** All that a check has found out. */
function said({ output, body = '' }: CheckResult): string {
  return `${output} ${body}`.trim()
}

const answers: [what: string, listener: RequestListener, passing: boolean, output: RegExp][] = [
  ['200', (_, response) => response.end('fine'), true, /^200 fine$/],
  ['302', (_, response) => response.writeHead(302, { location: '/x' }).end(), true, /^302$/],
  ['404', (_, response) => response.writeHead(404).end('no such'), false, /^404 no such$/],
  ['500', (_, response) => response.writeHead(500).end(), false, /^500$/],
  ['long', (_, response) => response.end('x'.repeat(5_000_000)), true, /^200 x{512,}$/],
  ['endless', (_, response) => response.write('x'.repeat(2000)), true, /^200 x{2000}$/],
  ['silence', () => {}, false, /^no answer within 200 ms$/],
  ['half an answer', (_, response) => response.write('x'), false, /^no answer within 200 ms$/],
  ['a broken line', (request) => request.socket.destroy(), false, /socket hang up/],
]
for (const [what, listener, passing, output] of answers)
  test(`http: ${what}`, () =>
    withServer(createHttpServer(listener), async (port) => {
      const timeout = output.source.includes('200 ms') ? '200ms' : '600h'
      const spec = checkSpec({ type: 'http', timeout })
      const target = { ref: main('a'), host: '127.0.0.1', port }
      const result = (await runCheck(spec, target, noExec))!
      assert.is(result.passing, passing, said(result))
      assert.match(said(result), output)
    }))

const wishes: [wish: object, passing: boolean, output: RegExp][] = [
  [{ status: 503 }, true, /^503 GET - busy$/],
  [{ status: '200-299' }, false, /^503 GET - busy$/],
  [{ status: '500-599', body: 'busy' }, true, /busy$/],
  [
    { status: '500-599', body: 'idle' },
    false,
    /^the response does not contain idle: 503 GET - busy$/,
  ],
  [{ status: 503, method: 'POST', headers: { 'X-Shop': 'a b' } }, true, /^503 POST a b busy$/],
]
for (const [wish, passing, output] of wishes)
  test(`http: ${JSON.stringify(wish)}`, () =>
    withServer(
      createHttpServer(({ method, headers }, response) =>
        response.writeHead(503).end(`${method} ${headers['x-shop'] ?? '-'} busy`),
      ),
      async (port) => {
        const target = { ref: main('a'), host: '127.0.0.1', port }
        const result = (await runCheck(checkSpec({ type: 'http', ...wish }), target, noExec))!
        assert.is(result.passing, passing, said(result))
        assert.match(said(result), output)
      },
    ))

test('http: asks for the path', () =>
  withServer(
    createHttpServer((request, response) => response.end(request.url)),
    async (port) => {
      const target = { ref: main('a'), host: '127.0.0.1', port }
      const spec = checkSpec({ type: 'http', path: '/health?deep=1' })
      assert.is(said((await runCheck(spec, target, noExec))!), '200 /health?deep=1')
      const bare = checkSpec({ type: 'http', path: 'health' })
      assert.is(said((await runCheck(bare, target, noExec))!), '200 /health')
      // Such a path once ended the agent.
      const odd = checkSpec({ type: 'http', path: '/a b\r\nHost: é' })
      const asked = '200 /a%20b%0D%0AHost:%20%C3%A9'
      assert.is(said((await runCheck(odd, target, noExec))!), asked)
    },
  ))

const pages: [body: string, firstLine: string][] = [
  ['database is down\n  at main.ts:3\n', 'database is down'],
  ['{\n  "status": "down"\n}', '{\n  "status": "down"\n}'],
  ['<html>\n<head><title>404</title></head>\n<body>\n<h1>Not here</h1><hr>nginx', 'Not here'],
  [
    '<!DOCTYPE html><!-- <b>x</b> --><style>p { x }</style><p class="a">Cannot GET /</p>',
    'Cannot GET /',
  ],
  ['<head><script>never closed', ''],
]
for (const [body, firstLine] of pages)
  test(`http: the first line of ${JSON.stringify(body)}`, () =>
    assert.is(firstLineOf(body), firstLine))

test('tcp: somebody listens, or nobody does', async () => {
  let closed = 0
  await withServer(createServer(), async (port) => {
    closed = port
    const target = { ref: main('a'), host: '127.0.0.1', port }
    assert.is((await runCheck(checkSpec({ type: 'tcp' }), target, noExec))!.passing, true)
  })
  const target = { ref: main('a'), host: '127.0.0.1', port: closed }
  const result = (await runCheck(checkSpec({ type: 'tcp' }), target, noExec))!
  assert.is(result.passing, false)
  assert.match(result.output, /ECONNREFUSED/)
})

test(
  'command: passes with 0, in the surroundings of the task',
  withProcesses(async ({ runtime }) => {
    const env = { COLOUR: 'blue' }
    await runtime.start(processStart({ allocation: 'a', command: ['sleep', '1000'], env }))
    const exec: Exec = (ref, command, timeoutMs) => runtime.exec(ref, command, timeoutMs)
    const run = (...command: string[]) => {
      const spec = checkSpec({ type: 'command', command, timeout: '20s' })
      return runCheck(spec, { ref: main('a'), host: '', port: 0 }, exec)
    }
    assert.equal(await run('sh', '-c', 'test $COLOUR = blue'), {
      passing: true,
      output: 'exited with 0',
    })
    assert.equal(await run('sh', '-c', 'echo no; echo really; exit 3'), {
      passing: false,
      output: 'exited with 3: really',
    })
    const missing = (await run('no-such-program'))!
    assert.is(missing.passing, false)
    assert.match(missing.output, /executable not found: no-such-program/)
  }),
)

test('tcp: a proxy without anybody behind it is nobody', () =>
  withServer(
    createServer((socket) => socket.end()),
    async (port) => {
      const target = { ref: main('a'), host: '127.0.0.1', port }
      const result = (await runCheck(checkSpec({ type: 'tcp' }), target, noExec))!
      assert.equal(result.passing, false)
      assert.match(result.output, /closed the connection at once/)
    },
  ))

test('tcp: a busy agent notices that the proxy has closed meanwhile', () =>
  withServer(
    createServer((socket) =>
      setImmediate(() => {
        socket.destroy()
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150)
      }),
    ),
    async (port) => {
      const target = { ref: main('a'), host: '127.0.0.1', port }
      const result = (await runCheck(checkSpec({ type: 'tcp' }), target, noExec))!
      assert.is(result.passing, false, result.output)
    },
  ))

test('tcp: who greets and hangs up is there', () =>
  withServer(
    createServer((socket) => socket.end('220 hello')),
    async (port) => {
      const target = { ref: main('a'), host: '127.0.0.1', port }
      assert.is((await runCheck(checkSpec({ type: 'tcp' }), target, noExec))!.passing, true)
    },
  ))

test.run()
