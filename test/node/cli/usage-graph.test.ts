/** From samples to a graph in the terminal. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sumByTime } from '../../../node/base/amounts.ts'
import { showGraphs } from '../../../node/cli/text/usage-graph.ts'
import { taskGraphs } from '../../../node/client/graphs.ts'
import { peakSteps } from '../../../node/tasks/usage/steps.ts'
import { aligned } from '../../../node/tasks/usage/sums.ts'

const test = suite('usage graphs')
const start = new Date(2026, 0, 1).getTime()

function series(length: number, offsetMs = 0, everyMs = 30_000) {
  return Array.from({ length }, (_, i) => ({
    at: start + offsetMs + i * everyMs,
    cpu: 10,
    memory: 32,
  }))
}

test('nodes that sample at different and drifting times add up without dips or spikes', () => {
  const nodes = [series(100, 1000, 31_000), series(107, 17_000, 29_000)]
  const sums = sumByTime(nodes.flatMap((each) => aligned(each, start + 3_100_000)))
  assert.equal(
    sums.map(({ memory }) => memory),
    Array(103).fill(64),
  )
})

test('the peak of one sample survives in the graph of a day', () => {
  const day = series(2880)
  day[1234]!.memory = 512
  const { samples, stepMs } = peakSteps(day, 30_000)
  assert.is(samples.length, 288)
  assert.match(showGraphs('web', taskGraphs(samples, stepMs), []), /^ +512 MiB ┤ +█$/m)
})

test('a graph has axes, a gap where nothing ran, and a mark at a deployment', () => {
  const after = series(26, 40 * 30_000).map((each) => ({ ...each, memory: 64 }))
  const graphs = taskGraphs([...series(20), ...after]).slice(1)
  assert.is(
    showGraphs('web', graphs, [{ job: 'web', version: '2-ab', at: after[0]!.at }]),
    `web  Memory: peak 64 MiB at 2026-01-01 00:20
     64 MiB ┤                                       ███████████████████████████
            │                                       ███████████████████████████
     32 MiB ┤█████████████████████                  ███████████████████████████
            │█████████████████████                  ███████████████████████████
          0 └────────────────────────────────────────▲─────────────────────────
             2026-01-01 00:00                                  2026-01-01 00:32
▲ 2026-01-01 00:20  deployed web version 2
`,
  )
  assert.is(showGraphs('web', taskGraphs([]), []), 'web: no usage samples\n')
})

test.run()
