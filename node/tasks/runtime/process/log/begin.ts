/** Finds where a reader begins who wants the last lines, or what was written since some time. */
import { findLines } from './find-lines.ts'
import type { Moment, Stream } from './moments.ts'
import type { TaskLog } from './task-log.ts'

export interface Wanted {
  readonly streams: readonly Stream[]
  /** How many of the last lines. Undefined means all that are kept. */
  readonly tail: number | undefined
  /** Unix time in milliseconds. */
  readonly since: number | undefined
}

export interface Begin {
  readonly stdout: number
  readonly stderr: number
  /** Lines to leave out, as the last lines of each file are more than the last lines of both. */
  readonly skip: number
}

export async function findBegin(log: TaskLog, wanted: Wanted): Promise<Begin> {
  const { first, last } = log.moments
  const oldest = wanted.since === undefined ? first : await lastBefore(log, wanted.since)
  const places = { stdout: last.stdout, stderr: last.stderr }
  let found = 0
  for (const stream of wanted.streams) {
    const range = { from: first[stream], to: last[stream] }
    const path = log.paths[stream]
    const since =
      oldest === first
        ? first[stream]
        : (await findLines(path, { ...range, to: oldest[stream] }, 1, false)).at
    const tail = await findLines(path, { ...range, from: since }, wanted.tail ?? Infinity, true)
    places[stream] = tail.at
    found += tail.lines
  }
  return { ...places, skip: Math.max(0, found - (wanted.tail ?? Infinity)) }
}

/** The last moment before a time. */
async function lastBefore(log: TaskLog, time: number): Promise<Moment> {
  let before = log.moments.first
  for (let cursor = log.moments.start; ;) {
    const { moments, next } = await log.moments.read(cursor)
    const after = moments.findIndex((moment) => moment.time >= time)
    before = (after < 0 ? moments.at(-1) : moments[after - 1]) ?? before
    if (after >= 0 || moments.length === 0) return before
    cursor = next
  }
}
