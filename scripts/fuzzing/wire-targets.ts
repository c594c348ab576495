/** Decoders of bytes: what members send each other, what is on the disk, and what comes from sockets. */
import { Readable } from 'node:stream'
import { encode as encodeDns } from '@dnsquery/dns-packet'
import { readEntries } from '../../node/files/entries.ts'
import { readQuery } from '../../node/names/dns/query.ts'
import { decodeNotice, encodeNotice } from '../../node/network/duplicate-notice.ts'
import { encodeFrames, FrameDecoder } from '../../node/network/wire/frame.ts'
import { FrameReader } from '../../node/runtime/docker/output.ts'
import { unsnappy } from '../../node/storage/leveldb/bytes.ts'
import { decodeCanonical, encodeCanonical } from '../../protocol/base/bytes.ts'
import { check } from '../../protocol/base/schema.ts'
import type { Value } from '../../protocol/base/value.ts'
import {
  decodeBroadcast,
  decodeMessage,
  encodeBroadcast,
  encodeMessage,
} from '../../protocol/contract/codec.ts'
import { encodeFrame, readFrames } from '../../protocol/contract/flight-record.ts'
import { kindOf } from '../../protocol/records/kinds.ts'
import { recordSchema } from '../../protocol/replication/store/record-schema.ts'
import { parseScenario } from '../../sim/scenario/file.ts'
import { Run } from '../../sim/scenario/run.ts'
import { type Format, oneOf, type Target } from './target.ts'

const cbor: Format = {
  decode: (bytes) => decodeCanonical(bytes),
  encode: (value) => encodeCanonical(value as Value),
}

const story = `
name: samples
about: Members say much in a short time.
members: { count: 4 }
workload:
  - { load: jobs, at: 1s, jobs: 2, count: 2..2 }
  - { load: jobs, at: 1s, jobs: 1, count: 1..1, onLost: copy }
  - { load: edit, at: 3s, share: 50% }
faults:
  - { fault: drain, at: 2s, target: { count: 1 }, for: 2s }
  - { fault: cut, at: 5s, target: { count: 1 }, for: 7s }
durations: { safety: 14s, liveness: 5s }
idleKnobs: tell
`

let heard: ReturnType<typeof listen> | undefined
const said = () => (heard ??= listen())

/** Runs a small simulated cluster with faults, and keeps a few of each kind of thing that its members say and store. */
function listen() {
  const scenario = { ...parseScenario(story, 'story'), seed: 1 }
  const run = new Run(scenario, { fullCoresOnly: true })
  const kept = { messages: new Kinds(), broadcasts: new Kinds(), records: new Kinds() }
  for (const { network } of run.simulator.machines) {
    const [send, publish] = [network.send.bind(network), network.publish.bind(network)]
    network.send = (to, message) => {
      kept.messages.add(message.type, () => encodeMessage(message))
      send(to, message)
    }
    network.publish = (broadcast) => {
      kept.broadcasts.add(`${broadcast.updates.length > 0} ${broadcast.records.length > 1}`, () =>
        encodeBroadcast(broadcast),
      )
      for (const record of broadcast.records)
        kept.records.add(record.key.replace(/\/.*\/|\/.*/, '/'), () => cbor.encode(record))
      publish(broadcast)
    }
  }
  for (const _ of run.steps());
  return kept
}

class Kinds {
  readonly all: Uint8Array[] = []
  readonly #counts = new Map<string, number>()

  add(kind: string, encode: () => Uint8Array): void {
    const count = (this.#counts.get(kind) ?? 0) + 1
    this.#counts.set(kind, count)
    if ([1, 4, 16].includes(count)) this.all.push(encode())
  }
}

const accepted = <T>(read: { ok: true; value: T } | { ok: false }) =>
  read.ok ? read.value : undefined

function readRecord(bytes: Buffer): unknown {
  const record = accepted(check(recordSchema, decodeCanonical(bytes)))
  return record && kindOf(record.key)?.read(record.body)
}

/** Streams bring their bytes in any pieces. */
const halvesOf = (bytes: Buffer) => [
  bytes.subarray(0, bytes.length >> 1),
  bytes.subarray(bytes.length >> 1),
]

function readAgentFrames(bytes: Buffer): unknown {
  const decoder = new FrameDecoder(4096)
  return halvesOf(bytes).every((half) => decoder.push(half, () => true)) || undefined
}

function readEngineFrames(bytes: Buffer): unknown {
  const reader = new FrameReader()
  return halvesOf(bytes).flatMap((half) => reader.push(half))[0]
}

/** An archive of one file. */
function tarOf(name: string, type: string, content: string): Buffer {
  const header = Buffer.alloc(512)
  header.write(name)
  header.write('0000644', 100)
  header.write(content.length.toString(8).padStart(11, '0'), 124)
  header.write(`${' '.repeat(8)}${type}`, 148)
  header.write('ustar\x0000', 257)
  header.write(
    `${header
      .reduce((sum, byte) => sum + byte, 0)
      .toString(8)
      .padStart(6, '0')}\0`,
    148,
  )
  return Buffer.concat([header, Buffer.from(content.padEnd(512, '\0'))])
}

async function readTar(bytes: Buffer): Promise<unknown> {
  await readEntries(Readable.from(halvesOf(bytes)), async (_, content) => void content.resume())
  return true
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
    samples: () => said().messages.all,
    read: (bytes) => decodeCanonical(bytes),
  },
  {
    name: 'wire-message',
    samples: () => said().messages.all,
    read: (bytes) => accepted(decodeMessage(bytes)),
    format: cbor,
  },
  {
    name: 'wire-broadcast',
    samples: () => said().broadcasts.all,
    read: (bytes) => accepted(decodeBroadcast(bytes)),
    format: cbor,
  },
  { name: 'wire-record', samples: () => said().records.all, read: readRecord, format: cbor },
  {
    name: 'wire-frames',
    samples: () => [encodeFrames(said().messages.all.slice(0, 3))],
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
    name: 'docker-frames',
    samples: () => ['\x01\0\0\0\0\0\0\x03ab\n\x02\0\0\0\0\0\0\x01c'],
    read: readEngineFrames,
  },
  {
    name: 'snappy',
    samples: () => ['\x0e\x0cabcd\x01\x04\x16\x08\0'],
    read: unsnappy,
    isRefusal: oneOf(RangeError),
  },
  {
    name: 'tar',
    samples: () => [
      tarOf('a', '0', 'text'),
      Buffer.concat([tarOf('p', 'x', '12 path=b/c\n'), tarOf('a', '0', 'text')]),
    ],
    read: readTar,
    isAsync: true,
    // Callers take each failure of the stream for a damaged archive.
    isRefusal: () => true,
  },
]
