/** A few mixed scenarios of the fuzzer, for `npm test`. The long `mixed.test.ts` has other seeds, and many more. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { judge } from '../../../sim/fuzz/finding.ts'
import { drawMixedScenario } from '../../../sim/fuzz/mixed.ts'
import { Run } from '../../../sim/scenario/run.ts'

const slice = suite('sim/fuzz/mixed-slice')

for (let seed = 51; seed <= 62; seed++)
  slice(`seed ${seed} keeps all guarantees`, () => {
    assert.is(judge(new Run(drawMixedScenario(seed))).finding?.text, undefined)
  })

slice.run()
