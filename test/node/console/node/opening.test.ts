/** What the page of one node says first. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Node } from '../../../../node/api/nodes.ts'
import { openingOf } from '../../../../node/console/node/opening.ts'
import { node } from '../nodes/cluster.ts'

const opening = suite('sentence on a node')

const sentences: [Partial<Node>, number, string][] = [
  [{}, 0, 'n1 is healthy. Nothing runs on it.'],
  [{}, 3, 'n1 is healthy. It runs 3 instances.'],
  [{ cordoned: true }, 1, 'n1 is cordoned. It runs 1 instance. It gets no new instances.'],
  [{ draining: true }, 1, 'n1 is being drained. 1 instance is left and moves to other nodes.'],
  [{ draining: true }, 0, 'n1 is drained. Nothing runs on it, and it gets no new instances.'],
  [
    { troubles: ['Docker does not answer'] },
    0,
    'n1 needs attention. Docker does not answer. Nothing runs on it.',
  ],
  [
    { state: 'suspect' },
    2,
    'n1 may be down. It does not answer. Unless it responds, its 2 instances move to other nodes.',
  ],
  [
    { state: 'down', draining: true },
    0,
    'n1 is down. Its work runs on other nodes, where there is capacity.',
  ],
]

for (const [changes, instances, expected] of sentences)
  opening(expected, () => {
    const { say, more } = openingOf(node('n1', { ...changes, instances }))
    assert.is(`${say} ${more}`.trim(), expected)
  })

opening('a drain with a deadline says when the rest is stopped', () => {
  const drainUntil = new Date().setHours(14, 5, 0, 0)
  const { more } = openingOf(node('n1', { draining: true, instances: 2, drainUntil }))
  assert.match(more, /^2 instances are left .* What is still here at 14:05 is stopped\.$/)
})

opening('a node that is away is not down', () => {
  const { say } = openingOf(node('n1', { state: 'down', awayUntil: Date.now() + 60_000 }))
  assert.is(say, 'n1 is away.')
})

opening.run()
