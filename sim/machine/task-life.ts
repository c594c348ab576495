/**
 * How long a task runs if nobody stops it: `sleep N` ends after N seconds, what runs before or after the main tasks
 * after one, and anything else only if it crashes.
 */
import type { Random } from '../../protocol/base/random.ts'
import { isBeside } from '../../protocol/records/job/role.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'
import { Delay } from '../base/quantile.ts'

export interface Lifetime {
  /** Infinity if it never ends. */
  readonly untilUs: number
  readonly exitCode: number
}

/** A simulated task with this variable in its `env` goes on after its stop signal, until `stopGrace` is over. */
export const ignoresStop = 'SIM_IGNORES_STOP'

/** The health checks of a simulated task with this variable in its `env` pass only after so many milliseconds. */
export const healthyAfter = 'SIM_HEALTHY_AFTER'

export function healthyAfterUs({ env }: TaskSpec): number {
  return 1000 * (Number(env[healthyAfter]) || 0)
}

const killed = 137
/** Quantiles of the exponential distribution, -ln(1 - p), in thousandths of the mean. */
const exponential = new Delay({
  points: [0, 10, 25, 50, 75, 90, 95, 99, 99.9, 100],
  us: [0, 105, 288, 693, 1386, 2303, 2996, 4605, 6908, 10_000],
})

export function lifetimeUs(task: TaskSpec, crashMeanUs: number, random: Random): Lifetime {
  const command = task.process?.command ?? task.docker?.args ?? []
  const planned = sleepUs(command) ?? (isBeside(task) ? Number.POSITIVE_INFINITY : 1_000_000)
  if (crashMeanUs === 0) return { untilUs: planned, exitCode: 0 }
  const crash = Math.max(1, Math.floor((exponential.drawUs(random) * crashMeanUs) / 1000))
  return crash < planned ? { untilUs: crash, exitCode: killed } : { untilUs: planned, exitCode: 0 }
}

function sleepUs(command: readonly string[]): number | undefined {
  const [program, seconds = ''] = command
  if (program !== 'sleep' || !/^[0-9]{1,9}(\.[0-9]{1,3})?$/.test(seconds)) return undefined
  return Math.max(1, Math.round(Number(seconds) * 1_000_000))
}
