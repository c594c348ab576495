import { decode, encode } from 'cborg'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  canonicalLength,
  decodeCanonical,
  encodeCanonical,
  hexOf,
} from '../../../protocol/base/bytes.ts'
import { limits } from '../../../protocol/base/limits.ts'
import type { Value } from '../../../protocol/base/value.ts'

const test = suite('canonical bytes')

const text = fc.string({ unit: 'grapheme', maxLength: 12 })
const { tree } = fc.letrec<{ tree: Value; leaf: Value }>((tie) => ({
  leaf: fc.oneof(
    fc.constant(null),
    fc.boolean(),
    fc.maxSafeInteger().map((n) => n + 0),
    fc.double({ noNaN: true, noDefaultInfinity: true }).map((n) => (n === 0 ? 0 : n)),
    text,
    fc.uint8Array({ maxLength: 20 }),
  ),
  tree: fc.oneof(
    { maxDepth: 4 },
    tie('leaf'),
    fc.array(tie('tree'), { maxLength: 5 }),
    fc.dictionary(text, tie('tree'), { maxKeys: 6, noNullPrototype: true }),
  ),
}))

/** The same value with its keys inserted in the opposite order. */
function reversed(value: Value): Value {
  if (Array.isArray(value)) return value.map(reversed)
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
  const entries = Object.entries(value as { [key: string]: Value })
  return Object.fromEntries(entries.reverse().map(([key, each]) => [key, reversed(each)]))
}

test('what was encoded decodes to the same value', async () => {
  await fc.assert(
    fc.property(tree, (value) => {
      assert.equal(decodeCanonical(encodeCanonical(value)), value)
    }),
  )
})

test('the same value gives the same bytes, whatever the order of its keys', async () => {
  await fc.assert(
    fc.property(tree, (value) => {
      assert.equal(encodeCanonical(reversed(value)), encodeCanonical(value))
    }),
  )
})

test('the bytes are those that a library writes', async () => {
  const any = fc.oneof(
    tree,
    fc.string({ unit: 'binary' }),
    fc.dictionary(fc.string({ unit: 'binary' }), tree),
  )
  await fc.assert(
    fc.property(any, (value) => {
      assert.equal([...encodeCanonical(value)], [...encode(value)])
    }),
    { numRuns: 2000 },
  )
  for (const n of [-0, 23, 24, 255, 256, 65535, 65536, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1, 2 ** 53])
    for (const each of [n, -n, -n - 1, n + 0.5, 'x'.repeat(n < 70_000 ? n : 0)])
      assert.equal([...encodeCanonical(each)], [...encode(each)])
})

test('tiny fractions keep the bytes that released agents signed', () => {
  const signed = [
    [2 ** -24, 'f90001'],
    [3 * 2 ** -24, 'fa34400000'],
    [-1023 * 2 ** -24, 'fab87fc000'],
    [1025 * 2 ** -24, 'f90401'],
  ]
  for (const [value, hex] of signed)
    assert.is(Buffer.from(encodeCanonical(value)).toString('hex'), hex)
})

test('the length is known without encoding', async () => {
  const any = fc.oneof(
    tree,
    fc.string({ unit: 'binary' }),
    fc.string({ unit: 'binary', minLength: 30 }),
  )
  await fc.assert(
    fc.property(any, (value) => {
      assert.is(canonicalLength(value), encodeCanonical(value).length)
    }),
  )
  for (const value of ['\ud800', 'a\udc00\ud800', '\ud83d\ude00', 'é', 24, 255, 256, -256, -257])
    assert.is(canonicalLength(value), encodeCanonical(value).length)
  for (const n of [65535, 65536, 2 ** 32 - 1, 2 ** 32, -(2 ** 32), -(2 ** 32) - 1, 0.5, -1e300])
    assert.is(canonicalLength(n), encodeCanonical(n).length)
})

test('random bytes never throw, and neither does a value with some bytes changed', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
      decodeCanonical(bytes)
    }),
    { numRuns: 2000 },
  )
  const change = fc.array(fc.tuple(fc.nat(200), fc.nat(255)), { minLength: 1, maxLength: 3 })
  await fc.assert(
    fc.property(tree, change, (value, changes) => {
      const bytes = encodeCanonical(value).slice()
      for (const [at, byte] of changes) bytes[at % bytes.length] = byte
      decodeCanonical(bytes)
    }),
  )
})

function decodedByLibrary(bytes: Uint8Array): Value | undefined {
  const refusing = {
    strict: true,
    rejectDuplicateMapKeys: true,
    allowIndefinite: false,
    allowUndefined: false,
    allowInfinity: false,
    allowNaN: false,
    allowBigInt: false,
  }
  try {
    return decode(bytes, refusing)
  } catch {
    return undefined
  }
}

test('bytes are read or refused as a library does it', async () => {
  const changes = fc.array(fc.tuple(fc.nat(200), fc.nat(255)), { maxLength: 2 })
  const changed = fc.tuple(tree, changes).map(([value, changes]) => {
    const bytes = encodeCanonical(value)
    for (const [at, byte] of changes) bytes[at % bytes.length] = byte
    return bytes
  })
  const isReadAlike = (bytes: Uint8Array) =>
    assert.equal(decodeCanonical(bytes), decodedByLibrary(bytes), hexOf(bytes))
  const hasNoMark = (bytes: Uint8Array) => !hexOf(bytes).includes('efbbbf')
  await fc.assert(fc.property(changed.filter(hasNoMark), isReadAlike), { seed: 1, numRuns: 1000 })
  const tails = ['', '00', '17', '18', '00ff', '0100', '7c00', '0000ffff', '00010000', '7f800000']
  const long = ['00000000ffffffff', '001ffffffffffffe', '001fffffffffffff', '0020000000000000']
  for (let first = 0; first < 256; first++)
    for (const tail of [...tails, ...long])
      isReadAlike(Uint8Array.of(first, ...Buffer.from(tail, 'hex')))
})

test('a text keeps a byte order mark at its start', () => {
  for (const value of ['\ufeff', '\ufeffname=1', `\ufeff${'x'.repeat(100)}`])
    assert.is(decodeCanonical(encodeCanonical(value)), value)
})

test('texts with the same hash stay different', () => {
  const value = ['Aa', 'BB', 'Aa', '', 'BB', '\0', '\0\0']
  assert.equal(decodeCanonical(encodeCanonical(value)), value)
})

test('decoded bytes do not change with the buffer that they came in', () => {
  const buffer = Buffer.from(encodeCanonical(Uint8Array.of(1, 2)))
  const decoded = decodeCanonical(buffer)
  buffer.fill(0)
  assert.equal(decoded, Uint8Array.of(1, 2))
})

const refused: [string, number[]][] = [
  ['nothing', []],
  ['undefined', [0xf7]],
  ['NaN', [0xf9, 0x7e, 0x00]],
  ['Infinity', [0xf9, 0x7c, 0x00]],
  ['an integer in more bytes than it needs', [0x18, 0x01]],
  ['an integer beyond 2^53', [0x1b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]],
  ['a list without a length', [0x9f, 0x01, 0xff]],
  ['a key twice', [0xa2, 0x61, 0x61, 0x01, 0x61, 0x61, 0x02]],
  ['a key that is no text', [0xa1, 0x01, 0x02]],
  ['a tag', [0xc0, 0x60]],
  ['a second value behind the first', [0x01, 0x02]],
  ['a list that promises more than there is', [0x9a, 0xff, 0xff, 0xff, 0xff, 0x01]],
]

for (const [name, bytes] of refused) {
  test(`refuses ${name}`, () => {
    assert.is(decodeCanonical(Uint8Array.from(bytes)), undefined)
  })
}

test('bounds size and depth', () => {
  const nested = (depth: number) => Uint8Array.from([...new Array(depth).fill(0x81), 0x00])
  assert.ok(decodeCanonical(nested(limits.valueDepth)) !== undefined)
  assert.is(decodeCanonical(nested(limits.valueDepth + 1)), undefined)
  assert.is(decodeCanonical(nested(limits.messageBytes - 1)), undefined)
  assert.is(decodeCanonical(encodeCanonical('12345'), 5), undefined)
  assert.is(decodeCanonical(encodeCanonical('12345'), 6), '12345')
})

test('a list as long as the depth is deep is not deep', () => {
  const value = new Array(4 * limits.valueDepth).fill([1])
  assert.equal(decodeCanonical(encodeCanonical(value)), value)
})

test('what has no canonical form is our own bug', () => {
  assert.throws(() => encodeCanonical(Number.NaN), /NaN has no canonical form/)
  assert.throws(() => encodeCanonical({ a: undefined } as unknown as Value), /undefined/)
})

test('a key named __proto__ changes no prototype', () => {
  const bytes = Uint8Array.from([0xa1, 0x69, ...new TextEncoder().encode('__proto__'), 0xa0])
  const value = decodeCanonical(bytes) as object
  assert.is(Object.getPrototypeOf(value), Object.prototype)
})

test.run()
