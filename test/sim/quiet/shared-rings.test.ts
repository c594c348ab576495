/** The simulator's shared rings answer as the rings of an agent do, although they have all members that ever were. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ProbeRings } from '../../../protocol/membership/ring.ts'
import { SharedMaps } from '../../../sim/quiet/shared-map.ts'
import { Circles } from '../../../sim/quiet/shared-rings.ts'

const rings = suite('sim/shared-rings')

const bounds = { min: 3, max: 10 }
const act = fc.record({
  view: fc.nat(2),
  isPresent: fc.boolean(),
  /** Around the size at which the rings begin. */
  member: fc.nat(30).map((n) => `m${n}`),
})

rings('answers as the rings of an agent do, for each of several views', async () => {
  await fc.assert(
    fc.property(fc.array(act, { maxLength: 150 }), fc.boolean(), (acts, startsFull) => {
      const circles = new Circles(new SharedMaps(), bounds)
      const views = [0, 1, 2].map(() => circles.view())
      const own = [0, 1, 2].map(() => new ProbeRings(bounds.min, bounds.max))
      for (let n = 0; startsFull && n <= 30; n++)
        views.forEach((view, i) => {
          view.add(`m${n}`)
          own[i]!.add(`m${n}`)
        })
      for (const { view, isPresent, member } of acts) {
        if (isPresent) views[view]!.add(member)
        else views[view]!.remove(member)
        if (isPresent) own[view]!.add(member)
        else own[view]!.remove(member)
      }
      views.forEach((view, i) => {
        assert.is(view.size, own[i]!.size)
        assert.equal(view.list(), own[i]!.list())
        for (let n = 0; n <= 30; n++) {
          assert.equal(view.subjects(`m${n}`), own[i]!.subjects(`m${n}`))
          assert.equal(view.observers(`m${n}`), own[i]!.observers(`m${n}`))
        }
      })
    }),
    { numRuns: 60 },
  )
})

rings('a view that begins with what another holds goes its own way', () => {
  const circles = new Circles(new SharedMaps(), bounds)
  const [one, other] = [circles.view(), circles.view()]
  for (const member of ['a', 'b', 'c']) one.add(member)
  other.adopt(one)
  assert.is(other.list(), one.list())
  other.remove('b')
  assert.equal(one.list(), ['a', 'b', 'c'])
  assert.equal(other.list(), ['a', 'c'])
})

rings.run()
