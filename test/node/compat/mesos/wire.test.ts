import { connect } from 'node:net'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import * as fc from 'fast-check'
import { fastify } from 'fastify'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  jsonType,
  protobufType,
  schedulerCalls,
  schedulerEvents,
} from '../../../../node/compat/mesos/wire/codec.ts'
import { EventStream } from '../../../../node/compat/mesos/wire/event-stream.ts'
import type { SchedulerCall } from '../../../../node/compat/mesos/wire/messages.ts'
import { acceptedBy, readCall } from '../../../../node/compat/mesos/wire/negotiate.ts'
import { recordOf, recordsIn } from '../../../../node/compat/mesos/wire/recordio.ts'
import { Refusal } from '../../../../node/compat/shared/refusal.ts'

const wire = suite('the wire of Mesos')

function outcomeOf(read: () => unknown): unknown {
  try {
    return read()
  } catch (error) {
    if (error instanceof Refusal) return `${error.status} ${error.message}`
    throw error
  }
}

const fromJson = (value: unknown) =>
  outcomeOf(() => schedulerCalls.decode(Buffer.from(JSON.stringify(value)), jsonType))

const launch: SchedulerCall = {
  type: 'ACCEPT',
  framework_id: { value: 'größe 🐦' },
  accept: {
    offer_ids: [{ value: 'o' }],
    filters: { refuse_seconds: 0 },
    operations: [
      {
        type: 'LAUNCH',
        launch: {
          task_infos: [
            {
              ...{ name: '', task_id: { value: 't' }, agent_id: { value: 'a' }, data: 'AP8=' },
              resources: [
                { name: 'ports', type: 'RANGES', ranges: { range: [{ begin: 0, end: 31000 }] } },
              ],
              command: { shell: false, arguments: ['a', ''] },
              kill_policy: { grace_period: { nanoseconds: 30e9 } },
              limits: { cpus: { value: Infinity } },
            },
          ],
        },
      },
    ],
  },
}

wire('a call comes back the same from both forms, with its zeros and without defaults', () => {
  for (const type of [jsonType, protobufType] as const)
    assert.equal(schedulerCalls.decode(schedulerCalls.encode(launch, type), type), launch)
})

wire('protobuf has the numbers of Mesos, and JSON is one line of ASCII', () => {
  const rescind = { type: 'RESCIND', rescind: { offer_id: { value: 'ö\n' } } } as const
  assert.is(schedulerEvents.encode(rescind, protobufType).toString('hex'), '080322070a050a03c3b60a')
  assert.match(schedulerEvents.encode(rescind, jsonType).toString(), '"\\u00f6\\n"')
})

wire('what Mesos overlooks is absent, and numbers may be texts', () => {
  const sent = {
    type: 'NEWER',
    accept: null,
    more: 1,
    decline: { offer_ids: [], filters: { refuse_seconds: '5' } },
  }
  assert.equal(fromJson(sent), { decline: { filters: { refuse_seconds: 5 } } })
  // These bytes are a call of the type 99, with a field 100.
  assert.equal(schedulerCalls.decode(Buffer.from('1063a00601', 'hex'), protobufType), {})
})

wire('what does not fit is refused in the words of Mesos', () => {
  const cases: [unknown, string][] = [
    [[], 'Expecting a JSON object'],
    [{ kill: { agent_id: {} } }, 'Missing required fields: kill.task_id, kill.agent_id.value'],
    [{ framework_id: 'f' }, "Not expecting a JSON string for field 'framework_id'"],
    [{ framework_id: { value: 1 } }, "Not expecting a JSON number for field 'value'"],
    [{ acknowledge: { uuid: '*' } }, "Failed to base64 decode bytes field 'uuid'"],
  ]
  for (const [sent, text] of cases)
    assert.is(fromJson(sent), `400 Failed to convert JSON into Call protobuf: ${text}`)
})

wire('bytes that are damaged give a call or a refusal', async () => {
  for (const type of [jsonType, protobufType] as const) {
    const whole = schedulerCalls.encode(launch, type)
    await fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.nat(255), (at, byte) => {
        outcomeOf(() => schedulerCalls.decode(Uint8Array.from(whole).with(at, byte), type))
      }),
    )
  }
})

wire('the headers choose the forms', () => {
  const read = (type?: string) =>
    outcomeOf(() =>
      readCall({ headers: { 'content-type': type }, body: Buffer.from('{}') }, schedulerCalls),
    )
  assert.equal(read('Application/JSON; charset=utf-8'), {})
  assert.match(String(read()), /^400 Expecting 'Content-Type'/)
  assert.match(String(read('text/plain')), /^415 /)
  const accepted = (accept?: string) => outcomeOf(() => acceptedBy({ headers: { accept } }))
  for (const accept of [undefined, '*/*', `${protobufType}, ${jsonType}`])
    assert.is(accepted(accept), jsonType)
  for (const accept of [protobufType, `*/*, ${jsonType}; q=0`])
    assert.is(accepted(accept), protobufType)
  assert.match(String(accepted('text/html')), /^406 /)
})

wire('records are found wherever the stream is cut', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array()), fc.nat(50), async (records, cut) => {
      const whole = Buffer.concat(records.map(recordOf))
      const found: Uint8Array[] = []
      for await (const record of recordsIn(
        Readable.from([whole.subarray(0, cut), whole.subarray(cut)]),
      ))
        found.push(Uint8Array.from(record))
      assert.equal(found, records)
    }),
  )
})

wire('a stream takes one event of any size, and is cut when its client is far behind', async () => {
  const app = fastify()
  const areOpen: boolean[] = []
  app.post('/', (_, reply) => {
    const stream = new EventStream(reply, schedulerEvents)
    for (const mebibytes of [9, 0, 5, 5, 0]) {
      stream.send({ type: 'ERROR', error: { message: 'a'.repeat(mebibytes * 2 ** 20) } })
      areOpen.push(stream.isOpen)
    }
    return reply
  })
  const url = await app.listen({ host: '127.0.0.1', port: 0 })
  await fetch(url, { method: 'POST' }).catch(() => {})
  await app.close()
  assert.equal(areOpen, [true, true, true, true, false])
})

wire('events that are sent together are separate HTTP chunks', async () => {
  const app = fastify()
  app.post('/', (_, reply) => {
    const stream = new EventStream(reply, schedulerEvents)
    for (let i = 0; i < 3; i++) stream.send({ type: 'HEARTBEAT' })
    stream.end()
    return reply
  })
  const { port } = new URL(await app.listen({ host: '127.0.0.1', port: 0 }))
  const socket = connect(Number(port), '127.0.0.1')
  socket.write('POST / HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n')
  const answer = await text(socket)
  await app.close()
  const chunk = '17\r\n20\n{"type":"HEARTBEAT"}\r\n'
  assert.is(answer.slice(answer.indexOf('\r\n\r\n') + 4), `${chunk.repeat(3)}0\r\n\r\n`)
})

wire.run()
