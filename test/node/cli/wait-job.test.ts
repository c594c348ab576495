/** For which instances `--wait` waits. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Job } from '../../../node/api/jobs.ts'
import { countProven, longerProofOf } from '../../../node/cli/wait-job.ts'

const test = suite('cli/wait-job')

/** Of four slots the first runs the newest version, and the next two the one before. The last one is not healthy. */
const slots = [0, 0, 1, 2, 3].map(
  (slot) => ({ slot, state: 'running', proven: slot < 3 }) as Allocation,
)
const proven = 1

const counted: [state: string, ofRun: number, ofScale: number][] = [
  ['running', 1, 1],
  ['awaiting-promotion', 3, 3],
  ['paused', 1, 3],
  ['failed', 1, 3],
  ['reverted', 1, 1],
]
for (const [state, ofRun, ofScale] of counted)
  test(`healthy slots while the newest version is ${state}`, () => {
    const job = { proven, deployment: { state } } as Job
    assert.is(countProven(job, slots, false), ofRun)
    assert.is(countProven(job, slots, true), ofScale)
  })

test('a healthy instance that takes longer to count says how long', () => {
  const job = { spec: { type: 'service', update: { minHealthyTime: '20s' } } } as Job
  const after = (failures: number) =>
    longerProofOf(job, [{ slot: 2, healthy: true, proven: false, failures } as Allocation])
  assert.is(after(0), undefined)
  assert.is(after(2), 'instance 2 failed earlier, so it must stay healthy for 80s')
  assert.match(after(9)!, /for 640s$/)
})

test.run()
