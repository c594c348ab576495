/** What the page of one node says first. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Node } from '../../../../node/api/nodes.ts'
import { openingOf } from '../../../../node/console/node/opening.ts'
import { node } from '../nodes/cluster.ts'

const opening = suite('sentence on a node')

const sentences: [Partial<Node>, number, string][] = [
  [{}, 0, 'Healthy. 0 instances running.'],
  [{}, 3, 'Healthy. 3 instances running.'],
  [{ cordoned: true }, 1, 'Cordoned. 1 instance running. Scheduling is disabled.'],
  [{ draining: true }, 1, 'Draining. 1 instance remaining.'],
  [{ draining: true }, 0, 'Drained. Scheduling is disabled.'],
  [
    { troubles: ['Docker does not answer'] },
    0,
    'Degraded. Docker does not answer. 0 instances running.',
  ],
  [
    { state: 'suspect' },
    2,
    'Not responding. Unless the node responds, 2 instances will be rescheduled.',
  ],
  [{ state: 'down', draining: true }, 0, 'Down. Instances are rescheduled where possible.'],
]

for (const [changes, instances, expected] of sentences)
  opening(expected, () => {
    const { say, more } = openingOf(node('n1', { ...changes, instances }))
    assert.is(`${say} ${more}`.trim(), expected)
  })

opening('a drain with a deadline says when the rest is stopped', () => {
  const drainUntil = new Date().setHours(14, 5, 0, 0)
  const { more } = openingOf(node('n1', { draining: true, instances: 2, drainUntil }))
  assert.match(more, /^2 instances remaining\. Deadline: 14:05\.$/)
})

opening('a node that is away is not down', () => {
  const { say } = openingOf(node('n1', { state: 'down', awayUntil: Date.now() + 60_000 }))
  assert.is(say, 'Agent stopped.')
})

opening.run()
