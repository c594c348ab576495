/** The figures of a benchmark, their targets, and the table that shows them. */

export interface Figure {
  readonly name: string
  readonly value: number
  readonly unit: string
  /** For example `at most 150 ms`. */
  readonly target?: string
  readonly isMet?: boolean
  readonly note?: string
  /** Nomad's value for the same work, in the part `nomad`. */
  readonly nomad?: number
}

/** The p-th percentile by the nearest rank. */
export function percentile(values: readonly number[], p: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.max(0, Math.ceil((p / 100) * sorted.length) - 1)] ?? Number.NaN
}

export function median(values: readonly number[]): number {
  return percentile(values, 50)
}

export function atMost(limit: number, figure: Omit<Figure, 'target' | 'isMet'>): Figure {
  return { ...figure, target: `at most ${limit} ${figure.unit}`, isMet: figure.value <= limit }
}

export function atLeast(limit: number, figure: Omit<Figure, 'target' | 'isMet'>): Figure {
  return { ...figure, target: `at least ${limit} ${figure.unit}`, isMet: figure.value >= limit }
}

export function table(figures: readonly Figure[]): string {
  const rows = figures.map(({ name, value, unit, target = '', isMet, note = '' }) => {
    const verdict = isMet === undefined ? '' : isMet ? 'met' : 'MISSED'
    return [name, `${round(value)} ${unit}`, target, verdict, note]
  })
  return columns([['what', 'measured', 'target', '', 'note'], ...rows])
}

/** Aligns the cells of the rows. */
export function columns(all: readonly string[][]): string {
  const widths = all[0]!.map((_, i) => Math.max(...all.map((row) => row[i]!.length)))
  const line = (row: string[]) =>
    row
      .map((cell, i) => cell.padEnd(widths[i]!))
      .join('  ')
      .trimEnd()
  return `${all.map(line).join('\n')}\n`
}

export function round(value: number): string {
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2)
}
