/** Fuzzes one target. The same seed gives the same inputs. */
import { createContext, Script } from 'node:vm'
import { hashText } from '../../protocol/base/hash.ts'
import { Random } from '../../protocol/base/random.ts'
import { Corpus, type Input } from './corpus.ts'
import type { Target } from './target.ts'

export interface Finding {
  readonly kind: 'crash' | 'hang' | 'pollution'
  readonly detail: string
  readonly input: Buffer
}

export const hangMs = 100
/** The time limit of `vm` starts a thread, so one limit serves for all the inputs of so many milliseconds. */
const batchMs = 500
/** A batch that takes longer is broken off, and its last input is looked at alone. */
const giveUpMs = 10_000
/** An input that has grown by more counts as large. */
const largeGrowth = 1000

// Only the time limit of `vm` can end a regular expression that runs for ever.
const context = createContext({})
const script = new Script('run()')

export class Fuzzer {
  readonly counts = { inputs: 0, accepted: 0, large: 0, cpuMs: 0 }
  /** The shortest input for each place that has failed. */
  readonly findings = new Map<string, Finding>()
  readonly target: Target
  readonly #samples: readonly Buffer[]
  readonly #corpus: Corpus
  readonly #failed: { input: Buffer; error: unknown }[] = []

  constructor(target: Target, { seed, bytesMax }: { seed: number; bytesMax: number }) {
    this.target = target
    const samples = target.samples().map((each) => Buffer.from(each))
    this.#samples = samples.filter(({ length }) => length <= bytesMax)
    const random = new Random((seed + hashText(target.name)) >>> 0)
    this.#corpus = new Corpus(this.#samples, target.format, bytesMax, random)
  }

  /** A target that refuses all its samples would show nothing. */
  async acceptsASample(): Promise<boolean> {
    for (const sample of this.#samples) if (await this.#read(sample)) return true
    return false
  }

  /** Tries so many inputs, or fewer if `seconds` of CPU are used before. */
  async run(inputs: number, seconds = Number.POSITIVE_INFINITY): Promise<void> {
    const [end, startedAt] = [this.counts.inputs + inputs, cpuMs()]
    const leftMs = () => 1000 * seconds - (cpuMs() - startedAt)
    while (this.counts.inputs < end && leftMs() > 0)
      await this.#batch(end, Math.min(batchMs, leftMs()), () => this.#corpus.next())
    this.counts.cpuMs += cpuMs() - startedAt
  }

  try(bytes: Buffer): Promise<void> {
    return this.#batch(this.counts.inputs + 1, 0, () => ({ bytes, firstLength: bytes.length }))
  }

  async #batch(end: number, ms: number, next: () => Input): Promise<void> {
    let input: Input = { bytes: Buffer.alloc(0), firstLength: 0 }
    const slow: Buffer[] = []
    const startedAt = performance.now()
    let at = startedAt
    const begin = () => {
      input = next()
      return this.#read(input.bytes)
    }
    /** Returns whether the batch goes on. */
    const finish = (isAccepted: boolean) => {
      const before = at
      at = performance.now()
      if (at - before > hangMs) slow.push(input.bytes)
      if (isPolluted()) this.#notePollution(input.bytes)
      this.#count(input, isAccepted)
      return this.counts.inputs < end && at - startedAt < ms
    }
    // A stream can throw where no promise hears it, which would end an agent.
    const escaped = (error: unknown) => this.#failed.push({ input: input.bytes, error })
    if (this.target.isAsync) process.on('uncaughtException', escaped)
    // Most inputs are refused, and the stack of an error costs more than all the rest.
    const isDone = await withoutStacks(() =>
      this.target.isAsync
        ? withinLimitAsync(async () => {
            while (finish(await begin()));
          })
        : withinLimit(() => {
            while (finish(begin() as boolean));
          }),
    )
    process.off('uncaughtException', escaped)
    if (!isDone) finish(false)
    for (const each of slow) await this.#measure(each)
    for (const each of this.#failed.splice(0)) await this.#explain(each)
  }

  #count(input: Input, isAccepted: boolean): void {
    this.counts.inputs++
    if (input.bytes.length > input.firstLength + largeGrowth) this.counts.large++
    if (isAccepted) this.counts.accepted++
    this.#corpus.learn(input, isAccepted)
  }

  /** Returns whether the input was accepted. */
  #read(input: Buffer): boolean | Promise<boolean> {
    try {
      const read = this.target.read(input)
      if (!(read instanceof Promise)) return read !== undefined
      if (!this.target.isAsync) throw new Error('the target returns a promise without `isAsync`')
      return read.then(
        (each) => each !== undefined,
        (error) => this.#refuse(input, error),
      )
    } catch (error) {
      return this.#refuse(input, error)
    }
  }

  #refuse(input: Buffer, error: unknown): false {
    if (!this.target.isRefusal?.(error)) this.#failed.push({ input, error })
    return false
  }

  /** Reads the input again, for the stack that its error lacks. */
  async #explain({ input, error }: { input: Buffer; error: unknown }): Promise<void> {
    await this.#read(input)
    const again = this.#failed.pop()?.error ?? error
    const [message = '', ...stack] = String((again as Error).stack ?? again).split('\n')
    const place = stack.find((line) => line.includes('file://'))?.trim() ?? ''
    const key = message.includes('call stack') ? message : place
    this.#note(key, { kind: 'crash', detail: `${message.slice(0, 200)} ${place}`, input })
  }

  /** A busy machine or a collection of garbage makes anything slow, so only the least CPU time of three tries counts. */
  async #measure(input: Buffer): Promise<void> {
    const read = () => this.#read(input)
    let least = Number.POSITIVE_INFINITY
    for (let tries = 0; tries < 3 && least > hangMs; tries++) {
      const startedAt = cpuMs()
      const isDone = this.target.isAsync ? await withinLimitAsync(read) : withinLimit(read)
      // A promise that never settles uses no CPU.
      least = Math.min(least, isDone ? cpuMs() - startedAt : giveUpMs)
    }
    if (least > hangMs)
      this.#note('hang', { kind: 'hang', detail: `${Math.round(least)} ms or more`, input })
  }

  #notePollution(input: Buffer): void {
    const keys = Object.keys(Object.prototype)
    for (const key of keys) Reflect.deleteProperty(Object.prototype, key)
    this.#note('pollution', { kind: 'pollution', detail: `all objects got ${keys}`, input })
  }

  #note(key: string, finding: Finding): void {
    const known = this.findings.get(key)
    if (known === undefined || finding.input.length < known.input.length)
      this.findings.set(key, finding)
  }
}

/** This is much cheaper than to list the keys of the prototype. */
function isPolluted(): boolean {
  for (const _ in {}) return true
  return false
}

async function withoutStacks<T>(run: () => T | Promise<T>): Promise<T> {
  const usual = Error.stackTraceLimit
  Error.stackTraceLimit = 0
  try {
    return await run()
  } finally {
    Error.stackTraceLimit = usual
  }
}

/** This ends the wait for a promise, but it cannot end a loop. */
function withinLimitAsync(run: () => unknown): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, giveUpMs, false)
    Promise.resolve(run())
      .then(() => resolve(true), reject)
      .finally(() => clearTimeout(timer))
  })
}

function withinLimit(run: () => void): boolean {
  context.run = run
  try {
    script.runInContext(context, { timeout: giveUpMs })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error
    return false
  }
}

/** The threads that compile and collect garbage do not count: with them, CPU time can exceed the elapsed time. */
function cpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}
