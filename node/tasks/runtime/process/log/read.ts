/**
 * Reads the output of a task line by line, in the order in which it was written, if asked until the task has ended. It
 * reads no faster than the lines are taken. A reader that is so slow that the log was trimmed before it is told how
 * much it has missed.
 */
import { setTimeout as wait } from 'node:timers/promises'
import type { LogLine, LogOptions } from '../../runtime.ts'
import { findBegin } from './begin.ts'
import { type Moment, momentsRead, type Stream } from './moments.ts'
import { StreamText } from './stream-text.ts'
import type { TaskLog } from './task-log.ts'

export interface Reading extends Omit<LogOptions, 'isOver'> {
  readonly log: TaskLog
  /** True once nothing more will be written. */
  readonly hasEnded: () => boolean
}

/** Short enough for a person. To follow 50 tasks that write all the time takes a fifth of a core. */
const pollIntervalMs = 100
/** Each reader of a log holds so many lines, or those of one chunk of the file. */
const batchLines = 200
/** A batch ends sooner if its lines are long. As JSON, a character can take six bytes. */
const batchLength = 64 * 1024

export async function* readLines(reading: Reading): AsyncGenerator<readonly LogLine[], void, void> {
  const { log, follow, signal, hasEnded } = reading
  await log.catchUp()
  const end = follow ? undefined : log.moments.last
  const streams: readonly Stream[] =
    reading.stream === 'both' ? ['stdout', 'stderr'] : [reading.stream]
  const begin = await findBegin(log, { ...reading, streams })
  const texts = streams.map((stream) => new StreamText(log, stream, begin[stream]))
  let { skip } = begin
  let cursor = log.moments.start
  while (!signal.aborted) {
    // This is asked before the last read, so that what was written just before the end is read too.
    const ended = !follow || hasEnded()
    if (follow && ended) await log.catchUp()
    const nextLookAt = (Math.floor(performance.now() / pollIntervalMs) + 1) * pollIntervalMs
    const { moments, next } = await log.moments.read(cursor)
    if (next.life !== cursor.life) for (const text of texts) text.restart()
    cursor = next
    const wanted = end === undefined ? moments : moments.filter((moment) => isWithin(moment, end))
    for await (const lines of readMoments(wanted, texts)) {
      if (signal.aborted) return
      yield lines.slice(skip)
      skip = Math.max(0, skip - lines.length)
    }
    if (wanted.length > 0 && (ended || moments.length === momentsRead)) continue
    if (ended) return yield texts.flatMap((text) => text.rest())
    // All readers look at the same time, so who merges their lines need not hold them for long.
    const restMs = nextLookAt - performance.now()
    if (restMs > 0) await wait(restMs, undefined, { signal }).catch(() => undefined)
  }
}

function isWithin(moment: Moment, end: Moment): boolean {
  return moment.stdout <= end.stdout && moment.stderr <= end.stderr
}

async function* readMoments(
  moments: readonly Moment[],
  texts: readonly StreamText[],
): AsyncGenerator<LogLine[]> {
  let lines: LogLine[] = []
  let length = 0
  for (const moment of moments)
    for (const text of texts)
      while (!text.hasReached(moment)) {
        const before = lines.length
        await text.readTo(moment, lines)
        for (const line of lines.slice(before)) length += line.text.length
        if (lines.length < batchLines && length < batchLength) continue
        yield lines
        lines = []
        length = 0
      }
  if (lines.length > 0) yield lines
}
