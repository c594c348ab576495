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
  [[{}], '1 node, healthy.'],
  [[{}, {}], '2 nodes, all healthy.'],
  [[{}, { draining: true }], '2 nodes, all healthy. Scheduling is disabled on 1 node.'],
  [[{}, down], '2 nodes, 1 down. n1 is down. Instances are rescheduled where possible.'],
  [[{}, trouble], '2 nodes, 1 degraded. n1 reports: Docker does not answer'],
  [
    [down, down, suspect, trouble],
    '4 nodes, 2 down, 1 suspect, 1 degraded. n2 is not responding. ' +
      'Unless it responds, 3 instances will be rescheduled.',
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
    'is failing 2 of 3 probes. Unless it responds in 1.9 s, 2 instances will be rescheduled.',
  )
  assert.is(sayDoubt([watcher('silent')], 0), 'is failing 1 of 1 probe.')
  assert.match(sayDoubt([], 1), /^is not responding/)
  assert.is(sayFinding(watcher('answers')), 'last seen 0.7 s ago')
  assert.is(sayFinding({ node: 'n1', nodeId: 'id-of-n1' }), 'no data')
})

list.run()
