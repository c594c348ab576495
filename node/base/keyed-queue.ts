/** Runs the work of each key in order. Different keys do not wait for each other, and an idle key takes no memory. */
import PQueue from 'p-queue'

export class KeyedQueue {
  readonly #queues = new Map<string, PQueue>()

  add<T>(key: string, work: () => Promise<T>): Promise<T> {
    const queue =
      this.#queues.get(key) ??
      new PQueue({ concurrency: 1 }).once('idle', () => this.#queues.delete(key))
    this.#queues.set(key, queue)
    return queue.add(work)
  }
}
