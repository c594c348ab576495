/** Pairs the readings of both systems, and shows them in one table. */
import { columns, type Figure, round } from '../figure.ts'
import type { Report } from './run.ts'
import type { SystemName } from './system.ts'

/** A smaller ratio is within the noise of one run. */
const noticeableRatio = 1.15

/** A value that was not measured is NaN. */
export function figuresOf(reports: readonly Report[]): Figure[] {
  const names = new Set(reports.map(({ reading }) => reading.name))
  return [...names].map((name) => {
    const pair = reports.filter(({ reading }) => reading.name === name)
    const of = (wanted: SystemName) =>
      pair.find(({ system }) => system === wanted)?.reading.value ?? Number.NaN
    const note = pair
      .filter(({ reading }) => reading.note !== undefined)
      .map(({ system, reading }) => `${system}: ${reading.note}`)
      .join('; ')
    return { name, value: of('starling'), nomad: of('nomad'), unit: pair[0]!.reading.unit, note }
  })
}

export function sideBySide(figures: readonly Figure[]): string {
  const rows = figures.map(({ name, value, nomad = Number.NaN, unit, note = '' }) => {
    const shown = (each: number) => (Number.isNaN(each) ? 'not measured' : `${round(each)} ${unit}`)
    return [name, shown(value), shown(nomad), verdict(value, nomad, unit), note]
  })
  return columns([['what', 'Starling', 'Nomad', 'Starling is', 'note'], ...rows])
}

function verdict(starling: number, nomad: number, unit: string): string {
  if (!(starling > 0 && nomad > 0)) return ''
  const cost = unit.endsWith('/s') ? nomad / starling : starling / nomad
  if (cost > noticeableRatio) return `${cost.toFixed(1)}x WORSE`
  return 1 / cost > noticeableRatio ? `${(1 / cost).toFixed(1)}x better` : 'equal'
}
