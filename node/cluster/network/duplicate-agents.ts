/**
 * Finds two running agents with one identity. That happens when a data directory was copied, when machines were
 * made from a template in which an agent had run, or when a backup was started beside the original. Each of the two
 * would speak for the other's tasks, so one of them has to end: the one that has run for a shorter time (life.ts).
 *
 * If one of them dials the other, both see it in the handshake. Otherwise they meet at a third member, which is
 * linked to one of them when the other one dials it. The third member then pings the one that it knows. Only an
 * answer that comes after the other one has introduced itself proves that both run at the same time. So an agent
 * that was killed and started again is never taken for two, however long its old connections stay open. The younger
 * agent is told who has its identity, and is not linked.
 *
 * The word of any member is enough for this, because whoever has the cluster key could run any process on any
 * machine.
 *
 * Two copies of one running machine, with its memory, are not found: both are the same run of the agent.
 */
import { randomBytes } from 'node:crypto'
import type { Connection, MultiaddrConnection } from '@libp2p/interface'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { DirectStream } from './direct.ts'
import { decodeNotice, encodeNotice } from './duplicate-notice.ts'
import type { DuplicateAgent } from './network.ts'
import { toHostPort } from './wire/address.ts'
import { isSameLife, isSenior, type Life, type OwnLife } from './wire/life.ts'
import { timing } from './wire/timing.ts'

export interface DuplicateAgentsInit {
  readonly life: OwnLife
  readonly onDuplicate: (duplicate: DuplicateAgent) => void
  /** Two other agents have one identity. */
  readonly onPair: (member: MemberId, addresses: readonly [senior: string, junior: string]) => void
  readonly addressesOf: (member: MemberId) => readonly string[]
}

export class DuplicateAgents {
  readonly #init: DuplicateAgentsInit
  /**
   * The keys are timelines, as that is the only object that libp2p's connection shares with the transport's below
   * it.
   */
  readonly #lives = new WeakMap<object, Life>()
  /**
   * The last ping on each stream. Pings wait for each other, so that each is sent after the newcomer that caused
   * it.
   */
  readonly #pings = new WeakMap<DirectStream, Promise<boolean>>()

  constructor(init: DuplicateAgentsInit) {
    this.#init = init
  }

  get life(): OwnLife {
    return this.#init.life
  }

  onLife(connection: MultiaddrConnection, life: Life): void {
    this.#lives.set(connection.timeline, life)
    this.#report(life, () => addressOf(connection, []))
  }

  /** Calls `onDuplicate` if the life is that of another agent with our identity. */
  #report(life: Life, address: () => string): void {
    const { life: own, onDuplicate } = this.#init
    if (own.hasIdentityOf(life) && !isSameLife(life, own))
      onDuplicate({ address: address(), isSenior: isSenior(life, own) })
  }

  /**
   * Whether the stream's member may be linked. It is nearly always clear at once, as no other agent has its
   * identity.
   */
  admits(stream: DirectStream, linked: () => readonly DirectStream[]): true | Promise<boolean> {
    const life = this.#lives.get(stream.connection.timeline)
    if (life === undefined || this.#rivalOf(stream, life, linked()) === undefined) return true
    return this.#settle(stream, life, linked)
  }

  /** Returns false if the notice is malformed. */
  onNotice(frame: Uint8Array): boolean {
    const notice = decodeNotice(frame)
    if (notice === undefined) return false
    this.#report(notice.life, () => notice.address)
    return true
  }

  /** Finds a linked stream to another agent with the same identity. */
  #rivalOf(
    stream: DirectStream,
    life: Life,
    linked: readonly DirectStream[],
  ): DirectStream | undefined {
    return linked.find((other) => {
      const theirs = other === stream ? undefined : this.#lives.get(other.connection.timeline)
      return theirs !== undefined && !isSameLife(theirs, life)
    })
  }

  async #settle(
    stream: DirectStream,
    life: Life,
    linked: () => readonly DirectStream[],
  ): Promise<boolean> {
    for (;;) {
      const rival = this.#rivalOf(stream, life, linked())
      if (rival === undefined) return true
      if (!(await this.#isAlive(rival))) rival.abort('silent')
      else if (!this.#decide(stream, rival)) return false
    }
  }

  /**
   * Tells both agents of each other, and closes the connection of the younger one. Returns true if the newcomer
   * stays.
   */
  #decide(newcomer: DirectStream, rival: DirectStream): boolean {
    const lives = [newcomer, rival].map((each) => this.#lives.get(each.connection.timeline)!)
    const isNewcomerSenior = isSenior(lives[0]!, lives[1]!)
    const known = this.#init.addressesOf(rival.member)
    const addresses = [addressOf(newcomer.connection, []), addressOf(rival.connection, known)]
    newcomer.sendNotice(encodeNotice(lives[1]!, addresses[1]!))
    rival.sendNotice(encodeNotice(lives[0]!, addresses[0]!))
    const [senior, junior] = isNewcomerSenior ? addresses : addresses.toReversed()
    this.#init.onPair(rival.member, [senior!, junior!])
    if (isNewcomerSenior) rival.closeLater()
    else newcomer.closeLater()
    return isNewcomerSenior
  }

  #isAlive(stream: DirectStream): Promise<boolean> {
    const earlier = this.#pings.get(stream) ?? Promise.resolve(true)
    const ping = earlier.then((wasAlive) => wasAlive && answersPing(stream.connection))
    this.#pings.set(stream, ping)
    return ping
  }
}

/**
 * Where the agent behind a connection listens. This is known if we have dialled it. Otherwise it is searched among
 * the known addresses of the member.
 */
function addressOf(
  { remoteAddr, direction }: Pick<Connection, 'remoteAddr' | 'direction'>,
  known: readonly string[],
): string {
  const remote = toHostPort(remoteAddr.toString()) ?? remoteAddr.toString()
  if (direction === 'outbound') return remote
  const host = remote.replace(/:\d+$/, '')
  const addresses = known.map((address) => toHostPort(address) ?? address)
  return addresses.find((address) => address.startsWith(`${host}:`)) ?? host
}

const pingProtocol = '/ipfs/ping/1.0.0'

/** Uses libp2p's ping on this very connection, because agents of all releases answer it. */
async function answersPing(connection: Connection): Promise<boolean> {
  const signal = AbortSignal.timeout(timing.echoMs)
  try {
    const stream = await connection.newStream(pingProtocol, { signal })
    const answer = new Promise<boolean>((resolve) => {
      stream.addEventListener('message', () => resolve(true))
      stream.addEventListener('close', () => resolve(false))
      signal.addEventListener('abort', () => resolve(false))
    })
    stream.send(randomBytes(32))
    const isAlive = await answer
    stream.abort(new Error('answered'))
    return isAlive
  } catch {
    return false
  }
}
