/**
 * Unpacks archives in processes of their own, which take half of the machine's cores at most. One program can need
 * dozens of small archives, so a process goes on with all that wait: starting one takes as long as unpacking a small
 * one.
 */
import { availableParallelism } from 'node:os'
import type { Readable } from 'node:stream'
import { startFiles } from '../../tasks/runtime/files.ts'

const processesMax = Math.ceil(availableParallelism() / 2)
/** Each takes some 200 characters of a command line, which may have 128 KiB. */
const batchMax = 100

interface Order {
  readonly archive: string
  /** An empty directory. */
  readonly path: string
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export class Unpacker {
  readonly #waiting: Order[] = []
  #running = 0

  unpack(archive: string, path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ archive, path, resolve, reject })
      this.#next()
    })
  }

  #next(): void {
    if (this.#running === processesMax || this.#waiting.length === 0) return
    this.#running++
    void this.#perform(this.#waiting.splice(0, batchMax)).finally(() => {
      this.#running--
      this.#next()
    })
  }

  async #perform(orders: Order[]): Promise<void> {
    const archives = orders.map(({ archive, path }) => ({ archive, path }))
    const { stdin, stdout, report } = startFiles({ do: 'extract', archives, user: null }, '/')
    stdin.end()
    const [ended] = await Promise.allSettled([report, settleEach(stdout, orders)])
    // The process has ended with the first one that it could not unpack.
    if (ended.status === 'rejected') orders.shift()?.reject(ended.reason as Error)
    this.#waiting.unshift(...orders)
  }
}

/** The process writes one byte for each archive that is complete. */
async function settleEach(stdout: Readable, orders: Order[]): Promise<void> {
  for await (const bytes of stdout) for (const _ of bytes as Buffer) orders.shift()?.resolve()
}
