/**
 * What separates a cluster from others on the network: the ids of its protocols, and keys derived from the cluster
 * key.
 *
 * The cluster key itself is never used directly. One derived key protects every connection (protector.ts). Somebody
 * in the middle could let two members pass that and then take the place of one of them. So each side also proves
 * inside noise that it is a member, with a MAC over both ids under a second derived key.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import type { MemberId } from '../../../../protocol/base/id.ts'

export interface ProtocolIds {
  direct: string
  gossip: string
  http: string
  dht: string
  /** Questions about connections (relay/questions.ts). */
  reach: string
  /** A member asks one that it cannot dial for the cluster's newest key. */
  key: string
}

/** The protocols of a circuit: from the dialler to the relay, and from there to the other end. */
export const circuitProtocols = {
  hop: '/libp2p/circuit/relay/0.2.0/hop',
  stop: '/libp2p/circuit/relay/0.2.0/stop',
} as const

export function protocolIds(cluster: string, cell: string): ProtocolIds {
  const of = (name: string) => `/starling/1/${cluster}/${cell}/${name}`
  return {
    direct: of('direct'),
    gossip: of('gossip'),
    http: of('http'),
    dht: of('dht'),
    reach: of('reach'),
    key: of('key'),
  }
}

/** The key with which protector.ts encrypts everything between members. */
export function networkKey(clusterKey: Uint8Array): Uint8Array {
  return derive(clusterKey, 'starling/1/network')
}

const version = 1
export const helloBytes = 33

/** The first frame that `from` sends to `to`: a version and the proof. */
export function hello(clusterKey: Uint8Array, from: MemberId, to: MemberId): Uint8Array {
  const proof = derive(derive(clusterKey, 'starling/1/member'), `${from}\0${to}`)
  return Buffer.concat([Uint8Array.of(version), proof])
}

export function isHello(bytes: Uint8Array, expected: Uint8Array): boolean {
  return bytes.length === expected.length && timingSafeEqual(bytes, expected)
}

function derive(key: Uint8Array, label: string): Buffer {
  return createHmac('sha256', key).update(label).digest()
}
