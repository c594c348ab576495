/** A few mixed scenarios of the fuzzer, for `npm test`. The long `mixed.test.ts` has other seeds, and many more. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { judge } from '../../../sim/fuzz/finding.ts'
import { drawLongScenario } from '../../../sim/fuzz/long.ts'
import { withMassStops } from '../../../sim/fuzz/mass-stops.ts'
import { drawMixedScenario } from '../../../sim/fuzz/mixed.ts'
import { readScenario } from '../../../sim/scenario/library.ts'
import { Run } from '../../../sim/scenario/run.ts'

const slice = suite('sim/fuzz/mixed-slice')

for (let seed = 51; seed <= 62; seed++)
  slice(`seed ${seed} keeps all guarantees`, () => {
    assert.is(judge(new Run(drawMixedScenario(seed))).finding?.text, undefined)
  })

for (const seed of [6, 7, 11, 54])
  slice(`seed ${seed} keeps them through long faults`, () => {
    assert.is(judge(new Run(drawLongScenario(seed))).finding?.text, undefined)
  })

slice('seed 51 keeps them through a mass stop', () => {
  assert.is(judge(new Run(withMassStops(drawMixedScenario(51)))).finding?.text, undefined)
})

slice('acknowledged writes survive the weekend', () => {
  assert.is(judge(new Run({ ...readScenario('weekend'), seed: 1 })).finding?.text, undefined)
})

slice.run()
