/**
 * Batches the lock messages for each node, like Nagle's algorithm. Requests wait while that node owes an answer. So a
 * single write is not delayed, and the batches grow with the load.
 */
import { canonicalLength } from '../base/bytes.ts'
import { earlier } from '../base/deadline.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import type { Value } from '../base/value.ts'
import type { LockMessage } from '../contract/coordination.ts'
import type { EffectSink } from '../contract/effect.ts'

/** The answer may be lost. This is far below the interval at which claims are renewed. */
const holdMs = 20
const batchBytes = 64 * 1024

interface Queue {
  readonly messages: LockMessage[]
  heldUntil: Millis
}

export class LockBatches {
  readonly #queues = new SparseMap<MemberId, Queue>()

  get deadline(): Millis | undefined {
    if (this.#queues.size === 0) return undefined
    let at: Millis | undefined
    for (const { messages, heldUntil } of this.#queues.values())
      if (messages.length > 0) at = earlier(at, heldUntil)
    return at
  }

  add(to: MemberId, message: LockMessage): void {
    const queue = this.#queues.get(to) ?? { messages: [], heldUntil: 0 }
    this.#queues.set(to, queue)
    queue.messages.push(message)
    // Others wait for a response. A release must leave before its write is acknowledged, in case this agent freezes.
    if (message.type !== 'lock-request') queue.heldUntil = 0
  }

  onAnswered(by: MemberId): void {
    const queue = this.#queues.get(by)
    if (queue !== undefined) queue.heldUntil = 0
  }

  sendDue(now: Millis, out: EffectSink): void {
    if (this.#queues.size === 0) return
    for (const [to, queue] of this.#queues) {
      if (now < queue.heldUntil) continue
      if (queue.messages.some(({ type }) => type === 'lock-request')) queue.heldUntil = now + holdMs
      else this.#queues.delete(to)
      while (queue.messages.length > 0) {
        const messages = queue.messages.splice(0, fittingCount(queue.messages))
        const message =
          messages.length > 1 ? { type: 'lock-batch' as const, messages } : messages[0]!
        out.push({ type: 'send', to, message })
      }
    }
  }
}

/** It is at least one, because each message fits alone. */
function fittingCount(messages: readonly LockMessage[]): number {
  if (messages.length === 1) return 1
  let bytes = 0
  for (const [i, message] of messages.entries()) {
    bytes += canonicalLength(message as unknown as Value)
    if (bytes > batchBytes || i === limits.lockMessagesPerBatch) return Math.max(1, i)
  }
  return messages.length
}
