import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { SortedKeys } from '../../protocol/base/sorted-keys.ts'

const test = suite('sorted keys')

test('a list equals the sorted keys with the prefix, and never changes', async () => {
  const key = fc.string({ unit: fc.constantFrom('a', 'b', '/'), maxLength: 3 })
  const steps = fc.array(fc.tuple(fc.constantFrom('add', 'delete', 'list'), key), { size: 'large' })
  await fc.assert(
    fc.property(steps, (all) => {
      const source = new Set<string>()
      const sorted = new SortedKeys(source)
      const lists = []
      for (const [act, text] of all) {
        if (act === 'list') {
          const expected = [...source].filter((each) => each.startsWith(text)).sort()
          lists.push([sorted.list(text), expected])
        } else {
          source[act](text)
          sorted.touch(text)
        }
      }
      for (const [found, expected] of lists) assert.equal(found, expected)
    }),
  )
})

test('the source is listed once, however much changes', () => {
  const keys = new Set<string>()
  let listings = 0
  const sorted = new SortedKeys({
    has: (key) => keys.has(key),
    keys() {
      listings++
      return keys
    },
  })
  sorted.list()
  for (let i = 0; i < 5000; i++) {
    keys.add(`key-${i}`)
    sorted.touch(`key-${i}`)
  }
  assert.equal(sorted.list(), [...keys].sort())
  assert.is(listings, 1)
})

test.run()
