/** What the page of all nodes says first, and how its table is sorted and filtered. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Node } from '../../../../node/api/nodes.ts'
import { openingOf } from '../../../../node/console/nodes/opening.ts'
import { matcherOf, sortNodes } from '../../../../node/console/nodes/order.ts'
import { sayDoubt, sayFinding } from '../../../../node/console/nodes/watching.ts'
import { node } from './cluster.ts'

const list = suite('list of nodes')

const down = { state: 'down' } as const
const suspect = { state: 'suspect', instances: 3 } as const
const trouble = { troubles: ['Docker does not answer'] }

const sentences: [Partial<Node>[], string][] = [
  [[{}], '1 node. It is healthy.'],
  [[{}, {}], '2 nodes. All answer.'],
  [[{}, { draining: true }], '2 nodes. All answer. One gets no new instances.'],
  [
    [{}, down],
    '2 nodes. One is down. n1 does not answer. Its work runs on other nodes, where there is capacity.',
  ],
  [[{}, trouble], '2 nodes. One needs attention. n1 reports: Docker does not answer'],
  [
    [down, down, suspect, trouble],
    '4 nodes. Two are down, and one may be. n2 does not answer. ' +
      'Unless it responds, its 3 instances move to other nodes. Besides, one needs attention.',
  ],
]

for (const [changes, expected] of sentences)
  list(expected, () => {
    const { say, worst, more } = openingOf(changes.map((each, i) => node(`n${i}`, each)))
    assert.is([say, worst?.name, more].filter(Boolean).join(' '), expected)
  })

const some = [
  node('n10', { committed: { cpu: 0, memory: 900, disk: 0, gpu: 0 } }),
  node('n9', { labels: { zone: 'fra', disk: 'ssd' } }),
  node('n2', { clockAheadMs: -4000, labels: { zone: 'ams' } }),
  node('n1', down),
]

list('sorts the worst first, then by name as people count', () => {
  const names = (by: Parameters<typeof sortNodes>[1]) =>
    sortNodes(some, by).map(({ node }) => node.name)
  assert.equal(names('worst'), ['n1', 'n2', 'n9', 'n10'])
  assert.equal(names('name'), ['n1', 'n2', 'n9', 'n10'])
  assert.is(names('memory')[0], 'n10')
  assert.is(names('clock')[0], 'n2')
})

list('finds nodes by all words: in names, states and labels', () => {
  const found = (text: string) => some.filter(matcherOf(text)!).map(({ name }) => name)
  assert.equal(found('N1'), ['n10', 'n1'])
  assert.equal(found('down'), ['n1'])
  assert.equal(found('zone=fra'), ['n9'])
  assert.equal(found('zone=fra hdd'), [])
  assert.is(matcherOf('  '), undefined)
})

const watcher = (state: 'answers' | 'silent' | 'suspect', deadInMs?: number) => ({
  node: 'n1',
  nodeId: 'id-of-n1',
  state,
  silentMs: 700,
  ...(deadInMs !== undefined && { deadInMs }),
})

list('says who misses a node under suspicion, and how long it has left', () => {
  assert.is(
    sayDoubt([watcher('suspect', 1900), watcher('silent'), watcher('answers')], 2),
    'does not answer 2 of the 3 nodes that probe it. It has 1.9 s to respond; ' +
      'then its 2 instances move to other nodes.',
  )
  assert.is(
    sayDoubt([watcher('silent')], 0),
    'does not answer the 1 node that probes it. The others are asked.',
  )
  assert.match(sayDoubt([], 1), /^did not answer/)
  assert.is(sayFinding(watcher('answers')), 'heard it 0.7 s ago')
  assert.is(sayFinding({ node: 'n1', nodeId: 'id-of-n1' }), 'no data')
})

list.run()
