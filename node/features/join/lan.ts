/**
 * Finds agents on the local network by multicast DNS (RFC 6762), with IPv4. An agent asks for the SRV records of
 * `_starling-CLUSTER._tcp.local`, and each agent of that cluster answers with its port. Nobody announces anything, so a
 * cluster whose agents have found each other is silent. An answer is only a hint, and admits nobody.
 */
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { decode, encode } from '@dnsquery/dns-packet'
import { attempt } from '../../base/attempt.ts'
import { JoinFailure } from '../../cluster/network/join/problem.ts'
import type { HostPort } from '../../cluster/network/wire/address.ts'
import type { Seeker } from './find.ts'

const group = { address: '224.0.0.251', port: 5353 }
/** RFC 6762 allows one answer a second. */
const answerPauseMs = 1000
/** This is enough for an answer that had to wait for its turn. */
const searchMs = 1500
/** A search reads so many answers, because a packet of a stranger can cost a millisecond. */
const answersMax = 64
const authoritativeAnswer = 1 << 10

/** Resolves with the other agents that have answered. Rejects with a JoinFailure if there are none. */
export async function findOnLan({ cluster, host, port }: Seeker): Promise<HostPort[]> {
  const socket = await joinGroup(host)
  const found: HostPort[] = []
  let answers = 0
  socket.on('message', (packet, { address }) => {
    if (!packet.includes(labelOf(cluster)) || ++answers > answersMax) return
    const others = portsIn(packet).filter((each) => address !== host || each !== port)
    found.push(...others.map((each) => ({ host: address, port: each })))
  })
  socket.send(questionOf(cluster), group.port, group.address)
  await sleep(searchMs)
  socket.close()
  if (found.length > 0) return found
  throw new JoinFailure(
    `no other agent of cluster ${cluster} answers on the network of ${host}`,
    'start one there with --join lan, and allow multicast to UDP port 5353',
  )
}

/** Answers those who look for this cluster, until the returned socket is closed. */
export async function answerOnLan({ cluster, host, port }: Seeker): Promise<Socket> {
  const socket = await joinGroup(host)
  const question = questionOf(cluster)
  const data = { port, target: `${host.replaceAll('.', '-')}.local` }
  const answers = [{ type: 'SRV', name: nameOf(cluster), ttl: 10, data } as const]
  const answer = encode({ type: 'response', flags: authoritativeAnswer, answers })
  let due: NodeJS.Timeout | undefined
  let sentAt = -answerPauseMs
  const send = () => {
    due = undefined
    sentAt = performance.now()
    socket.send(answer, group.port, group.address)
  }
  socket.on('message', (packet) => {
    if (question.equals(packet))
      due ??= setTimeout(send, Math.max(0, sentAt + answerPauseMs - performance.now()))
  })
  return socket.once('close', () => clearTimeout(due))
}

/** The socket is bound to the group, so it takes no packets away from Avahi, and gets none from other networks. */
async function joinGroup(host: string): Promise<Socket> {
  const own = Object.values(networkInterfaces()).flatMap((each) => each ?? [])
  const via = own.find(({ address, family }) => family === 'IPv4' && address === host)?.address
  // A packet that cannot be sent is like one that is lost.
  const socket = createSocket({ type: 'udp4', reuseAddr: true }).on('error', () => undefined)
  try {
    await once(socket.bind(group), 'listening')
    socket.addMembership(group.address, via)
    if (via !== undefined) socket.setMulticastInterface(via)
    return socket
  } catch (error) {
    socket.close()
    const reason = `multicast cannot be used on the network of ${host}: ${(error as Error).message}`
    throw new JoinFailure(reason, 'use the address of an agent instead of lan')
  }
}

function labelOf(cluster: string): string {
  return `_starling-${cluster}`
}

function nameOf(cluster: string): string {
  return `${labelOf(cluster)}._tcp.local`
}

function questionOf(cluster: string): Buffer {
  return Buffer.from(encode({ type: 'query', questions: [{ type: 'SRV', name: nameOf(cluster) }] }))
}

export function portsIn(packet: Buffer): number[] {
  const [first] = attempt(() => decode(packet))?.answers ?? []
  return first?.type === 'SRV' && first.data.port ? [first.data.port] : []
}
