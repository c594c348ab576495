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

const likeSigns = [
  { first: 0x30, count: 10 },
  { first: 0x41, count: 26 },
  { first: 0x61, count: 26 },
]

/** One repetition in so many may grow to the limit. Most of the CPU would go to those, if all could. */
const largeOneIn = 32
const smallGrowthMax = 256

/** A value with a list of its parts, so that drawing one needs no walk. */
export class Parts {
  readonly value: unknown
  readonly all: { readonly part: unknown; readonly path: readonly string[] }[] = []
  readonly containers: object[] = []

  constructor(value: unknown) {
    this.value = value
    this.#add(value, [])
  }

  #add(part: unknown, path: readonly string[]): void {
    this.all.push({ part, path })
    if (!isContainer(part)) return
    this.containers.push(part)
    for (const [key, each] of Object.entries(part)) this.#add(each, [...path, key])
  }
}

export class Mutator {
  readonly #random: Random
  /** Bytes are changed here, and copied once. What grows beyond its end is lost. */
  readonly #work: Buffer
  #length = 0

  constructor(random: Random, bytesMax: number) {
    this.#random = random
    this.#work = Buffer.alloc(bytesMax)
  }

  bytes(input: Buffer, other: Buffer): Buffer {
    this.#length = 0
    this.#put(0, 0, input)
    for (let left = 1 + this.#small(4); left > 0; left--)
      this.#edit(this.#random.below(this.#length + 1), other)
    const bytes = Buffer.allocUnsafe(this.#length)
    if (bytes.length > 64) bytes.set(new Uint8Array(this.#work.buffer, 0, bytes.length))
    else for (let i = 0; i < bytes.length; i++) bytes[i] = this.#work[i]!
    return bytes
  }

  #edit(at: number, other: Buffer): void {
    const [random, work] = [this.#random, this.#work]
    const kind = random.below(40)
    if (kind >= 32) this.#swapForLike(at)
    else if (kind < 9) {
      if (at === this.#length) this.#open(at, 0, 1)
      work[at] = kind < 6 ? work[at]! ^ (1 << random.below(8)) : random.below(256)
    } else if (kind < 19) this.#put(at, random.below(2), random.pick(tokens)!)
    else if (kind < 24) this.#open(at, 1 + this.#small(64), 0)
    else if (kind < 29) {
      const from = random.below(other.length + 1)
      this.#put(at, 0, other.subarray(from, from + 1 + this.#small(256)))
    } else if (kind < 30) this.#length = at
    else if (kind < 31)
      this.#repeat(
        at,
        Buffer.concat([random.pick(tokens)!, random.pick(tokens)!].slice(random.below(2))),
      )
    else
      this.#repeat(
        at,
        Buffer.from(work.subarray(at, Math.min(this.#length, at + 1 + this.#small(32)))),
      )
  }

  /** Changes the next digit or letter into another one, which a strict syntax lets through. */
  #swapForLike(from: number): void {
    for (let at = from; at < this.#length; at++) {
      const byte = this.#work[at]!
      for (const { first, count } of likeSigns) {
        if (byte < first || byte >= first + count) continue
        this.#work[at] = first + ((byte - first + 1 + this.#random.below(count - 1)) % count)
        return
      }
    }
  }

  /** Many repetitions find what recurses without a limit, and patterns that go back again and again. */
  #repeat(at: number, unit: Buffer): void {
    if (unit.length === 0) return
    const most = this.#random.chance(1, largeOneIn) ? this.#work.length : smallGrowthMax
    const times = Math.ceil(most / unit.length / 2 ** this.#random.below(5))
    this.#work.fill(unit, at, at + this.#open(at, 0, times * unit.length))
  }

  #put(at: number, removed: number, added: Buffer): void {
    const room = this.#open(at, removed, added.length)
    if (room === added.length) this.#work.set(added, at)
    else added.copy(this.#work, at, 0, room)
  }

  /** Takes `removed` bytes away and makes room in their place. Returns how much of the room there is. */
  #open(at: number, removed: number, wanted: number): number {
    const room = Math.min(wanted, this.#work.length - at)
    const from = Math.min(at + removed, this.#length)
    if (from < this.#length) this.#work.copyWithin(at + room, from, this.#length)
    this.#length = Math.min(this.#work.length, at + room + this.#length - from)
    return room
  }

  /** Returns a copy with a few parts changed. Such input gets past the syntax, to the code that reads its fields. */
  value(input: Parts, other: Parts): unknown {
    let { value } = input
    for (let left = 1 + this.#random.below(3); left > 0; left--)
      value = this.#changedAt(value, this.#random.pick(input.all)!.path, 0, other)
    return value
  }

  /** An earlier change may have cut the path short. Then its last part is changed. */
  #changedAt(part: unknown, path: readonly string[], depth: number, other: Parts): unknown {
    const key = path[depth]
    if (key === undefined || !isContainer(part) || !Object.hasOwn(part, key))
      return this.#changed(part, other)
    const copy = (Array.isArray(part) ? part.slice() : { ...part }) as Record<string, unknown>
    copy[key] = this.#changedAt(copy[key], path, depth + 1, other)
    return copy
  }

  #changed(part: unknown, other: Parts): unknown {
    const random = this.#random
    const kind = random.below(8)
    const foreign = () => random.pick(other.all)!.part
    if (kind < 2) return random.pick(oddValues)
    if (kind < 3) return foreign()
    if (typeof part === 'string' || part instanceof Uint8Array) {
      const sound = Buffer.from(part)
      const bytes = this.bytes(sound, sound)
      return typeof part === 'string' ? bytes.toString() : bytes
    }
    if (typeof part === 'number')
      return random.pick([part + 1, part - 1, -part, part * 1000, `${part}`])
    if (!isContainer(part)) return [part]
    if (Array.isArray(part)) return this.#changedList(part, kind)
    const entries = Object.entries(part)
    if (kind < 5) return Object.fromEntries(entries.toSpliced(random.below(entries.length + 1), 1))
    const added = kind < 6 ? { [random.pick(oddKeys)!]: foreign() } : random.pick(other.containers)
    return { ...part, ...added }
  }

  /** Checks stop counting at 32 issues, so some lists get more odd items than that. */
  #changedList(list: readonly unknown[], kind: number): unknown[] {
    if (kind < 5) return list.slice(1)
    if (!this.#random.chance(1, 4)) return [...list, ...list]
    return [...Array(40).fill(this.#random.pick(oddValues)), ...list]
  }

  /** A number below `limit`, more often a small one. */
  #small(limit: number): number {
    return this.#random.below(1 + this.#random.below(limit))
  }
}

export function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !(value instanceof Uint8Array)
}
