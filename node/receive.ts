/** Decodes what other members have sent. What cannot be decoded becomes an event too, so that the core counts it. */
import { weightOf } from '../protocol/base/memory.ts'
import { decodeBroadcast, decodeMessage } from '../protocol/contract/codec.ts'
import type { Driver } from './driver.ts'
import type { Network, NetworkHandlers } from './network/network.ts'

type Refusal = Extract<ReturnType<typeof decodeMessage>, { ok: false }>

export function receive(
  driver: Driver,
  penalize: Network['penalize'],
): Pick<NetworkHandlers, 'onMessage' | 'onGossip'> {
  const refuse = (from: string, { reason, detail }: Refusal) =>
    driver.receive({ type: 'message-refused', from, reason, detail }, 0)
  return {
    onMessage(from, bytes) {
      const decoded = decodeMessage(bytes)
      // A type that we do not know may be one of a later version.
      if (!decoded.ok && decoded.reason !== 'unknown-type') penalize(from, bytes.length)
      if (!decoded.ok) return refuse(from, decoded)
      driver.receive({ type: 'message-received', from, message: decoded.value }, weightOf(decoded.value))
    },
    onGossip(bytes) {
      const decoded = decodeBroadcast(bytes)
      if (!decoded.ok) return refuse('gossip', decoded)
      driver.receive({ type: 'broadcast-received', broadcast: decoded.value }, weightOf(decoded.value))
    },
  }
}
