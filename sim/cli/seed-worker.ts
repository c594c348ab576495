/** A worker thread: it runs one seed after the other (worker-pool.ts). */
import { parentPort, workerData } from 'node:worker_threads'
import type { Report } from '../report/report.ts'
import { summarise } from '../report/summary.ts'
import { type Break, breakOf } from '../scenario/broken-run.ts'
import { drive } from './drive.ts'
import type { Flags } from './flags.ts'
import { recordedCluster } from './recorded.ts'
import { commandOf, runOf } from './seed-run.ts'

/** The result of a seed: its report, or the core that broke. */
export type SeedResult =
  | { readonly seed: number; readonly report: Report; readonly found?: undefined }
  | { readonly seed: number; readonly report?: undefined; readonly found: Break }

export interface SeedWorkerData {
  readonly flags: Flags
  /** Its element becomes 1 at Ctrl-C. */
  readonly interrupt: Int32Array
}

const { flags, interrupt } = workerData as SeedWorkerData
const recorded = recordedCluster(flags)

parentPort!.on('message', async (seed: number) => {
  const startedAt = performance.now()
  const run = runOf(flags, seed, { recorded })
  try {
    await drive(run, () => Atomics.load(interrupt, 0) === 1)
  } catch (error) {
    return parentPort!.postMessage({ seed, found: breakOf(run.simulator, error) })
  }
  const report = summarise(run, {
    command: commandOf(flags, seed),
    wallMs: performance.now() - startedAt,
    credit: recorded?.credit ?? null,
  })
  parentPort!.postMessage({ seed, report })
})
