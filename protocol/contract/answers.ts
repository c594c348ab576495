/** Identifies the answers that a busy agent must read before its timers. A timeout would repeat work that was done. */
import type { Message } from './message.ts'

const answerTypes: ReadonlySet<Message['type']> = new Set([
  'place-response',
  'permit-response',
  'consent-response',
  'begin-response',
  'shard-ack',
] as const)

export function isAwaitedAnswer(message: Message): boolean {
  return message.type === 'forward' ? message.confirms !== undefined : answerTypes.has(message.type)
}
