/** Merges the lock messages and the requests for copies that one step sends to the same node. It delays nothing. */
import { canonicalLength } from '../base/bytes.ts'
import type { MemberId } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import type { Value } from '../base/value.ts'
import { type WriteMessage, writeMessages } from '../contract/coordination.ts'
import type { Effect } from '../contract/effect.ts'
import type { Message } from '../contract/message.ts'
import { dotName } from '../replication/store/record.ts'

/** The type of the batch and the header of its list take far less than the rest. */
const batchBytes = limits.messageBytes - 1024

/** A batch takes the place of its first message, so a release still leaves before its write is acknowledged. */
export function withWriteBatches(
  effects: readonly Effect[],
  readsBatches: (member: MemberId) => boolean,
): readonly Effect[] {
  const isBatched = (effect: Effect): effect is Effect & { type: 'send'; message: WriteMessage } =>
    effect.type === 'send' &&
    Object.hasOwn(writeMessages, effect.message.type) &&
    readsBatches(effect.to)
  const byReceiver = Map.groupBy(effects.filter(isBatched), ({ to }) => to)
  return effects.flatMap((effect): Effect | Effect[] => {
    if (!isBatched(effect)) return effect
    const { to } = effect
    const sends = byReceiver.get(to)!
    if (sends[0] !== effect) return []
    const batches = batchesOf(sends.map(({ message }) => message))
    return batches.map((message) => ({ type: 'send', to, message }))
  })
}

function batchesOf(all: readonly WriteMessage[]): Message[] {
  if (all.length === 1) return [...all]
  const messages = withoutDuplicateRecords(all)
  const fits =
    messages.length <= limits.messagesPerWriteBatch &&
    canonicalLength(messages as unknown as Value) <= batchBytes
  if (fits) return [{ type: 'write-batch', messages }]
  const half = Math.ceil(all.length / 2)
  return [...batchesOf(all.slice(0, half)), ...batchesOf(all.slice(half))]
}

/** A batch arrives whole or not at all. So a release can omit the records of an earlier message in it. */
function withoutDuplicateRecords(messages: readonly WriteMessage[]): WriteMessage[] {
  const copied = new Set<string>()
  return messages.map((message) => {
    if (message.type === 'replicate')
      for (const record of message.records) copied.add(dotName(record))
    if (message.type !== 'lock-release' || copied.size === 0) return message
    return { ...message, records: message.records.filter((each) => !copied.has(dotName(each))) }
  })
}
