/** Reads a CSV table with a header line. An error names the file and the line. */

import { join } from 'node:path'
import { contentOf } from '../base/yaml-file.ts'
import { BrokenTrace } from './broken-trace.ts'
import { recordsIn } from './csv.ts'

/** Enough for a million tasks of 100 B, which fit into memory. */
const fileBytesMax = 128 * 1024 * 1024

/** Spreadsheets write `4.0` and `4.0E+03`. `4.000` is refused, because the point may separate thousands. */
const wholeNumber = /^[0-9]{1,15}(\.00?|(\.[0-9]{1,15})?e\+?[0-9]{1,2})?$/i

export interface TraceFile {
  readonly path: string
  readonly text: string
}

/** Returns the file of a trace that has this name. */
export type Open = (name: string) => TraceFile

export class Row {
  readonly #file: string
  readonly #line: number
  readonly #columns: readonly string[]
  readonly #fields: readonly string[]

  constructor(file: string, line: number, columns: readonly string[], fields: readonly string[]) {
    this.#file = file
    this.#line = line
    this.#columns = columns
    this.#fields = fields
  }

  text(column: string): string {
    return this.#fields[this.#columns.indexOf(column)] ?? ''
  }

  /** Returns a text that must not be empty. */
  name(column: string): string {
    const value = this.text(column)
    return value === '' ? this.fail(`${column} is empty`) : value
  }

  /** Returns a whole number of at least 0. */
  natural(column: string): number {
    const value = this.text(column)
    if (!wholeNumber.test(value) || !Number.isSafeInteger(Number(value)))
      this.fail(`${column}: "${value}" is not a whole number`)
    return Number(value)
  }

  fail(reason: string): never {
    throw new BrokenTrace(this.#file, this.#line, reason)
  }
}

/** Returns the rows below the header. The table must have these columns, and may have others. */
export function readTable({ path: file, text }: TraceFile, columns: readonly string[]): Row[] {
  const { separator, line, offset } = findHeader(text, columns)
  const [first, ...records] = recordsIn(file, text.slice(offset), separator, line)
  const header = first?.fields.map(columnName) ?? []
  for (const column of columns) {
    if (!header.includes(column)) throw new BrokenTrace(file, line, `there is no column ${column}`)
    if (header.indexOf(column) !== header.lastIndexOf(column))
      throw new BrokenTrace(file, line, `has the column ${column} twice`)
  }
  if (records.length === 0) throw new BrokenTrace(file, undefined, 'has no rows')
  return records.map(({ line, fields }) => {
    if (fields.length < header.length || fields.slice(header.length).some(Boolean))
      throw new BrokenTrace(file, line, `has ${fields.length} fields instead of ${header.length}`)
    return new Row(file, line, header, fields)
  })
}

function columnName(field: string): string {
  return field.replaceAll('"', '').trim().toLowerCase().replaceAll(' ', '_')
}

interface Header {
  readonly separator: string
  readonly line: number
  readonly offset: number
}

/** A title or comments may come first. The header is the line, and the separator the one, that give most columns. */
function findHeader(text: string, columns: readonly string[]): Header {
  let best: Header = { separator: ',', line: 1, offset: 0 }
  let most = 0
  let offset = 0
  for (const [i, line] of text.slice(0, 65_536).split('\n', 20).entries()) {
    for (const separator of ',;\t|') {
      const { length } = line.split(separator).filter((each) => columns.includes(columnName(each)))
      if (length > most) best = { separator, line: i + 1, offset }
      most = Math.max(most, length)
    }
    offset += line.length + 1
  }
  return best
}

export function filesIn(directory: string): Open {
  return (name) => {
    const path = join(directory, name)
    const text = contentOf(
      path,
      fileBytesMax,
      (line, reason) => new BrokenTrace(path, line, reason),
    )
    return { path, text }
  }
}
