/** Chooses what stays of a log that is full: its end, and both files from the same moment on. */
import type { Moment } from './moments.ts'

export interface Kept {
  readonly bytes: number
  readonly moments: number
}

/** The first moment of the result is where the kept output begins. */
export function endOf(moments: readonly Moment[], kept: Kept): Moment[] {
  const last = moments.at(-1)!
  const excessOf = ({ stdout, stderr }: Moment): number =>
    last.stdout - stdout + last.stderr - stderr - kept.bytes
  const fits = moments.findIndex((moment) => excessOf(moment) <= 0)
  const oldest = Math.max(fits, moments.length - Math.floor(kept.moments), 0)
  const before = moments[oldest - 1]
  if (before === undefined || oldest > fits) return moments.slice(oldest)
  // One moment can stand for very much, after a time without an agent. So a part of what it brought stays.
  const excess = excessOf(before)
  const stdout = Math.min(moments[oldest]!.stdout, before.stdout + excess)
  const stderr = Math.min(
    moments[oldest]!.stderr,
    before.stderr + excess - (stdout - before.stdout),
  )
  return [{ time: before.time, stdout, stderr }, ...moments.slice(oldest)]
}
