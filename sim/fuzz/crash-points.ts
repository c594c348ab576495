/**
 * A crash at every persist. A scenario runs once to find out when each disk ends a write. It then runs again for each
 * of these moments and each way to crash. A run is the same as the first one up to its crash, so none is missed.
 */
import { Random } from '../../protocol/base/random.ts'
import { durationUs } from '../base/quantity.ts'
import { undoneWrites } from '../checker/durability.ts'
import { restart } from '../nemesis/strike.ts'
import { Run, runScenario, type SeededScenario } from '../scenario/run.ts'

export interface CrashPoint {
  readonly machine: number
  /** When its fsync ends. Persists that share one are one point. */
  readonly atUs: number
}

export interface Crash {
  /** The write is `lost`, or durable and the agent `untold`, or the agent was `told` and has acted on it. */
  readonly write: 'lost' | 'untold' | 'told'
  readonly what: 'agent' | 'machine' | 'all machines'
  /** The others do not notice the shorter time. The longer one is over when they have taken over strict slots. */
  readonly downSeconds: 0.2 | 60
}

export const crashes: readonly Crash[] = (['lost', 'untold', 'told'] as const).flatMap(
  (write): Crash[] => [
    { write, what: 'agent', downSeconds: 0.2 },
    { write, what: 'machine', downSeconds: 0.2 },
    { write, what: 'machine', downSeconds: 60 },
    { write, what: 'all machines', downSeconds: 0.2 },
  ],
)

export function crashPoints(scenario: SeededScenario): CrashPoint[] {
  const points = new Map<string, CrashPoint>()
  runScenario(scenario, (line) => {
    const [atUs, machine, what] = line.split(' ')
    if (what === 'persisted') points.set(line, { machine: Number(machine), atUs: Number(atUs) })
  })
  return [...points.values()]
}

/** Returns the promises that were broken. */
export function crashAt(scenario: SeededScenario, point: CrashPoint, crash: Crash): string[] {
  const downUs = crash.downSeconds * 1_000_000
  const safety = `${durationUs(scenario.durations.safety) + downUs + 2_000_000}us`
  const run = new Run({ ...scenario, durations: { ...scenario.durations, safety } })
  const { simulator, violations } = run
  const machine = simulator.machines[point.machine]!
  const place = { destination: point.machine, source: point.machine }
  simulator.schedule(point.atUs + (crash.write === 'told' ? 1 : -1), 'fault', place, () => {
    const struck = crash.what === 'all machines' ? simulator.up() : [machine]
    const { disk } = machine
    if (crash.write !== 'told') disk.isDurableAtCrash = crash.write === 'untold'
    for (const each of struck)
      if (crash.what === 'agent') each.killAgent()
      else each.powerOff()
    if (crash.write !== 'told' && disk.counts[crash.write === 'lost' ? 'torn' : 'untold'] === 0)
      violations.push('the crash has missed its write')
    simulator.schedule(downUs, 'fault', place, () => {
      for (const each of struck) restart(simulator, each, new Random(point.atUs))
    })
  })
  for (const _ of run.steps());
  return [...violations, ...undoneWrites(simulator, run.workload.ledger)]
}
