/** Aligns the samples of several nodes, so that they can be added up. */
import { usageLimits } from '../../base/limits.ts'
import type { Sample } from './history.ts'

const { intervalMs } = usageLimits

/**
 * Moves a node's samples to multiples of the interval, where those of other nodes can be added. A sample holds until
 * the next one, or for one interval if none follows in time.
 */
export function aligned(samples: readonly Sample[], now: number): Sample[] {
  return samples.flatMap((sample, i) => {
    const next = samples[i + 1]?.at ?? now + 1
    const end = next - sample.at < 2 * intervalMs ? next : sample.at + intervalMs
    const first = Math.ceil(sample.at / intervalMs) * intervalMs
    return [first, first + intervalMs].filter((at) => at < end).map((at) => ({ ...sample, at }))
  })
}
