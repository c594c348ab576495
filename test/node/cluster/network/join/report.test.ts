/** What is said of joins that fail, and how often. */

import { multiaddr } from '@multiformats/multiaddr'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { messagesOf } from '../../../../../node/base/conditions.ts'
import { joinProblem } from '../../../../../node/cluster/network/join/problem.ts'
import { JoinReport } from '../../../../../node/cluster/network/join/report.ts'
import { StrangerReport } from '../../../../../node/cluster/network/join/strangers.ts'
import { Refusal, strangerOf } from '../../../../../node/cluster/network/wire/refusal.ts'
import { resolveAll } from '../../../../../node/cluster/network/wire/resolve.ts'

const reports = suite('network/join-report')

const ofSystem = (code: string) => Object.assign(new Error(code), { code })

for (const [error, reason] of [
  [ofSystem('ECONNREFUSED'), 'connection refused'],
  [new AggregateError([ofSystem('ECONNREFUSED'), ofSystem('ECONNREFUSED')]), 'connection refused'],
  [ofSystem('ENOTFOUND'), 'no such name is known'],
  [ofSystem('EHOSTUNREACH'), 'no route to it'],
  [new DOMException('', 'TimeoutError'), 'no answer'],
  [new AggregateError([ofSystem('ECONNREFUSED'), new Refusal('another-key')]), 'another cluster'],
  [new Error('why', { cause: new Refusal('another-version') }), 'release has another handshake'],
  [new Error('something new'), 'the connection broke off'],
  ['no error at all', 'the connection broke off'],
] as const)
  reports(`a reason in words: ${reason}`, () => assert.match(joinProblem(error).reason, reason))

for (const [greeting, stranger] of [
  ['\x02 and more', 'another-version'],
  ['\x13/multistream/1.0.0\n', 'libp2p'],
  ['HTTP/1.1 400 Bad Request', 'http'],
  ['SSH-2.0-OpenSSH', 'ssh'],
  ['220 mail ready', 'no-agent'],
  ['\x00', 'no-agent'],
] as const)
  reports(`greets with ${JSON.stringify(greeting)}: ${stranger}`, () => {
    assert.is(strangerOf(Buffer.from(greeting, 'latin1')), stranger)
  })

function listener() {
  const told: string[] = []
  const report = new JoinReport((level, text) => told.push(`${level} ${text}`))
  const fail = (error: unknown, agoMs: number, isAlone = true) =>
    report.onFailed('h:1', joinProblem(error), { isAlone, since: Date.now() - agoMs })
  return { told, report, fail }
}

reports('a passing trouble is told after a while, a lasting one at once, each once', () => {
  const { told, report, fail } = listener()
  fail(ofSystem('ECONNREFUSED'), 0)
  assert.equal([told, messagesOf(report.conditions())], [[], []])
  fail(new Refusal('another-key'), 0)
  for (let i = 0; i < 100; i++) fail(new Refusal('another-key'), 0)
  assert.is(told.length, 1)
  assert.match(
    told[0]!,
    /^warn cannot join h:1: it has another cluster's key; start this agent with/,
  )
  assert.match(
    messagesOf(report.conditions())[0]!,
    /^cannot join h:1: it has another cluster's key, since 2/,
  )
  report.onJoined('h:1')
  report.onJoined('h:1')
  assert.equal(told.slice(1), ['info joined h:1 after retrying'])
  assert.equal(messagesOf(report.conditions()), [])
})

reports('with others linked it is told quietly', () => {
  const { told, fail } = listener()
  fail(ofSystem('ECONNREFUSED'), 5000, false)
  assert.match(
    told.join(),
    /^info cannot join h:1: connection refused; .*Other addresses were joined$/,
  )
})

reports('troubles are few, however many addresses were given', () => {
  const { report } = listener()
  const problem = joinProblem(new Refusal('ssh'))
  for (let i = 0; i < 50; i++)
    report.onFailed(`h:${i}`, problem, { isAlone: true, since: Date.now() })
  assert.is(messagesOf(report.conditions()).length, 4)
  assert.match(messagesOf(report.conditions()).at(-1)!, 'cannot join 47 more addresses')
})

reports('a stranger is told of once for each host, whatever its port, and rarely again', () => {
  const told: string[] = []
  const report = new StrangerReport((_, text) => told.push(text))
  const from = (host: string, port: number, now: number) =>
    report.onStranger(multiaddr(`/ip4/${host}/tcp/${port}`), 'another-key', now)
  for (let i = 0; i < 100; i++) from('10.0.0.1', 40_000 + i, i)
  from('10.0.0.2', 40_000, 100)
  assert.is(told.length, 2)
  assert.match(told[0]!, "an unknown agent from 10.0.0.1 was refused: it has another cluster's key")
  assert.match(
    messagesOf(report.conditions(100)).join(),
    /^an agent from 10.0.0.1 and others is refused since 1970/,
  )
  report.onMember(multiaddr('/ip4/10.0.0.1/tcp/1'))
  assert.match(messagesOf(report.conditions(100)).join(), /^an agent from 10.0.0.2 is refused/)
  assert.equal(messagesOf(report.conditions(1_000_000)), [], 'it has given up')
  from('10.0.0.1', 40_000, 3_600_000)
  assert.is(told.length, 3)
  report.onStranger(multiaddr('/ip4/10.0.0.3/tcp/1'), 'http')
  assert.is(told.length, 3, 'what only passes by is no news')
})

reports('a name is dialled by its addresses, an address as it is', async () => {
  assert.ok((await resolveAll('localhost:7')).some((each) => each === '/ip4/127.0.0.1/tcp/7'))
  assert.equal(await resolveAll('10.0.0.1:7'), ['/ip4/10.0.0.1/tcp/7'])
  assert.equal(await resolveAll('/dns4/localhost/tcp/7'), ['/ip4/127.0.0.1/tcp/7'])
})

reports.run()
