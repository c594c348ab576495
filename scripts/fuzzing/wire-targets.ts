/** Decoders of what members send each other, and of what else comes from sockets before anybody is known. */

import { encode as encodeDns } from '@dnsquery/dns-packet'
import { decodeNotice, encodeNotice } from '../../node/cluster/network/duplicate-notice.ts'
import { encodeFrames, FrameDecoder } from '../../node/cluster/network/wire/frame.ts'
import { readQuery } from '../../node/features/discovery/dns/query.ts'
import { answerSchema, parseLine, requestSchema } from '../../node/features/join/exchange.ts'
import { decodeProbe } from '../../node/features/mesh/tunnel/probes.ts'
import { decodePackets, encodeHeader } from '../../node/features/mesh/tunnel/relay-link.ts'
import { decodeCanonical } from '../../protocol/base/bytes.ts'
import { check } from '../../protocol/base/schema.ts'
import { decodeBroadcast, decodeMessage } from '../../protocol/contract/codec.ts'
import { encodeFrame, readFrames } from '../../protocol/contract/flight-record.ts'
import { kindOf } from '../../protocol/records/kinds.ts'
import { recordSchema } from '../../protocol/replication/store/record-schema.ts'
import { samplesOf } from './schema-samples.ts'
import { accepted, asJson, halvesOf, json, ofText, oneOf, type Target } from './target.ts'
import { cbor, said } from './wire-samples.ts'

function readRecord(bytes: Buffer): unknown {
  const record = accepted(check(recordSchema, decodeCanonical(bytes)))
  return record && kindOf(record.key)?.read(record.body)
}

function readAgentFrames(bytes: Buffer): unknown {
  const decoder = new FrameDecoder(4096)
  return halvesOf(bytes).every((half) => decoder.push(half, () => true)) || undefined
}

function dnsQuestions(): Uint8Array[] {
  const questions = [{ type: 'SRV', name: 'db.shop.service.starling' }]
  const additionals = [{ type: 'OPT', name: '.', udpPayloadSize: 1232 }]
  const queries = [{ questions }, { questions, additionals }]
  return queries.map((query) => encodeDns({ type: 'query', id: 1, ...query } as never))
}

export const wireTargets: readonly Target[] = [
  {
    name: 'wire-cbor',
    samples: () => said().messages,
    read: (bytes) => decodeCanonical(bytes),
  },
  {
    name: 'wire-message',
    samples: () => said().messages,
    read: (bytes) => accepted(decodeMessage(bytes)),
    format: cbor,
  },
  {
    name: 'wire-broadcast',
    samples: () => said().broadcasts,
    read: (bytes) => accepted(decodeBroadcast(bytes)),
    format: cbor,
  },
  { name: 'wire-record', samples: () => said().records, read: readRecord, format: cbor },
  {
    name: 'wire-frames',
    samples: () => [encodeFrames(said().messages.slice(0, 3))],
    read: readAgentFrames,
  },
  {
    name: 'wire-notice',
    samples: () => [
      encodeNotice(
        { identity: 1, startedAt: 2, chance: 3, since: performance.now() },
        '10.0.0.1:4601',
      ),
    ],
    read: decodeNotice,
  },
  {
    name: 'flight-record',
    samples: () => [
      Buffer.concat([
        encodeFrame({ type: 'journal', writes: [{ key: 'a', value: [1] }] }),
        encodeFrame({ type: 'full' }),
      ]),
    ],
    read: (bytes) => [...readFrames(bytes)][0],
  },
  {
    name: 'dns-query',
    samples: dnsQuestions,
    read: (bytes) => [readQuery(bytes)].find((query) => typeof query === 'object'),
  },
  {
    name: 'mesh-probe',
    samples: () =>
      asJson({ id: 1, isAnswer: false, sees: '198.51.100.1:4601', isSeenAt: '[2001:db8::1]:9' }),
    read: decodeProbe,
    format: json,
  },
  {
    name: 'mesh-packets',
    samples: () => [
      Buffer.concat([encodeHeader({ from: 1, to: 2, bytes: Buffer.alloc(32) }), Buffer.alloc(42)]),
    ],
    read: (bytes) => decodePackets(bytes).packets[0],
  },
  ofText(
    'join-exchange',
    () => asJson(...samplesOf(requestSchema), ...samplesOf(answerSchema)),
    (line) =>
      line.includes('"type"') ? parseLine(line, answerSchema) : parseLine(line, requestSchema),
    { isRefusal: oneOf(SyntaxError), format: json },
  ),
]
