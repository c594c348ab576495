/** Runs the work of each key in order. Different keys do not wait for each other, and an idle key takes no memory. */
import PQueue from 'p-queue'

export class KeyedQueue {
  readonly #queues = new Map<string, PQueue>()

  add<T>(key: string, work: () => Promise<T>): Promise<T> {
    return this.#queues.getOrInsertComputed(key, () => this.#newQueue(key)).add(work)
  }

  #newQueue(key: string): PQueue {
    const queue = new PQueue({ concurrency: 1 })
    queue.addEventListener('idle', () => this.#queues.delete(key), { once: true })
    return queue
  }
}
