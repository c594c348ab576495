import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inOrder, isReal, isShared, nextFile } from '../../../scripts/testing/plan.ts'

const plan = suite('the plan of a test run')
const duplicates = 'test/e2e/duplicate-agents.test.ts'
const joins = 'test/e2e/joins.test.ts'
const cli = 'test/node/cli/cli.test.ts'
const releases = 'test/e2e/releases.test.ts'
const promises = 'test/sim/promises.test.ts'
const tidy = 'test/tidy.test.ts'
const other = 'test/protocol/epoch.test.ts'

plan('the longest begin, the rest follows by name', () => {
  const files = [tidy, cli, promises, joins, duplicates]
  assert.equal(inOrder(files), [duplicates, joins, promises, cli, tidy])
})

plan('three files with real agents run at once, and one that computes for each core', () => {
  const three = [duplicates, joins, releases]
  const table: [running: string[], waiting: string[], next: string | undefined][] = [
    [[], [duplicates, joins], duplicates],
    [three, [cli, promises, tidy], promises],
    [[...three, promises], [cli, tidy], tidy],
    [[...three, promises, tidy], [cli, other], undefined],
    [[duplicates, promises, tidy], [other, cli], cli],
    [[promises, tidy], [other], undefined],
  ]
  for (const [running, waiting, next] of table)
    assert.is(nextFile(waiting, running, 2), next, running.join())
})

plan('a file that waits in real time has the normal priority, wherever it is', () => {
  const watch = 'test/node/compat/kubernetes/watch.test.ts'
  assert.equal([isReal(watch), isShared(watch)], [true, false])
  assert.equal([isReal(other), isShared(other)], [false, true])
})

plan.run()
