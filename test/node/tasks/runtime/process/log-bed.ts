/** The log of a task in a directory of its own, and ways to read it. */
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Reading, readLines } from '../../../../../node/tasks/runtime/process/log/read.ts'
import { TaskLog } from '../../../../../node/tasks/runtime/process/log/task-log.ts'
import type { LogLine } from '../../../../../node/tasks/runtime/runtime.ts'
import { textOf } from '../fixture.ts'

interface Bed {
  readonly log: TaskLog
  /** Writes as a task does, and lets the agent notice it. */
  write(text: string, stream?: 'stdout' | 'stderr'): void
  reopen(): TaskLog
}

export function withLog(
  body: (bed: Bed) => Promise<void>,
  bytesMax = 1_000_000,
): () => Promise<void> {
  return async () => {
    const folder = mkdtempSync(join(tmpdir(), 'starling-log-'))
    const [stdout, stderr, times] = ['out', 'err', 'times'].map((name) => join(folder, name))
    const paths = { stdout: stdout!, stderr: stderr!, times: times! }
    const reopen = () => new TaskLog(paths, bytesMax)
    const log = reopen()
    const write: Bed['write'] = (text, stream = 'stdout') => {
      appendFileSync(paths[stream], text)
      log.look()
    }
    try {
      await body({ log, write, reopen })
    } finally {
      await log.close()
      rmSync(folder, { recursive: true })
    }
  }
}

export async function read(log: TaskLog, options: Partial<Reading> = {}): Promise<LogLine[]> {
  const { signal } = new AbortController()
  const all = { stream: 'both', follow: false, tail: undefined, since: undefined } as const
  const found: LogLine[] = []
  const reading = { ...all, log, signal, hasEnded: () => true, ...options }
  for await (const lines of readLines(reading)) found.push(...lines)
  return found
}

export async function textIn(log: TaskLog, options: Partial<Reading> = {}): Promise<string> {
  return textOf(await read(log, options))
}
