import { once } from 'node:events'
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readOutlets } from '../../../../node/features/exporters/config.ts'
import { beginning, type Cursor, sinceOf } from '../../../../node/features/exporters/logs/cursor.ts'
import { Outbox } from '../../../../node/features/exporters/logs/outbox.ts'
import { type Piece, piecesOf } from '../../../../node/features/exporters/logs/read-task.ts'
import { sinkOf } from '../../../../node/features/exporters/logs/sinks.ts'
import { sendBatch, Tally } from '../../../../node/features/exporters/send/tally.ts'
import { contextOf } from '../../../../node/features/exporters/traces/context.ts'
import { EventQueue } from '../../../../node/features/exporters/webhooks/queue.ts'
import { Senders } from '../../../../node/features/exporters/webhooks/senders.ts'
import { signedHeaders } from '../../../../node/features/exporters/webhooks/signature.ts'
import { Webhook } from '../../../../node/features/exporters/webhooks/webhook.ts'
import type { LogLine } from '../../../../node/tasks/runtime/runtime.ts'
import { until } from '../../../../scripts/cluster/cluster.ts'

const outlets = suite('outlets')
const directory = mkdtempSync(join(tmpdir(), 'starling-outlets-'))
const secret = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'

outlets.after(() => rmSync(directory, { recursive: true }))

outlets('the signature is that of the example of Standard Webhooks', () => {
  const id = 'msg_p5jXN8AQM9LWM0D4loKWxJek'
  const headers = signedHeaders([secret], id, '{"test": 2432232314}', 1_614_265_330_999)
  assert.is(headers['webhook-timestamp'], '1614265330')
  assert.is(headers['webhook-signature'], 'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=')
})

outlets('a wrong file is refused by its field, and none of its secrets is repeated', () => {
  const hook = { name: 'a', url: 'https://example.com/hush', secrets: [secret] }
  const cases: [object, string][] = [
    [{ webhooks: [{ ...hook, url: 'file:///hush' }] }, 'webhooks[0].url must be a URL'],
    [{ webhooks: [{ ...hook, secrets: ['whsec_hush'] }] }, 'webhooks[0].secrets[0] must be whsec_'],
    [{ webhooks: [{ ...hook, types: ['message-rejected'] }] }, 'webhooks[0].types[0]'],
    [{ webhooks: [{ ...hook, name: '../a' }] }, 'webhooks[0].name must be lower-case letters'],
    [{ webhooks: [hook, hook] }, 'webhooks must each have a unique name'],
    [{ webhooks: [{ ...hook, headers: { a: 'hush\r\nb: c' } }] }, 'headers.a may have only'],
    [{ webhooks: [{ ...hook, headers: { 'Webhook-Id': 'hush' } }] }, 'may not have Webhook-Id'],
    [{ logs: [{ name: 'a', type: 'syslog', url: 'udp://a:514' }] }, 'logs[0].url must be tcp://'],
    [{ logs: [{ name: 'a', type: 'loki', url: 'tcp://a:514' }] }, 'logs[0].url must be a URL'],
    [
      { traces: { url: hook.url, ca: 'wrong.yaml' } },
      'ca wrong.yaml must be a file of certificates',
    ],
    [{ trace: {} }, 'trace '],
  ]
  const file = join(directory, 'wrong.yaml')
  for (const [content, said] of cases) {
    writeFileSync(file, JSON.stringify(content))
    const isRight = ({ message }: Error) => message.includes(said) && !message.includes('hush')
    assert.throws(() => readOutlets(file), isRight, said)
  }
})

outlets('the example of the manual is valid', () => {
  const [, example] = /```yaml\n(.*?)```/s.exec(
    readFileSync('docs/operations/exporters.md', 'utf8'),
  )!
  writeFileSync(join(directory, 'example.yaml'), example!.replace('whsec_…', secret))
  assert.is(readOutlets(join(directory, 'example.yaml')).logs.length, 3)
})

outlets('traceparent is honoured, and a wrong one begins a new trace', () => {
  const [trace, span] = ['4bf92f3577b34da6a3ce929d0e0e4736', '00f067aa0ba902b7']
  const read = (traceparent: string) => contextOf({ traceparent, tracestate: 'a=b' })
  for (const valid of [
    `00-${trace}-${span}-01`,
    `00-${trace}-${span}-03`,
    `01-${trace}-${span}-01-x`,
  ])
    assert.equal(read(valid), { traceId: trace, parentId: span, traceState: 'a=b' })
  assert.is(read(`00-${trace}-${span}-00`), undefined)
  const wrong = [
    ...[
      '',
      `ff-${trace}-${span}-01`,
      `00-${trace}-${span}-01-x`,
      `00-${'0'.repeat(32)}-${span}-01`,
    ],
    ...[`00-${trace}-${'0'.repeat(16)}-01`, `00-${trace.toUpperCase()}-${span}-01`],
  ]
  for (const { traceId, ...rest } of wrong.map((each) => read(each)!)) {
    assert.ok(/^[0-9a-f]{32}$/.test(traceId) && traceId !== trace)
    assert.equal(rest, { parentId: undefined, traceState: undefined })
  }
})

const eventOf = (id: string) => ({ id, at: 1, first: null, body: '{}' })
const idsIn = (queue: EventQueue) => [...queue.waiting()].map(({ event }) => event.id)
const quiet = { info: () => undefined, warn: () => undefined }

outlets('a queue is the same after a restart, even with a torn line, and stays small', () => {
  const [file, tally] = [join(directory, 'queue'), new Tally('a', quiet)]
  const open = () => new EventQueue(file, tally, { events: 3, deliveredIds: 5 })
  const queue = open()
  for (let i = 0; i < 500; i++) queue.add(eventOf(`e${i}`), 0)
  queue.settle('e498')
  assert.is(tally.dropped, 497)
  assert.ok(readFileSync(file, 'utf8').split('\n').length < 120)
  appendFileSync(file, '{"id":"e5')
  const next = open()
  for (const id of ['e498', 'e499', 'e500']) next.add(eventOf(id), 0)
  assert.equal(idsIn(open()), ['e497', 'e499', 'e500'])
  next.add(eventOf('e1'), 0)
  assert.equal(idsIn(next), ['e499', 'e500', 'e1'], 'old ids are forgotten')
})

outlets('a queue whose disk refuses goes on in memory, and says so', () => {
  const [file, warnings] = [join(directory, 'blocked'), [] as string[]]
  mkdirSync(`${file}.new`)
  const queue = new EventQueue(
    file,
    new Tally('a', { ...quiet, warn: (text: unknown) => void warnings.push(String(text)) }),
  )
  queue.add(eventOf('a'), 0)
  assert.equal(idsIn(queue), ['a'])
  assert.match(warnings.join(), 'only in memory')
})

outlets(
  'whichever two members die, all that hold an event agree on a sender that lives',
  async () => {
    const names = fc.uniqueArray(fc.string({ minLength: 1 }), { minLength: 3, maxLength: 24 })
    const law = (members: string[], picks: number[]) => {
      const dead = new Set<string>()
      const memberState = (member: string) => (dead.has(member) ? 'down' : 'alive')
      const agents = members.map((self) => ({
        self,
        senders: new Senders(() => ({ self, memberState })),
      }))
      for (const { senders } of agents) for (const member of members) senders.note(member)
      const identity = { key: [], origin: members[0]!, keepers: 2 }
      const holders = agents.flatMap((agent) => {
        const part = agent.senders.partIn(identity)
        return part === undefined ? [] : [{ ...agent, ...part }]
      })
      assert.is(holders.length, 3)
      assert.equal(
        holders.filter(({ waitMs }) => waitMs === 0).map(({ self }) => self),
        [members[0]],
      )
      for (const pick of picks) dead.add(holders[pick]!.self)
      const living = holders.filter(({ self }) => !dead.has(self))
      for (const { senders } of living) for (const member of dead) senders.note(member)
      const chosen = new Set(
        living.map(({ senders, first }) => senders.senderOf(first, () => false)),
      )
      assert.is(chosen.size, 1)
      assert.ok(living.some(({ self }) => chosen.has(self)))
    }
    await fc.assert(fc.property(names, fc.array(fc.nat(2), { maxLength: 2 }), law))
  },
)

outlets(
  'an agent takes over the events that it is offered, except deaths that it knows to be over',
  () => {
    const memberState = (member: string) => (member === 'dead' ? 'down' : 'alive')
    const webhook = new Webhook({
      config: { name: 'a', url: 'http://127.0.0.1:1', secrets: [secret] },
      ...{ file: join(directory, 'offers'), self: 'self', log: quiet, now: () => 1 },
      senders: new Senders(() => ({ self: 'self', memberState })),
      offer: async () => 'silent',
    })
    const death = (deathOf: string) => ({ ...eventOf(deathOf), deathOf })
    webhook.add(death('back'), 0)
    const events = [eventOf('new'), eventOf('sent'), death('dead'), death('back'), death('never')]
    assert.equal(webhook.take({ events, settled: ['sent'] }), ['sent', 'never'])
    assert.is(webhook.waiting, 3)
    webhook.add({ ...death('restarted'), excusedUntil: 60_000 }, 0)
    for (const member of ['restarted', 'back']) webhook.excuse(member)
    assert.is(webhook.waiting, 3, 'only a death that was announced is dropped')
  },
)

async function read(lines: readonly LogLine[], cursor: Cursor, size = 3): Promise<Piece[]> {
  const kept = lines.filter(({ time }) => time >= (sinceOf(cursor) ?? 0))
  async function* batches() {
    for (let at = 0; at < kept.length; at += size) yield kept.slice(at, at + size)
  }
  const pieces: Piece[] = []
  for await (const piece of piecesOf(batches(), cursor, () => 0)) pieces.push(piece)
  return pieces
}

const entriesIn = (pieces: readonly Piece[]) => pieces.flatMap(({ entries }) => entries)

outlets(
  'reading on from any cursor gives the rest, and each line has a time of its own',
  async () => {
    const step = fc.tuple(fc.constantFrom(0, 0, 0.4, 1, 3000), fc.constantFrom('stdout', 'stderr'))
    const law = async (steps: [number, 'stdout' | 'stderr'][], stop: number, size: number) => {
      let time = 10_000
      const lines = steps.map(([laterMs, stream], i) => {
        time += laterMs
        return { time, stream, position: String(i).padStart(4, '0'), text: 'same' }
      })
      const all = await read(lines, beginning)
      const before = all.slice(0, stop)
      const after = await read(lines, before.at(-1)?.cursor ?? beginning, size)
      assert.equal(entriesIn([...before, ...after]), entriesIn(all))
      assert.is(new Set(entriesIn(all).map(({ at }) => at)).size, lines.length)
    }
    const steps = fc.array(step, { maxLength: 30, size: 'max' })
    await fc.assert(fc.property(steps, fc.nat(10), fc.integer({ min: 1, max: 5 }), law))
  },
)

outlets('a log that was emptied is read again, and a long line is cut', async () => {
  const cursor = { time: 5000, stdout: '0900', stderr: '' }
  const line = {
    time: 5001,
    stream: 'stdout',
    position: '0010',
    text: '€'.repeat(100_000),
  } as const
  const [entry] = entriesIn(await read([line], cursor))
  assert.ok(entry!.text.endsWith(' [cut]') && Buffer.byteLength(entry!.text) <= 65_536)
})

outlets('lines that grow by their escapes are sent in requests of less than 1 MiB', async () => {
  const sizes: number[] = []
  const server = createServer(async (request, response) => {
    sizes.push((await buffer(request)).length)
    response.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const file = join(directory, 'loki.yaml')
  writeFileSync(
    file,
    `logs: [{ name: a, type: loki, url: 'http://127.0.0.1:${(server.address() as AddressInfo).port}' }]`,
  )
  const tally = new Tally('a', { info() {}, warn() {} })
  const outbox = new Outbox(join(directory, 'cursors'), sinkOf(readOutlets(file).logs[0]!), tally)
  const origin = { cluster: 'c', node: 'n', job: 'j', slot: 0, allocation: 'a', task: 't' }
  const entries = [{ at: 1n, stream: 'stdout', text: '\x1b'.repeat(32_768) }] as const
  for (let i = 0; i < 16; i++)
    void outbox.put(origin, { entries, bytes: 32_768, cursor: beginning })
  const stop = new AbortController()
  void outbox.run(stop.signal)
  await until(() => tally.sent === 16, 'all lines are sent', 60_000).finally(() => {
    stop.abort()
    server.close()
  })
  assert.ok(Math.max(...sizes) < 2 ** 20)
})

outlets('with structured metadata, new instances add no streams to Loki', () => {
  const sink = sinkOf({
    name: 'a',
    type: 'loki',
    url: 'http://127.0.0.1:1',
    structuredMetadata: true,
  })
  const labels = { cluster: 'c', node: 'n', job: 'j', task: 't' }
  const entries = [{ at: 1n, stream: 'stderr', text: 'x' }] as const
  const bytes = sink.encode([{ origin: { ...labels, slot: 7, allocation: 'a' }, entries }])
  assert.equal(JSON.parse(String(bytes)).streams, [
    { stream: labels, values: [['1', 'x', { allocation: 'a', slot: '7', stream: 'stderr' }]] },
  ])
})

outlets(
  'records that an OTLP receiver rejects in a 200 count as dropped, and are not repeated',
  async () => {
    const bodies = ['\x0a\x07\x08\x05\x12\x03old', '\x0a\x00', 'OK']
    const server = createServer((_, response) => response.end(bodies.shift()))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const sink = sinkOf({
      name: 'a',
      type: 'otlp',
      url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    })
    const warnings: unknown[] = []
    const tally = new Tally('a', { info() {}, warn: (text: unknown) => void warnings.push(text) })
    const { signal } = new AbortController()
    while (bodies.length > 0)
      await sendBatch(tally, 10, () => sink.send(sink.encode([]), signal), signal)
    server.close().closeAllConnections()
    assert.equal([tally.sent, tally.dropped], [25, 5])
    assert.match(warnings.join(), /refuses: old$/)
  },
)

outlets.run()
