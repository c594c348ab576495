/** Decodes what other members have sent. What cannot be decoded becomes an event too, so that the core counts it. */
import { weightOf } from '../../protocol/base/memory.ts'
import { decodeBroadcast, decodeMessage } from '../../protocol/contract/codec.ts'
import type { Event } from '../../protocol/contract/event.ts'
import { Allowance } from '../base/allowance.ts'
import { collectSooner } from '../base/garbage.ts'
import { agentLimits } from '../base/limits.ts'
import type { Driver } from './driver.ts'
import type { Network, NetworkHandlers } from './network/network.ts'

type Refusal = Extract<ReturnType<typeof decodeMessage>, { ok: false }>

/** What cannot be decoded may have left so much garbage for each of its bytes. */
const garbagePerByte = 16

export function receive(
  driver: Driver,
  penalize: Network['penalize'],
): Pick<NetworkHandlers, 'onMessage' | 'onGossip'> {
  const calm = new Allowance(agentLimits.calmWeight)
  const note = (weight: number) => {
    if (!calm.take(weight, performance.now())) collectSooner()
  }
  const pass = (event: Event) => {
    const weight = weightOf(event)
    note(weight)
    driver.receive(event, weight)
  }
  const refuse = (from: string, { reason, detail }: Refusal, bytes: Uint8Array) => {
    note(bytes.length * garbagePerByte)
    driver.receive({ type: 'message-refused', from, reason, detail }, 0)
  }
  return {
    onMessage(from, bytes) {
      // Decoding leaves ten times as much garbage as there are bytes, which is wasted on what would be dropped.
      if (driver.dropsUnread(from)) return
      const decoded = decodeMessage(bytes)
      if (decoded.ok) return pass({ type: 'message-received', from, message: decoded.value })
      refuse(from, decoded, bytes)
      // A type that we do not know may be one of a later version.
      if (decoded.reason !== 'unknown-type') penalize(from, bytes.length)
    },
    onGossip(bytes) {
      if (driver.dropsUnread('gossip')) return
      const decoded = decodeBroadcast(bytes)
      if (decoded.ok) pass({ type: 'broadcast-received', broadcast: decoded.value })
      else refuse('gossip', decoded, bytes)
    },
  }
}
