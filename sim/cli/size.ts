/** The simulator's part of `starling size`. It reads the question as JSON from standard input. */
import { json } from 'node:stream/consumers'
import type { SizingQuestion } from '../../protocol/contract/sizing.ts'
import { findSize } from '../sizing/search.ts'
import { sizingTable } from '../sizing/table.ts'
import type { Trial, TrialResult } from '../sizing/trial.ts'
import { WorkerPool, workersFor } from './worker-pool.ts'

const workerMiB = 1024

export async function sizeCommand(args: readonly string[]): Promise<number> {
  const question = (await json(process.stdin)) as SizingQuestion
  const program = new URL('./size-worker.ts', import.meta.url)
  const workers = Math.min(question.seeds, workersFor(workerMiB))
  const pool = new WorkerPool<Trial, TrialResult>(program, question, workers)
  try {
    const sizing = await findSize(question, async (trials) => {
      showProgress(`Simulating ${trials[0]!.nodes} nodes`)
      const results: TrialResult[] = []
      for await (const result of pool.map(trials)) results.push(result)
      return results
    }).finally(() => showProgress(''))
    const isJson = args.includes('--json')
    process.stdout.write(
      isJson ? `${JSON.stringify(sizing, null, 2)}\n` : sizingTable(question, sizing),
    )
    return sizing.nodes === null ? 1 : 0
  } catch (error) {
    // An error loses its class on the way from a worker.
    if ((error as Error).name !== 'ActRefused') throw error
    process.stderr.write(`error: ${(error as Error).message}\n`)
    return 1
  } finally {
    await pool.end()
  }
}

function showProgress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\x1b[K${text}`)
}
