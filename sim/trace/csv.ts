/** Splits CSV as spreadsheets save it: with quotes (RFC 4180), blank lines, and spaces around fields. */
import { BrokenTrace } from './broken-trace.ts'

export interface CsvRecord {
  /** The line in which the record begins. */
  readonly line: number
  readonly fields: readonly string[]
}

/** Leaves out records whose fields are all empty. `line` is the number of the text's first line. */
export function* recordsIn(
  file: string,
  text: string,
  separator: string,
  line: number,
): Generator<CsvRecord> {
  let fields: string[] = []
  let firstLine = line
  for (let at = 0; at <= text.length; at++) {
    while (text[at] === ' ') at++
    let quoted: string | undefined
    if (text[at] === '"') {
      let end = text.indexOf('"', at + 1)
      while (end >= 0 && text[end + 1] === '"') end = text.indexOf('"', end + 2)
      if (end < 0) throw new BrokenTrace(file, line, 'has a quote that is not closed')
      quoted = text.slice(at + 1, end).replaceAll('""', '"')
      line += quoted.split('\n').length - 1
      at = end + 1
    }
    const begin = at
    while (at < text.length && text[at] !== separator && text[at] !== '\n') at++
    const plain = text.slice(begin, at).trim()
    if (quoted !== undefined && plain !== '')
      throw new BrokenTrace(file, line, 'has text after a closing quote')
    fields.push(quoted?.trim() ?? plain)
    if (text[at] === separator) continue
    if (fields.some((field) => field !== '')) yield { line: firstLine, fields }
    fields = []
    firstLine = ++line
  }
}
