/** Decides what the next input of a target is made of: a sample, an excerpt of one, or an input that was accepted. */
import type { Random } from '../../protocol/base/random.ts'
import { excerptOf, type Outline, outlineOf } from './excerpt.ts'
import { Mutator, Parts } from './mutate.ts'
import { type Format, json } from './target.ts'

/** So many excerpts are kept, and so many inputs that were accepted. A new one takes the place of the oldest. */
const keptMax = 256
/** Until there are so many excerpts, every second input is a try at the next one. */
const excerptsAtFirst = 32
const laterTryOneIn = 256
/** Whole samples get about one of so many bytes that the target reads. */
const wholeOneIn = 8
/** An input is not kept if it has outgrown its sample or excerpt by more, or else inputs would grow and grow. */
const keptGrowthMax = 64

interface Seed {
  readonly bytes: Buffer
  readonly parts: Parts
}

export interface Input {
  readonly bytes: Buffer
  /** The length of the sample or the excerpt from which it comes. */
  readonly firstLength: number
}

export class Corpus {
  readonly #random: Random
  readonly #format: Format | undefined
  readonly #bytesMax: number
  readonly #mutator: Mutator
  readonly #samples: readonly Seed[]
  readonly #outlines: readonly Outline[]
  readonly #excerpts: Seed[] = []
  /** Inputs that were accepted are changed further, which reaches what one change does not. */
  readonly #accepted: Input[] = []
  readonly #counts = { excerpts: 0, accepted: 0 }
  #cutting: { tries: ReturnType<typeof excerptOf>; next: Input } | undefined

  constructor(
    samples: readonly Buffer[],
    format: Format | undefined,
    bytesMax: number,
    random: Random,
  ) {
    this.#random = random
    this.#format = format
    this.#bytesMax = bytesMax
    this.#mutator = new Mutator(random, bytesMax)
    this.#samples = samples.map((each) => this.#seedOf(each))
    this.#outlines = samples.map((each) => outlineOf(each, format))
  }

  next(): Input {
    const random = this.#random
    if (random.chance(1, this.#counts.excerpts < excerptsAtFirst ? 2 : laterTryOneIn)) {
      if (this.#cutting === undefined) this.#cut(excerptOf(random.pick(this.#outlines)!, random))
      if (this.#cutting !== undefined) return this.#cutting.next
    }
    const [seed, other] = [this.#drawSeed(), random.pick(this.#samples)!]
    // Changed bytes of JSON seldom get past the runtime's parser, but we have decoders of our own for other formats.
    if (this.#format !== undefined && !random.chance(1, this.#format === json ? 8 : 3)) {
      const value = this.#mutator.value(seed.parts, other.parts)
      const { buffer, byteOffset, length } = this.#format.encode(value)
      const bytes = Buffer.from(buffer, byteOffset, Math.min(length, this.#bytesMax))
      return { bytes, firstLength: seed.bytes.length }
    }
    const earlier = random.chance(1, 2) ? random.pick(this.#accepted) : undefined
    const bytes = this.#mutator.bytes((earlier ?? seed).bytes, other.bytes)
    return { bytes, firstLength: earlier?.firstLength ?? seed.bytes.length }
  }

  learn(input: Input, isAccepted: boolean): void {
    if (input === this.#cutting?.next) this.#cut(this.#cutting.tries, isAccepted)
    else if (isAccepted && input.bytes.length <= input.firstLength + keptGrowthMax)
      this.#accepted[this.#counts.accepted++ % keptMax] = input
  }

  #drawSeed(): Seed {
    const whole = this.#random.pick(this.#samples)!
    const excerpt = this.#random.pick(this.#excerpts) ?? whole
    const isWhole = this.#random.chance(excerpt.bytes.length, wholeOneIn * whole.bytes.length + 1)
    return isWhole ? whole : excerpt
  }

  #cut(tries: ReturnType<typeof excerptOf>, wasAccepted = false): void {
    const { done, value: bytes } = tries.next(wasAccepted)
    this.#cutting = done ? undefined : { tries, next: { bytes, firstLength: bytes.length } }
    if (done) this.#excerpts[this.#counts.excerpts++ % keptMax] = this.#seedOf(bytes)
  }

  #seedOf(bytes: Buffer): Seed {
    return { bytes, parts: new Parts(this.#format?.decode(bytes)) }
  }
}
