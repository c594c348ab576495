/** JSON that is written in slices is the same as that of `JSON.stringify`. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonInSlices } from '../../../node/compat/shared/long-json.ts'

const test = suite('long JSON')

test('long lists may be at any depth, and have any values', async () => {
  const values = fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constantFrom(undefined, new Date(0)))
  const property = fc.property(values, fc.string(), async (value, key) => {
    const list = Array.from({ length: 1200 }, (_, i) => (i % 2 ? { value, text: 'ü"' } : [value]))
    const whole = { first: value, [key]: [value, { list, last: value }, [], list], last: value }
    assert.is(String(await jsonInSlices(whole)), JSON.stringify(whole))
  })
  await fc.assert(property, { seed: 1, numRuns: 30 })
})

test.run()
