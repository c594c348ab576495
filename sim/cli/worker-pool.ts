/**
 * Runs independent simulations on several cores. Each has one thread, so its result does not depend on the number of
 * workers. Splitting one simulation needs barriers, which make it slower than one thread on a busy machine.
 */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import PQueue from 'p-queue'
import { clamp } from '../../protocol/base/integer.ts'

/** Workers can get this many inputs each ahead of a slow one. */
const lookahead = 16

/** One worker for each core, as far as the free memory allows. */
export function workersFor(memoryMiB: number): number {
  return clamp(
    Math.floor(process.availableMemory() / 2 ** 20 / memoryMiB),
    1,
    availableParallelism(),
  )
}

/** The program answers each message with one message. */
export class WorkerPool<Input, Output> {
  readonly #workers: Worker[] = []
  readonly #idle: Worker[] = []
  readonly #queue: PQueue
  readonly #program: URL
  readonly #data: unknown

  constructor(program: URL, data: unknown, count: number) {
    this.#program = program
    this.#data = data
    this.#queue = new PQueue({ concurrency: count })
  }

  /** Yields the outputs in the order of the inputs. */
  async *map(inputs: Iterable<Input>): AsyncGenerator<Output> {
    const pending: Promise<Output>[] = []
    for (const input of inputs) {
      const output = this.#queue.add(() => this.#run(input))
      // Its error is thrown when it is its turn.
      output.catch(() => undefined)
      if (pending.push(output) >= lookahead * this.#queue.concurrency) yield pending.shift()!
    }
    yield* pending
  }

  async end(): Promise<void> {
    this.#queue.clear()
    await Promise.all(this.#workers.map((worker) => worker.terminate()))
  }

  async #run(input: Input): Promise<Output> {
    const worker = this.#idle.pop() ?? this.#start()
    worker.postMessage(input)
    const [output] = await once(worker, 'message')
    this.#idle.push(worker)
    return output
  }

  #start(): Worker {
    const worker = new Worker(this.#program, { workerData: this.#data })
    this.#workers.push(worker)
    return worker
  }
}
