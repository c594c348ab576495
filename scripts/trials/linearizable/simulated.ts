/** Gives histories of whole cores in virtual time to the same checker as those of real agents. */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { drawHistory } from '../../testbed/worlds/quorum-history.ts'
import { buildChecker, check } from './checker.ts'

export function trySimulatedHistories(firstSeed: number, seeds: number): boolean {
  const checker = buildChecker()
  const directory = join(root, '.starling/linearizable/simulated')
  const file = join(directory, `history-${firstSeed}.jsonl`)
  mkdirSync(directory, { recursive: true })
  writeFileSync(file, '')
  const failed: number[] = []
  let voterLists = 0
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const { operations, generations, conflicts, hasRecovered } = drawHistory(seed)
    // If a refused write takes effect, a read returns a value that is in no line, and the checker rejects that.
    const lines = operations
      .filter(({ result }) => result !== 'failed')
      .map((operation) => `${JSON.stringify({ history: seed, ...operation })}\n`)
    appendFileSync(file, lines.join(''))
    voterLists += generations
    if (hasRecovered && conflicts === 0) continue
    failed.push(seed)
    const problem = hasRecovered
      ? 'a quorum write is reported as lost'
      : 'reads fail after the faults'
    process.stdout.write(`FAILED: with seed ${seed}, ${problem}\n`)
  }
  process.stdout.write(`${seeds} seeds, ${voterLists} voter lists. The histories are in ${file}\n`)
  return check(checker, file) === 'linearizable' && failed.length === 0
}
