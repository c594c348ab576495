/** Sorted lists hold what plain sorted arrays would, whenever they are read. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { plainMaps } from '../../../protocol/base/big-map.ts'
import { SortedLists } from '../../../protocol/base/sorted-lists.ts'
import { SharedMaps } from '../../../sim/quiet/shared-map.ts'

const lists = suite('base/sorted-lists')

interface Item {
  readonly id: number
  readonly version: number
}

const byId = (a: Item, b: Item) => a.id - b.id

const act = fc.record({
  what: fc.oneof(
    { arbitrary: fc.constant('put'), weight: 30 },
    { arbitrary: fc.constantFrom('remove', 'get', 'adopt'), weight: 2 },
  ),
  key: fc.constantFrom('a', 'b'),
  id: fc.nat(80),
})

for (const [name, maps] of [
  ['plain', () => plainMaps],
  ['shared', () => new SharedMaps()],
] as const)
  lists(`with ${name} maps, a list has the last version of each item in order`, async () => {
    const property = fc.property(fc.array(act, { minLength: 200, maxLength: 400 }), (acts) => {
      const made = maps()
      let ours = new SortedLists(made, 'items', byId)
      const plain = { a: new Map<number, Item>(), b: new Map<number, Item>() }
      const expected = (key: 'a' | 'b') => [...plain[key].values()].sort(byId)
      for (const [version, { what, key, id }] of acts.entries()) {
        if (what === 'put') {
          ours.put(key, { id, version })
          plain[key].set(id, { id, version })
        } else if (what === 'adopt') {
          const copy = new SortedLists(made, 'items', byId)
          copy.adopt(ours)
          ours.put(key, { id: -1, version })
          ours = copy
        } else if (what === 'get') assert.equal(ours.get(key), expected(key))
        else if (plain[key].delete(id)) ours.remove(key, { id, version })
        assert.is(ours.has(key), plain[key].size > 0)
      }
      assert.equal([ours.get('a'), ours.get('b')], [expected('a'), expected('b')])
    })
    await fc.assert(property, { seed: 1, numRuns: 50 })
  })

lists('a list that nobody reads is stored again only when it has doubled', () => {
  let stores = 0
  class Counting<V> extends Map<string, V> {
    override set(key: string, value: V) {
      stores += 1
      return super.set(key, value)
    }
  }
  const ours = new SortedLists({ ...plainMaps, create: () => new Counting() }, 'items', byId)
  for (let i = 0; i < 4096; i++) ours.put('a', { id: (i * 769) % 4096, version: 0 })
  assert.is(stores, 16 + 8)
  assert.is(ours.get('a').length, 4096)
})

lists('the key goes with its last item, and an item that is not there cannot be removed', () => {
  const ours = new SortedLists(plainMaps, 'items', byId)
  ours.put('a', { id: 1, version: 0 })
  assert.throws(() => ours.remove('a', { id: 2, version: 0 }), /missing from the list of a/)
  ours.remove('a', { id: 1, version: 0 })
  assert.equal([...ours.keys()], [])
})

lists.run()
