/** Runs a simulation in steps of about equal wall time, so that the progress moves and Ctrl-C works. */
import { setImmediate } from 'node:timers/promises'
import type { Run } from '../scenario/run.ts'

const stepMs = 80
const stepUsMin = 1000
const stepUsMax = 250_000

/** Runs to the end, or until it is interrupted. */
export async function drive(
  run: Run,
  isInterrupted: () => boolean,
  onStep?: () => void,
): Promise<void> {
  const steps = run.steps()
  do {
    const startedAt = performance.now()
    if (steps.next().done) return
    const tookMs = Math.max(0.1, performance.now() - startedAt)
    const factor = Math.min(2, Math.max(0.25, stepMs / tookMs))
    run.stepUs = Math.min(stepUsMax, Math.max(stepUsMin, run.stepUs * factor))
    onStep?.()
    await setImmediate()
  } while (!isInterrupted())
}
