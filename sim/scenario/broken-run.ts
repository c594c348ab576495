/**
 * Finds out which member's core threw an exception, and records its flight. The run is made again with the same seed,
 * and only then is the member recorded. So recording costs nothing as long as nothing breaks.
 */
import { InvariantError } from '../../protocol/base/invariant.ts'
import type { FlightRecorder } from '../machine/flight-recorder.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Run } from './run.ts'

export interface Break {
  readonly machine: number
  readonly member: string
  /** Counts the steps of that machine over all its lives. */
  readonly step: number
  readonly atUs: number
  readonly reason: string
}

/** Describes the error if a core threw it, and throws it again otherwise. */
export function breakOf({ stepping: machine, nowUs }: Simulator, error: unknown): Break {
  if (machine === undefined || !(error instanceof Error)) throw error
  const reason = error instanceof InvariantError ? error.message : `${error.name}: ${error.message}`
  return {
    machine: machine.index,
    member: machine.name,
    step: machine.counts.steps,
    atUs: nowUs,
    reason,
  }
}

/** Runs to the end. Returns what broke the run, if a core threw an exception. */
export function breakIn(run: Run): Break | undefined {
  try {
    for (const _ of run.steps());
    return undefined
  } catch (error) {
    return breakOf(run.simulator, error)
  }
}

/** Makes the same run again and records that machine. */
export function breakAgain(run: Run, machine: number, recorder: FlightRecorder): void {
  run.simulator.recorders.set(machine, recorder)
  breakIn(run)
}
