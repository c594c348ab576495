/** Tables of aligned columns, and times in the form in which people read them. */
import { printable } from '../../base/printable.ts'
import { type Colour, paint } from './colour.ts'

/** The colour is shown only where the output has colours. */
export type Cell = string | { readonly text: string; readonly colour: Colour | undefined }

export function table(heads: readonly string[], rows: readonly (readonly Cell[])[]): string {
  return rowsOf([heads.map((text): Cell => ({ text, colour: 'bold' })), ...rows])
}

/** A table without heads. */
export function rowsOf(rows: readonly (readonly Cell[])[]): string {
  const all = rows.map((row) => row.map(printableCell))
  const widths = (all[0] ?? []).map((_, i) => Math.max(...all.map((row) => textOf(row[i]).length)))
  return all.map((row) => `${lineOf(row, widths)}\n`).join('')
}

function printableCell(cell: Cell): Cell {
  return typeof cell === 'string' ? printable(cell) : { ...cell, text: printable(cell.text) }
}

function lineOf(row: readonly Cell[], widths: readonly number[]): string {
  const last = row.findLastIndex((cell) => textOf(cell) !== '')
  const cells = row.slice(0, last + 1).map((cell, i) => {
    const gap = i === last ? '' : ' '.repeat(widths[i]! - textOf(cell).length)
    return `${typeof cell === 'string' ? cell : paint(cell.text, cell.colour)}${gap}`
  })
  return cells.join('  ')
}

function textOf(cell: Cell | undefined): string {
  return typeof cell === 'object' ? cell.text : (cell ?? '')
}

/** A Unix time in milliseconds as local time without the zone: `2026-01-31 14:05:09`. */
export function clockTime(at: number): string {
  const local = at - new Date(at).getTimezoneOffset() * 60_000
  return new Date(local).toISOString().slice(0, 19).replace('T', ' ')
}

/** The same with the zone, where it may stand beside times of another one: `2026-01-31 14:05:09+01:00`, or `…Z`. */
export function zonedTime(at: number): string {
  const minutes = -new Date(at).getTimezoneOffset()
  const two = (amount: number) => String(Math.floor(Math.abs(amount))).padStart(2, '0')
  const zone = `${minutes < 0 ? '-' : '+'}${two(minutes / 60)}:${two(minutes % 60)}`
  return `${clockTime(at)}${minutes === 0 ? 'Z' : zone}`
}
