/** The expected bytes are those that an independent encoder wrote. */
import protobuf from 'protobufjs/minimal.js'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { encodeLogs, encodeSpans } from '../../../../node/features/exporters/send/otlp.ts'

const otlp = suite('OTLP')
const attributes = { 'service.name': 'web' }
const resource = '0a150a0c736572766963652e6e616d6512050a03776562'

/** Follows field numbers into nested messages, and returns the last one in hexadecimal. */
function fieldAt(message: Uint8Array, ...path: number[]): string {
  if (path.length === 0) return Buffer.from(message).toString('hex')
  const reader = protobuf.Reader.create(message)
  while (reader.uint32() >>> 3 !== path[0]) reader.bytes()
  return fieldAt(reader.bytes(), ...path.slice(1))
}

otlp('a log record keeps its nanoseconds and zero values, and is valid UTF-8', () => {
  const record = {
    at: 1798509011123456789n,
    text: 'größe \ud83d',
    attributes: { slot: 0, code: -1, empty: '', absent: undefined },
  }
  const request = encodeLogs([{ attributes, items: [record] }])
  assert.is(fieldAt(request, 1, 1), resource)
  assert.is(fieldAt(request, 1, 2, 1, 1), Buffer.from('starling').toString('hex'))
  assert.is(
    fieldAt(request, 1, 2, 2),
    '09154b5aad6a96f5182a0d0a0b6772c3b6c39f6520efbfbd320a0a04736c6f74120218' +
      '0032130a04636f6465120b18ffffffffffffffffff01320b0a05656d70747912020a00',
  )
})

otlp('a span has all its fields', () => {
  const span = {
    traceId: 'ab'.repeat(16),
    spanId: '01'.repeat(8),
    parentId: '02'.repeat(8),
    traceState: 'a=b',
    name: 'deploy',
    kind: 'server',
    start: 1798509011123,
    end: 1798509012123,
    attributes: { slot: 2 },
    error: 'failed',
  } as const
  const request = encodeSpans({ attributes, items: [span] })
  assert.is(fieldAt(request, 1, 1), resource)
  assert.is(
    fieldAt(request, 1, 2, 2),
    '0a10abababababababababababababababab120801010101010101011a03613d62220802020202020202022a066465' +
      '706c6f79300239c05253ad6a96f51841c01ceee86a96f5184a0a0a04736c6f74120218027a0a12066661696c65641802',
  )
})

otlp.run()
