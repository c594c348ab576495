/** Lets counters and checkers see what a member says, also inside an envelope. */

import type { Effect } from '../../protocol/contract/effect.ts'
import type { Message } from '../../protocol/contract/message.ts'
import { decodeBody } from '../../protocol/forwarding/body.ts'

/** Undefined if the effect sends nothing, or only forwards, repeats or confirms an envelope. */
export function ownMessageOf(effect: Effect): Message | undefined {
  if (effect.type !== 'send') return undefined
  const { to, message } = effect
  if (message.type !== 'forward') return message
  if (to !== message.route[1] || message.body === undefined) return undefined
  const decoded = decodeBody(message.body)
  return decoded.ok ? decoded.value : undefined
}
