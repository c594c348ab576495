/** Fuzzes one target. The same seed gives the same inputs. */
import { createContext, Script } from 'node:vm'
import { hashText } from '../../protocol/base/hash.ts'
import { Random } from '../../protocol/base/random.ts'
import { Mutator } from './mutate.ts'
import type { Target } from './target.ts'

export interface Finding {
  readonly kind: 'crash' | 'hang' | 'pollution'
  readonly detail: string
  readonly input: Buffer
}

export const hangMs = 100
/** A batch that takes longer is broken off, and its last input is looked at alone. */
const giveUpMs = 5000
const batchInputs = 200
/** Inputs that were accepted are changed further, which reaches what one change does not. */
const poolMax = 256
const sampleBytesMax = 4096

// Only the time limit of `vm` can end a regular expression that runs for ever.
const context = createContext({})
const script = new Script('run()')

export class Fuzzer {
  readonly counts = { inputs: 0, accepted: 0, cpuMs: 0 }
  /** The shortest input for each place that has failed. */
  readonly findings = new Map<string, Finding>()
  readonly target: Target
  readonly #random: Random
  readonly #bytesMax: number
  readonly #mutator: Mutator
  readonly #samples: readonly Buffer[]
  readonly #values: readonly unknown[]
  readonly #pool: Buffer[] = []

  constructor(target: Target, { seed, bytesMax }: { seed: number; bytesMax: number }) {
    this.target = target
    this.#random = new Random((seed + hashText(target.name)) >>> 0)
    this.#bytesMax = bytesMax
    this.#mutator = new Mutator(this.#random, bytesMax)
    const samples = target.samples().map((each) => Buffer.from(each))
    this.#samples = samples.filter(({ length }) => length <= bytesMax)
    this.#values = this.#samples.map((each) => target.format?.decode(each))
  }

  /** A target that refuses all its samples would show nothing. */
  async acceptsASample(): Promise<boolean> {
    for (const sample of this.#samples) if (await this.#read(sample)) return true
    return false
  }

  /** Tries one batch, of so many inputs at most. */
  async run(inputs = batchInputs): Promise<void> {
    const startedAt = cpuMs()
    await this.try(Array.from({ length: Math.min(inputs, batchInputs) }, () => this.#next()))
    this.counts.cpuMs += cpuMs() - startedAt
  }

  async try(inputs: readonly Buffer[]): Promise<void> {
    const reads: { input: Buffer; accepted: boolean | Promise<boolean>; ms: number }[] = []
    const isDone = withinLimit(() => {
      for (const input of inputs) {
        const at = performance.now()
        reads.push({ input, accepted: this.#read(input), ms: performance.now() - at })
        if (Object.keys(Object.prototype).length > 0) this.#notePollution(input)
      }
    })
    const last = inputs[reads.length]
    if (!isDone && last) reads.push({ input: last, accepted: false, ms: giveUpMs })
    for (const { input, accepted, ms } of reads) {
      this.counts.inputs++
      if (ms > hangMs) this.#measure(input)
      if (!(await accepted)) continue
      this.counts.accepted++
      if (input.length <= sampleBytesMax) this.#pool[this.counts.accepted % poolMax] = input
    }
  }

  #next(): Buffer {
    const [random, { format }] = [this.#random, this.target]
    if (format !== undefined && random.chance(2, 3)) {
      let value = random.pick(this.#values)
      for (let left = 1 + random.below(3); left > 0; left--)
        value = this.#mutator.value(value, random.pick(this.#values))
      return Buffer.from(format.encode(value)).subarray(0, this.#bytesMax)
    }
    const sample = () => random.pick(this.#samples)!
    return this.#mutator.bytes(
      (random.chance(1, 2) && random.pick(this.#pool)) || sample(),
      sample(),
    )
  }

  /** Returns whether the input was accepted. */
  #read(input: Buffer): boolean | Promise<boolean> {
    const failed = (error: unknown) => {
      if (this.target.isRefusal?.(error)) return false
      const [message = '', ...stack] = String((error as Error).stack ?? error).split('\n')
      const place = stack.find((line) => line.includes('file://'))?.trim() ?? ''
      const key = message.includes('call stack') ? message : place
      this.#note(key, { kind: 'crash', detail: `${message.slice(0, 200)} ${place}`, input })
      return false
    }
    try {
      const read = this.target.read(input)
      return read instanceof Promise
        ? read.then((each) => each !== undefined, failed)
        : read !== undefined
    } catch (error) {
      return failed(error)
    }
  }

  /** A busy machine or a collection of garbage makes anything slow, so only the least CPU time of three tries counts. */
  #measure(input: Buffer): void {
    let least = Number.POSITIVE_INFINITY
    for (let tries = 0; tries < 3 && least > hangMs; tries++) {
      const startedAt = cpuMs()
      const isDone = withinLimit(() => this.#read(input))
      least = Math.min(least, cpuMs() - startedAt)
      if (!isDone) break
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

function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}
