/** Makes a broken input from a sound one, either byte by byte or by changing the value that the bytes stand for. */
import type { Random } from '../../protocol/base/random.ts'

/** Signs that open, close or escape something in one of the languages, and bytes that begin a large item in CBOR. */
const tokens = [
  ...'{}[]()<>"\'`\\/$%&*|!?,:;.=#@-+~^ \t\n\r\0'.split(''),
  ...[
    '${',
    '%{',
    '$(',
    '{{',
    '}}',
    '<<A\n',
    '<!--',
    '<![CDATA[',
    '/*',
    '&&',
    '||',
    '- ',
    ': ',
    '\n  ',
    '---\n',
  ],
  ...[
    '&a ',
    '*a',
    '<<: ',
    '!!',
    '__proto__',
    'constructor',
    '-1',
    '0',
    '1e999',
    '99999999999',
    '\\u',
    '\u2028',
    '😀',
  ],
]
  .map((token) => Buffer.from(token))
  .concat(
    ['00', 'ff', '7f', '80', 'ffffffff', '9a7fffffff', 'bb', 'c0', '81'].map((hex) =>
      Buffer.from(hex, 'hex'),
    ),
  )

const oddValues: readonly unknown[] = [
  ...[
    null,
    true,
    0,
    -1,
    0.5,
    65_536,
    2 ** 31,
    2 ** 53 - 1,
    -(2 ** 31),
    1e300,
    '',
    ' ',
    '0',
    '../..',
    '__proto__',
  ],
  ...['constructor', 'toString', [], [null], [[]], [{}], [''], {}, { '': null }, { toString: 1 }],
]
const oddKeys = ['__proto__', 'constructor', 'toString', 'length', '', '$patch']

export class Mutator {
  readonly #random: Random
  readonly #bytesMax: number

  constructor(random: Random, bytesMax: number) {
    this.#random = random
    this.#bytesMax = bytesMax
  }

  bytes(input: Buffer, other: Buffer): Buffer {
    let bytes = input
    for (let left = 1 + this.#small(4); left > 0; left--) {
      const at = this.#random.below(bytes.length + 1)
      const [removed, added] = this.#edit(bytes.subarray(at), other)
      bytes = Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at + removed)])
    }
    return bytes.subarray(0, this.#bytesMax)
  }

  /** Returns how many bytes go from the front of `rest`, and what comes in their place. */
  #edit(rest: Buffer, other: Buffer): [number, Buffer] {
    const random = this.#random
    const token = () => random.pick(tokens)!
    const kind = random.below(32)
    if (kind < 6) return [1, Buffer.of((rest[0] ?? 0) ^ (1 << random.below(8)))]
    if (kind < 9) return [1, Buffer.of(random.below(256))]
    if (kind < 19) return [random.below(2), token()]
    if (kind < 24) return [1 + this.#small(64), Buffer.alloc(0)]
    if (kind < 29)
      return [0, other.subarray(random.below(other.length + 1)).subarray(0, 1 + this.#small(256))]
    if (kind < 30) return [rest.length, Buffer.alloc(0)]
    // Many repetitions find what recurses without a limit, and patterns that go back again and again.
    const unit =
      kind < 31
        ? Buffer.concat([token(), token()].slice(random.below(2)))
        : rest.subarray(0, 1 + this.#small(32))
    if (unit.length === 0) return [0, unit]
    const times = Math.floor(this.#bytesMax / unit.length / 2 ** random.below(12))
    return [0, Buffer.alloc(times * unit.length, unit)]
  }

  /** Returns a copy with one part changed. Such input gets past the syntax, to the code that reads its fields. */
  value(input: unknown, other: unknown): unknown {
    let left = this.#random.below(partsOf(input).length)
    const visit = (part: unknown): unknown => {
      if (left-- === 0) return this.#changed(part, other)
      if (left < 0 || !isContainer(part)) return part
      if (Array.isArray(part)) return part.map(visit)
      return Object.fromEntries(Object.entries(part).map(([key, each]) => [key, visit(each)]))
    }
    return visit(input)
  }

  #changed(part: unknown, other: unknown): unknown {
    const random = this.#random
    const kind = random.below(8)
    const foreign = () => random.pick(partsOf(other))
    if (kind < 2) return random.pick(oddValues)
    if (kind < 3) return foreign()
    if (typeof part === 'string') return this.bytes(Buffer.from(part), Buffer.from(part)).toString()
    if (part instanceof Uint8Array) return this.bytes(Buffer.from(part), Buffer.from(part))
    if (typeof part === 'number')
      return random.pick([part + 1, part - 1, -part, part * 1000, `${part}`])
    if (!isContainer(part)) return [part]
    if (Array.isArray(part)) return kind < 5 ? part.slice(1) : [...part, ...part]
    const entries = Object.entries(part)
    if (kind < 5) return Object.fromEntries(entries.toSpliced(random.below(entries.length + 1), 1))
    const added =
      kind < 6
        ? { [random.pick(oddKeys)!]: foreign() }
        : random.pick(partsOf(other).filter(isContainer))
    return { ...part, ...added }
  }

  /** A number below `limit`, more often a small one. */
  #small(limit: number): number {
    return this.#random.below(1 + this.#random.below(limit))
  }
}

function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !(value instanceof Uint8Array)
}

function partsOf(value: unknown, parts: unknown[] = []): unknown[] {
  parts.push(value)
  if (isContainer(value)) for (const each of Object.values(value)) partsOf(each, parts)
  return parts
}
