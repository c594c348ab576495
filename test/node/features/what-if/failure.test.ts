/** What a client is told if the simulator ends without a prediction. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { whyThereIsNone } from '../../../../node/features/what-if/failure.ts'
import type { PredictionFailure } from '../../../../protocol/contract/what-if.ts'

const failure = suite('node/features/what-if/failure')

function written(code: PredictionFailure['code'], message: string): string {
  return `${JSON.stringify({ failure: { code, message } })}\nstarling sim: ${message}\n`
}

const cases: readonly [code: number | null, complaint: string, isTooLate: boolean, RegExp][] = [
  [
    null,
    '',
    true,
    /^prediction-failed: the prediction took longer than 120 s; `starling snapshot`/,
  ],
  [null, '', false, /^prediction-failed: the simulator was killed/],
  [134, 'FATAL ERROR: JavaScript heap out of memory', false, /needs more than 2048 MiB/],
  [
    1,
    written('snapshot-unreadable', 'is over 268435456 bytes'),
    false,
    /the snapshot of this cluster: it is over/,
  ],
  [
    1,
    written('change-refused', 'scale web to 9: count must be 1'),
    false,
    /^invalid: scale web to 9: count/,
  ],
  [
    1,
    written('bug', 'seed 3: a bug in Starling: free < 0'),
    false,
    /failed: seed 3: a bug in Starling: free < 0$/,
  ],
  [null, '{"failure":{"co', false, /^prediction-failed: the simulator was killed/],
  [7, 'what?', false, /^prediction-failed: the simulator ended without a result$/],
]

failure('each end has its reason, and most say what to do', () => {
  for (const [code, complaint, isTooLate, said] of cases) {
    const problem = whyThereIsNone(code, complaint, isTooLate)
    assert.match(`${problem.code}: ${problem.message}`, said)
  }
})

failure.run()
