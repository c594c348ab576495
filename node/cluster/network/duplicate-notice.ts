/**
 * The notice with which a member tells an agent that another one has the same identity. It is a frame on the stream
 * of messages, but not a message of the protocol.
 */
import { ageSeconds, type Life } from './wire/life.ts'

/** No message of the protocol begins with this byte, so older agents drop the notice as malformed. */
const noticeMark = 0xff
export const noticeBytes = 512

interface Notice {
  /** The other agent with the identity. */
  readonly life: Life
  /** Where it listens. */
  readonly address: string
}

export function isNotice(frame: Uint8Array): boolean {
  return frame[0] === noticeMark
}

export function encodeNotice(life: Life, address: string): Uint8Array {
  const { identity, startedAt, chance } = life
  const content = { identity, startedAt, chance, age: ageSeconds(life), address }
  return Buffer.concat([Uint8Array.of(noticeMark), Buffer.from(JSON.stringify(content))])
}

/** Returns undefined if the notice is malformed. */
export function decodeNotice(frame: Uint8Array): Notice | undefined {
  try {
    const content: unknown = JSON.parse(Buffer.from(frame.subarray(1)).toString())
    const { identity, startedAt, chance, age, address } = content as { [name: string]: unknown }
    const numbers = [identity, startedAt, chance, age]
    if (!numbers.every(Number.isSafeInteger) || typeof address !== 'string') return undefined
    const [who, at, by, seconds] = numbers as [number, number, number, number]
    const since = performance.now() - seconds * 1000
    return { life: { identity: who, startedAt: at, chance: by, since }, address }
  } catch {
    return undefined
  }
}
