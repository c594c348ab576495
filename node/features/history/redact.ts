/** Takes secrets and tokens out of log lines, and cuts the lines to the size that the history keeps. */
import { formsOf, redact } from '../../base/redaction.ts'
import { historyLimits } from './limits.ts'

const mark = '[redacted]'
/** A runtime splits very long lines, perhaps inside a secret. So neither such a line nor its rest is kept. */
const unsplitLength = 4096

export interface RawLine {
  readonly stream: string
  readonly text: string
}

/** Pass one line more than is kept, because it shows whether the next is the rest of a long one. */
export function redactLines(lines: readonly RawLine[], secrets: readonly string[]): string[] {
  const forms = [...new Set(secrets.flatMap(formsOf))].filter((form) => form !== '')
  const wasLong = new Map<string, boolean>()
  const kept = lines
    .map(({ stream, text }) => {
      const isLong = text.length >= unsplitLength
      const isLeftOut = isLong || wasLong.get(stream)
      wasLong.set(stream, isLong)
      return isLeftOut
        ? '[long line left out]'
        : redact(text, forms, mark).slice(0, historyLimits.lineLength).toWellFormed()
    })
    .slice(-historyLimits.lines)
  while (Buffer.byteLength(JSON.stringify(kept)) > historyLimits.linesBytes) kept.shift()
  return kept
}
