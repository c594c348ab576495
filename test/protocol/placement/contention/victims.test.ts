/** The choice of victims on one node, compared with trying all sets. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  chooseVictims,
  compareHarm,
  highestRank,
  type Victim,
} from '../../../../protocol/placement/contention/victims.ts'
import type { Placed } from '../../../../protocol/placement/state/placed.ts'
import { add, noResources, shortage } from '../../../../protocol/records/job/resources.ts'

const victims = suite('protocol/placement/contention/victims')

const size = (max: number) =>
  fc.record({ cpu: fc.nat(max), memory: fc.nat(max) }).map((each) => ({ ...noResources, ...each }))
const pools = fc
  .array(fc.record({ resources: size(6), rank: fc.nat(2), ranMs: fc.nat(9) }), { maxLength: 7 })
  .map((all) =>
    all.map(({ resources, ...rest }, i): Victim => {
      return { ...rest, placed: { body: { id: `v${i}`, resources } } as Placed }
    }),
  )

victims(
  'they are enough, none is needless, none has too high a rank, and one alone is the best',
  async () => {
    const law = fc.property(pools, size(12), (pool, need) => {
      const isEnough = (set: readonly Victim[]) =>
        !shortage(need, set.map(({ placed }) => placed.body.resources).reduce(add, noResources))
      const sets = Array.from({ length: 2 ** pool.length }, (_, n) =>
        pool.filter((_, i) => (n >> i) & 1),
      )
      const [best] = sets.filter(isEnough).sort(compareHarm)
      const short = { need, free: noResources, mayJoin: () => true }
      const chosen = chooseVictims(pool, { ...short, fits: (free) => !shortage(need, free) })
      if (best === undefined) return assert.is(chosen, undefined)
      assert.ok(chosen !== undefined && isEnough(chosen))
      assert.not.ok(chosen!.some((one) => isEnough(chosen!.filter((each) => each !== one))))
      assert.is(highestRank(chosen!), highestRank(best))
      if (best.length === 1) assert.is(compareHarm(chosen!, best), 0)
    })
    await fc.assert(law, { numRuns: 300 })
  },
)

victims.run()
