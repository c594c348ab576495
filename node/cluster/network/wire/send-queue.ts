/** A queue of messages to one member, with a limit for their number and their bytes. */
import { networkLimits } from '../../../base/limits.ts'

/** Size of one write. A larger one would not be cheaper per byte, and other streams would have to wait for it. */
const batchBytes = 64 * 1024

export class SendQueue {
  #messages: Uint8Array[] = []
  #bytes = 0

  get length(): number {
    return this.#messages.length
  }

  /**
   * Returns false if the queue is full. The new message is dropped then, as later ones may depend on earlier ones.
   */
  push(message: Uint8Array): boolean {
    if (this.#messages.length >= networkLimits.sendQueueMessages) return false
    if (this.#bytes + message.length > networkLimits.sendQueueBytes) return false
    this.#messages.push(message)
    this.#bytes += message.length
    return true
  }

  /** Takes the messages for the next write: at least one, if there is any. */
  takeBatch(): Uint8Array[] {
    let count = 0
    let bytes = 0
    while (count < this.#messages.length) {
      bytes += this.#messages[count]!.length
      if (count > 0 && bytes > batchBytes) break
      count++
    }
    const batch = this.#messages.splice(0, count)
    for (const message of batch) this.#bytes -= message.length
    return batch
  }

  /** Drops all messages, and returns how many there were. */
  clear(): number {
    const count = this.#messages.length
    this.#messages = []
    this.#bytes = 0
    return count
  }
}
