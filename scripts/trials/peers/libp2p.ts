/** Attacks on the parts of libp2p: connections, streams, gossipsub and the DHT. */
import { randomBytes } from 'node:crypto'
import type { Stream } from '@libp2p/interface'
import { networkLimits } from '../../../node/base/limits.ts'
import { serviceKey } from '../../../node/cluster/network/dht.ts'
import { type Attack, type Attacker, gossipProtocol, times, write } from './attacker.ts'

function varint(value: number): Buffer {
  if (value < 128) return Buffer.of(value)
  return Buffer.concat([Buffer.of((value & 127) | 128), varint(value >>> 7)])
}

const prefixed = (...parts: Uint8Array[]): Buffer => {
  const bytes = Buffer.concat(parts)
  return Buffer.concat([varint(bytes.length), bytes])
}
/** A field of protobuf that has a length. */
const field = (number: number, ...parts: Uint8Array[]): Buffer =>
  Buffer.concat([Buffer.of((number << 3) | 2), prefixed(...parts)])

const subscription = (topic: string) => field(1, Buffer.of(8, 1), field(2, Buffer.from(topic)))
const published = (a: Attacker, data: Uint8Array) =>
  field(2, field(2, data), field(4, Buffer.from(a.ids.gossip)))

function gossipFlood(
  name: string,
  megabytes: number,
  frame: (a: Attacker, i: number) => Uint8Array,
): Attack {
  const flood = async (a: Attacker) => {
    // Made beforehand, the frames come faster than their allowance even on a busy machine.
    const frames: Uint8Array[] = []
    for (let bytes = 0; bytes < megabytes * 1e6; bytes += frames.at(-1)!.length)
      frames.push(frame(a, frames.length))
    await a.flood(await a.open(gossipProtocol), (i) => frames[i % frames.length], 10_000)
  }
  return { name, isHeavy: true, run: (a) => a.isCounted('over-allowance', () => flood(a)) }
}

/** Announces the attacker as a provider. */
function provider(a: Attacker, key: Uint8Array, addresses: readonly Uint8Array[]): Buffer {
  const id = field(1, a.node.peerId.toMultihash().bytes)
  const peer = field(9, id, ...addresses.map((each) => field(2, each)))
  return prefixed(Buffer.of(8, 2), field(2, key), peer)
}

const loopbackPort = (port: number) => Buffer.of(4, 127, 0, 0, 1, 6, (port >> 8) & 255, port & 255)

/** Opens a new stream whenever the victim has reset the last one. A busy machine needs longer to fill the DHT. */
async function dhtFlood(a: Attacker, next: (i: number) => Uint8Array): Promise<void> {
  let sent = 0
  const [startedAt, before] = [performance.now(), await a.count('dht-full')]
  const limitMs = async () => ((await a.count('dht-full')) > before ? 10_000 : 60_000)
  while (performance.now() - startedAt < (await limitMs()) && !a.isCalledOff) {
    const stream = await a.open(a.ids.dht).catch(() => undefined)
    if (stream === undefined && (await a.link()).connection.status !== 'open') return
    if (stream !== undefined) await a.flood(stream, () => next(sent++), 1000)
    stream?.abort(new Error('enough'))
  }
}

/** Returns those of so many streams that the victim has taken, on as many connections as a member may have. */
export async function manyStreams(a: Attacker, protocol: string, each: number): Promise<Stream[]> {
  const streams: Stream[] = []
  for (let i = 0; i < networkLimits.connectionsPerMember; i++) {
    const { connection } = await a.connect()
    const opened = times(each, () => a.open(protocol, connection).catch(() => []))
    streams.push(...(await Promise.all(opened)).flat())
  }
  return streams
}

const countOpen = (streams: readonly Stream[]) =>
  streams.filter(({ status }) => status === 'open').length

export const libp2pAttacks: readonly Attack[] = [
  {
    name: 'a gossip frame of 4 MB, full of subscriptions',
    async run(a) {
      const stream = await a.open(gossipProtocol)
      const one = subscription('topic')
      await write(stream, prefixed(Buffer.alloc(one.length * 320_000, one)))
      await a.until(() => stream.status !== 'open', 'the stream is reset')
    },
  },
  {
    name: 'a broadcast of 400 KiB',
    run: (a) =>
      a.isCounted('too-large', async () =>
        write(await a.open(gossipProtocol), prefixed(published(a, randomBytes(400 * 1024)))),
      ),
  },
  gossipFlood('a flood of subscriptions', 1, (a, i) => {
    const frame = (k: number) =>
      prefixed(subscription(a.ids.gossip), ...times(15, (n) => subscription(`${i}.${k}.${n}`)))
    return Buffer.concat(times(50, frame))
  }),
  gossipFlood('a flood of the largest broadcasts', 200, (a) =>
    prefixed(published(a, randomBytes(120 * 1024))),
  ),
  gossipFlood('a flood of tiny broadcasts', 2, (a) =>
    prefixed(...times(256, () => published(a, randomBytes(8)))),
  ),
  gossipFlood('tiny broadcasts that keep large frames in memory', 200, (a) =>
    prefixed(published(a, randomBytes(8)), field(15, Buffer.alloc(500_000))),
  ),
  {
    name: 'a flood of offers of gossip that never comes',
    isHeavy: true,
    async run(a) {
      const offer = () => {
        const ids = times(1000, () => field(2, Buffer.from(String(Math.random()))))
        return prefixed(field(3, field(1, field(1, Buffer.from(a.ids.gossip)), ...ids)))
      }
      await a.flood(await a.open(gossipProtocol), offer)
      await a.isThrough()
    },
  },
  {
    name: 'a value for the DHT, which stores none',
    async run(a) {
      const record = field(3, field(1, Buffer.from('junk')), field(2, randomBytes(1000)))
      const put = prefixed(Buffer.of(8, 0), field(2, Buffer.from('junk')), record)
      await a.isCounted('dht-refused', async () => write(await a.open(a.ids.dht), put))
    },
  },
  {
    name: 'a flood of DHT entries',
    isHeavy: true,
    run(a) {
      const entry = (n: number) =>
        provider(a, serviceKey(`s${n}`).multihash.bytes, [loopbackPort(1)])
      const some = (i: number) => Buffer.concat(times(50, (k) => entry(i * 50 + k)))
      return a.isCounted('dht-full', () => dhtFlood(a, some))
    },
  },
  {
    name: 'DHT entries with thousands of addresses',
    isHeavy: true,
    run(a) {
      const addresses = (i: number) => times(2000, (k) => loopbackPort(i * 2000 + k))
      const entry = (i: number) => provider(a, serviceKey('s').multihash.bytes, addresses(i))
      return a.isCounted('dht-full', () => dhtFlood(a, entry))
    },
  },
  {
    name: 'requests of 4 MB to the DHT that never end, on 128 streams',
    isHeavy: true,
    async run(a) {
      const most = Buffer.concat([varint(4_000_000), Buffer.alloc(3_900_000)])
      await a.isCounted('too-large', async () => {
        const streams = await manyStreams(a, a.ids.dht, 32)
        await Promise.allSettled(streams.map((stream) => write(stream, most)))
      })
    },
  },
  {
    name: 'twenty connections of one member',
    async run(a) {
      await a.isCounted('connection-limit', async () => {
        for (let i = 0; i < 20; i++) if (!(await a.connect().catch(() => undefined))) return
      })
    },
  },
  {
    name: 'connections of 250 identities',
    isHeavy: true,
    async run(a) {
      const streams: Stream[] = []
      for (let i = 0; i < 250 && !a.isCalledOff; i++) {
        const link = await (await a.accomplice()).connect().catch(() => undefined)
        if (link !== undefined) streams.push(link.direct)
      }
      const linked = countOpen(streams)
      if (linked === 0 || linked > networkLimits.connections)
        throw new Error(`${linked} are linked`)
    },
  },
  {
    name: 'a thousand streams to the API',
    isHeavy: true,
    async run(a) {
      const streams = await manyStreams(a, a.ids.http, 240)
      await a.until(() => countOpen(streams) <= 128, 'half of the places are left for others')
    },
  },
]
