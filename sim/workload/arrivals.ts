/**
 * Draws when users act: a Poisson process. If the load has a day curve, arrivals are drawn at the rate of the peak, and
 * each is kept with the probability that the curve has at that moment (Lewis and Shedler's thinning).
 */
import type { Random } from '../../protocol/base/random.ts'
import { dayCurvePpm, exponential } from '../base/distribution.ts'
import { durationUs, sharePpm } from '../base/quantity.ts'
import type { ArrivalsShape } from '../scenario/workload-shape.ts'

/** Yields the times of the arrivals since the end of the boot, in order. */
export function* arrivalTimes(
  shape: Pick<ArrivalsShape, 'at' | 'until' | 'mean' | 'period' | 'low'>,
  endUs: number,
  random: Random,
) {
  const meanUs = durationUs(shape.mean)
  const lastUs = shape.until === undefined ? endUs : Math.min(endUs, durationUs(shape.until))
  const periodUs = shape.period === undefined ? undefined : durationUs(shape.period)
  const lowPpm = sharePpm(shape.low)
  for (let atUs = durationUs(shape.at); ;) {
    atUs += exponential(random, meanUs)
    if (atUs >= lastUs) return
    if (periodUs === undefined || random.chance(dayCurvePpm(atUs, periodUs, lowPpm), 1_000_000))
      yield atUs
  }
}

type Acts = ArrivalsShape['acts']
export type Act = keyof Acts

export function drawAct(acts: Acts, random: Random): Act {
  let dice = random.below(acts.submit + acts.scale + acts.edit + acts.delete)
  for (const act of ['submit', 'scale', 'edit', 'delete'] as const) {
    if (dice < acts[act]) return act
    dice -= acts[act]
  }
  return 'submit'
}
