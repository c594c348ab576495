/** A slice of the trial `linearizable-sim`: Porcupine judges the quorum reads and writes of whole cores (S12). */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { requiredInCi } from '../../scripts/testbed/required-in-ci.ts'
import { buildChecker, check } from '../../scripts/trials/linearizable/checker.ts'
import { trySimulatedHistories } from '../../scripts/trials/linearizable/simulated.ts'
import { skipIf } from '../skip.ts'

const lacksGo = spawnSync('go', ['version']).error && 'the linearizability checker needs Go'
const tests = skipIf(requiredInCi(lacksGo), suite('linearizability'))

tests('the histories of 10 seeds are linearizable', () => {
  assert.ok(trySimulatedHistories(1, 10))
})

function verdictOn(operations) {
  const directory = mkdtempSync(join(tmpdir(), 'starling-history-'))
  const file = join(directory, 'history.jsonl')
  const common = { history: 1, client: 0, key: 'k', result: 'ok' }
  writeFileSync(file, operations.map((each) => JSON.stringify({ ...common, ...each })).join('\n'))
  const verdict = check(buildChecker(), file)
  rmSync(directory, { recursive: true })
  return verdict
}

const inTurn = (...steps) =>
  steps.map((step, i) => {
    const [op, value] = step.split(' ')
    return { op, value, start: 2 * i, end: 2 * i + 1 }
  })

tests('the checker rejects a stale read, unless its value was written again', () => {
  assert.is(verdictOn(inTurn('write a', 'write b', 'read a')), 'not linearizable')
  assert.is(verdictOn(inTurn('write a', 'write b', 'write a', 'read a')), 'linearizable')
})

tests('the checker decides a history with many concurrent writes', () => {
  const values = Array.from({ length: 30 }, (_, i) => `v${i}`)
  const writes = values.map((value, i) => ({ op: 'write', value, start: i, end: 1000 }))
  const reads = values.map((value, i) => ({
    op: 'read',
    value,
    start: 100 + 2 * i,
    end: 101 + 2 * i,
  }))
  assert.is(verdictOn([...writes, ...reads]), 'linearizable')
})

tests.run()
