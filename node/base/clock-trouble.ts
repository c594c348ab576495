/** Explains that the machine's clock is wrong, and what to do about it. */
import type { Millis } from '../../protocol/base/id.ts'

const units = [
  ['year', 365 * 86_400_000],
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1000],
] as const

/** Returns undefined if the clock is right. */
export function clockTrouble(aheadMs: Millis): string | undefined {
  if (aheadMs === 0) return undefined
  const direction = aheadMs > 0 ? 'ahead of' : 'behind'
  const difference = `${inWords(Math.abs(aheadMs))} ${direction} the cluster's time`
  const advice = 'synchronise it, for example with NTP'
  // If a whole cluster has started with clocks that were ahead, the first ones that are set right seem to be behind.
  const unless = aheadMs < 0 ? ' (if you just did, this clears once most machines are in sync)' : ''
  return `the machine's clock is ${difference}: ${advice}${unless}`
}

/** Uses the largest unit of which there are at least two: `90 seconds`, `26 hours`. */
function inWords(ms: Millis): string {
  const [unit, unitMs] = units.find((each) => ms >= 2 * each[1]) ?? units.at(-1)!
  const amount = Math.round(ms / unitMs)
  return `${amount} ${unit}${amount === 1 ? '' : 's'}`
}
