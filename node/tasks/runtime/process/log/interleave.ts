/**
 * The order of what was written to two files within a moment. The system tells of each write, one after the other, but
 * not how much was written. Several writes to the same file can be told as one. So the lines of each file are dealt out
 * evenly: that is right where each write is a line, as with most programs, and where lines come in equal groups.
 */
import type { Moment, Stream } from './moments.ts'

export interface Burst {
  readonly before: Moment
  readonly after: Moment
  /** The files in the order in which they were written to; never the same twice in a row. */
  readonly turns: readonly Stream[]
  /** Where the new lines of each file end; the last one ends with the file, whole or not. */
  readonly ends: { readonly [stream in Stream]: readonly number[] }
}

export function interleave({ before, after, turns, ends }: Burst): Moment[] {
  const total = { stdout: 0, stderr: 0 }
  for (const stream of turns) total[stream]++
  const passed = { stdout: 0, stderr: 0 }
  let now = { ...before, time: after.time }
  const moments = turns.map((stream): Moment => {
    passed[stream]++
    const lines = Math.floor((passed[stream] * ends[stream].length) / total[stream])
    now = { ...now, [stream]: ends[stream][lines - 1] ?? before[stream] }
    return now
  })
  return moments.filter((moment, i) => !isSame(moment, moments[i - 1] ?? before))
}

/** The kernel reports a write after the file has grown, so the last write may be missing from the turns. */
export function withUnreportedWrite(
  burst: Burst,
  modifiedAt: { readonly [stream in Stream]: number },
): Burst {
  const { turns, ends } = burst
  const last = turns.at(-1)!
  const other = last === 'stdout' ? 'stderr' : 'stdout'
  const reported = turns.filter((stream) => stream === other).length
  const extraLines = ends[other].length - reported
  const newerByMs = modifiedAt[other] - modifiedAt[last]
  // File times are coarse. If they are equal, only a pattern of alternating lines is evidence.
  const continuesPattern = newerByMs === 0 && turns.length > 2 && extraLines === 1
  const isMissing = reported === 0 || (extraLines > 0 && newerByMs > 0) || continuesPattern
  return isMissing ? { ...burst, turns: [...turns, other] } : burst
}

function isSame(a: Moment, b: Moment): boolean {
  return a.stdout === b.stdout && a.stderr === b.stderr
}
