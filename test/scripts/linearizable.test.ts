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

tests('the checker rejects a stale read', () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-history-'))
  const file = join(directory, 'stale.jsonl')
  const lines = ['write a', 'write b', 'read a'].map((step, i) => {
    const [op, value] = step.split(' ')
    return JSON.stringify({
      history: 1,
      client: 0,
      key: 'k',
      op,
      value,
      result: 'ok',
      start: 2 * i,
      end: 2 * i + 1,
    })
  })
  writeFileSync(file, lines.join('\n'))
  const verdict = check(buildChecker(), file)
  rmSync(directory, { recursive: true })
  assert.is(verdict, 'not linearizable')
})

tests.run()
