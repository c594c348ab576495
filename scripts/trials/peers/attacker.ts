/** A member that has the cluster's key and an identity, and keeps to no rule beyond the handshake. */
import { once } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { Connection, Ed25519PrivateKey, Libp2p, Stream } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { createSeal } from '../../../node/cluster/identity/identity.ts'
import { readKeyring } from '../../../node/cluster/identity/keyring.ts'
import { protector } from '../../../node/cluster/network/protector.ts'
import { dialable, toDial } from '../../../node/cluster/network/wire/address.ts'
import { hello, networkKey, protocolIds } from '../../../node/cluster/network/wire/cluster.ts'
import { encodeFrames } from '../../../node/cluster/network/wire/frame.ts'
import { encodeCanonical } from '../../../protocol/base/bytes.ts'
import { stampAt } from '../../../protocol/base/id.ts'
import type { Value } from '../../../protocol/base/value.ts'
import type { ReplicaRecord } from '../../../protocol/replication/store/record.ts'
import { signRecord } from '../../../protocol/replication/store/signature.ts'
import { type LocalAgent, until } from '../../cluster/cluster.ts'

export interface Attack {
  readonly name: string
  /** It takes seconds of CPU, so only the trial makes it. */
  readonly isHeavy?: true
  /** It leaves records or members behind, so the next attack gets a new cluster. */
  readonly leavesTraces?: true
  /** Throws if the agent does not show that it has met the attack as it should. */
  run(attacker: Attacker): Promise<unknown>
}

export const gossipProtocol = '/meshsub/1.2.0'
const floodMs = 6000
const patienceMs = 30_000

export class Attacker {
  readonly victim: LocalAgent
  readonly self: string
  readonly ids: ReturnType<typeof protocolIds>
  readonly node: Libp2p
  /** The trial sets this to end an attack before it exhausts the machine. */
  isCalledOff = false
  readonly #key: Uint8Array
  readonly #keyFile: string
  readonly #seal: ReturnType<typeof createSeal>
  readonly #accomplices: Attacker[] = []
  #counter = 0
  #floodEndsAt = 0
  #link: Promise<{ connection: Connection; direct: Stream }> | undefined

  private constructor(
    victim: LocalAgent,
    node: Libp2p,
    keys: { file: string; cluster: string; shared: Uint8Array; own: Ed25519PrivateKey },
  ) {
    this.victim = victim
    this.node = node
    this.self = node.peerId.toString()
    this.ids = protocolIds(keys.cluster, 'main')
    this.#key = keys.shared
    this.#keyFile = keys.file
    this.#seal = createSeal(this.self, keys.own)
  }

  static async create(victim: LocalAgent, file: string): Promise<Attacker> {
    const { cluster, keys } = (await readKeyring(file))!
    const own = await generateKeyPair('Ed25519')
    const node = await createLibp2p({
      privateKey: own,
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux({ maxOutboundStreams: 10_000 })],
      connectionProtector: protector(() => [networkKey(keys[0])]),
      connectionMonitor: { enabled: false },
    })
    return new Attacker(victim, node, { file, cluster, shared: keys[0], own })
  }

  /** Returns an attacker with another identity, who stops together with this one. */
  async accomplice(): Promise<Attacker> {
    const other = await Attacker.create(this.victim, this.#keyFile)
    this.#accomplices.push(other)
    return other
  }

  async stop(): Promise<void> {
    for (const connection of this.node.getConnections()) connection.abort(new Error('done'))
    await Promise.all([this.node, ...this.#accomplices].map((each) => each.stop()))
  }

  /** Opens a further connection, and resolves when the victim has answered the proof of membership. */
  async connect(): Promise<{ connection: Connection; direct: Stream }> {
    const signal = AbortSignal.timeout(patienceMs)
    const address = dialable([toDial(this.victim.peer)])
    const connection = await this.node.dial(address, { force: true, signal })
    const direct = await connection.newStream(this.ids.direct, { signal })
    direct.addEventListener('message', () => {})
    direct.send(encodeFrames([hello(this.#key, this.self, connection.remotePeer.toString())]))
    await Promise.race([once(direct, 'message', { signal }), once(direct, 'close')])
    if (direct.status !== 'open') throw new Error('the victim has hung up')
    return { connection, direct }
  }

  link(): Promise<{ connection: Connection; direct: Stream }> {
    this.#link ??= this.connect()
    return this.#link
  }

  async open(protocol: string, on?: Connection): Promise<Stream> {
    const connection = on ?? (await this.link()).connection
    const signal = AbortSignal.timeout(patienceMs)
    const stream = await connection.newStream(protocol, { maxOutboundStreams: 10_000, signal })
    stream.addEventListener('message', () => {})
    return stream
  }

  async send(...messages: unknown[]): Promise<void> {
    await write((await this.link()).direct, framed(messages))
  }

  /** Writes for as long as the stream is open, the time lasts and `next` has something. */
  async flood(stream: Stream, next: (i: number) => Uint8Array | undefined, forMs = floodMs) {
    this.#floodEndsAt = performance.now() + forMs
    for (let i = 0; performance.now() < this.#floodEndsAt && !this.isCalledOff; i++) {
      const bytes = stream.status === 'open' ? next(i) : undefined
      if (bytes === undefined) return
      await write(stream, bytes)
    }
  }

  async floodMessages(next: (i: number) => unknown[] | undefined, forMs?: number): Promise<void> {
    const frames = (i: number) => {
      const messages = next(i)
      return messages && framed(messages)
    }
    await this.flood((await this.link()).direct, frames, forMs)
  }

  /** The victim checks no signature of a record that its author brings, so floods save the time for it. */
  unsigned(key: string, body: Value, fields: Partial<ReplicaRecord> = {}): ReplicaRecord {
    const dot = { author: this.self, counter: ++this.#counter }
    const rest = { stamp: stampAt(Date.now()), replaces: null, signature: new Uint8Array(64) }
    return { ...dot, key, body, ...rest, ...fields }
  }

  record(key: string, body: Value, fields: Partial<ReplicaRecord> = {}): ReplicaRecord {
    const { signature: _, ...signed } = this.unsigned(key, body, fields)
    return signRecord(signed, this.#seal)
  }

  /** Returns how often the victim has refused or dropped something for this reason. */
  async count(reason: string): Promise<number> {
    const text = await (await this.victim.request('GET', '/metrics')).text()
    const lines = text.split('\n').filter((line) => line.includes(`_total{reason="${reason}"} `))
    return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
  }

  /** Acts, and waits until the victim has counted the reason once more. */
  async isCounted(reason: string, act: () => Promise<unknown>): Promise<void> {
    const before = await this.count(reason)
    await act()
    await this.until(async () => (await this.count(reason)) > before, `${reason} is counted`)
  }

  /** The same for a flood that may need long on a busy machine. It goes on for a while after it has been counted. */
  async isCountedDuring(reason: string, flood: () => Promise<void>): Promise<void> {
    const before = await this.count(reason)
    const watching = setInterval(async () => {
      if ((await this.count(reason).catch(() => 0)) > before)
        this.#floodEndsAt = Math.min(this.#floodEndsAt, performance.now() + floodMs)
    }, 1000)
    await this.isCounted(reason, flood).finally(() => clearInterval(watching))
  }

  /** Resolves when the victim has worked through all that was sent before. */
  isThrough(): Promise<void> {
    return this.isCounted('unknown-type', () => this.send({ type: 'are-you-there' }))
  }

  /** Resolves when a job that the victim takes now has been placed, and runs. */
  async runsNewJob(): Promise<void> {
    const tasks = [{ name: 'main', process: { command: ['true'] } }]
    await this.victim.request('POST', '/v1/jobs', { id: 'placed', type: 'batch', tasks })
    const hasRun = async () =>
      (await this.victim.get<{ state: string }>('/v1/jobs/placed')).state === 'complete'
    await this.until(hasRun, 'a new job runs')
  }

  async until(condition: () => boolean | Promise<boolean>, what: string): Promise<void> {
    await until(async () => this.isCalledOff || (await condition()), what, patienceMs)
  }
}

export function framed(messages: readonly unknown[]): Uint8Array {
  const encoded = (each: unknown) =>
    each instanceof Uint8Array ? each : encodeCanonical(each as Value)
  return encodeFrames(messages.map(encoded))
}

/** Resolves when the stream takes more, or has closed. */
export async function write(stream: Stream, bytes: Uint8Array): Promise<void> {
  if (stream.status !== 'open' || stream.writeStatus !== 'writable') return await nextTurn()
  if (stream.send(bytes)) return await nextTurn()
  const done = new AbortController()
  const signal = AbortSignal.any([done.signal, AbortSignal.timeout(patienceMs)])
  await Promise.any(['drain', 'close'].map((event) => once(stream, event, { signal })))
  done.abort()
}

export function times<T>(length: number, make: (i: number) => T): T[] {
  return Array.from({ length }, (_, i) => make(i))
}
