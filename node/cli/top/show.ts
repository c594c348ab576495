/** The tables of `top`. On a terminal each has the rows for which there is room. */
import type { Amounts } from '../../base/amounts.ts'
import { compactBytes, compactCores } from '../../client/units.ts'
import { table } from '../text/table.ts'
import type { Load } from './load.ts'

/** `rows` is the height of the terminal. */
export function showLoad({ nodes, jobs, allocations, missing }: Load, rows = Infinity): string {
  const nodeRows = nodes.map((each) => [
    each.node,
    ...shares(each, each.capacity),
    ...hostCells(each.host),
  ])
  const jobRows = jobs.map((each) => [
    each.job,
    String(each.instances),
    ...shares(each, each.asked),
    limitCell(each.memoryLimit),
  ])
  const ownRows = allocations.map((each) => [
    each.allocation,
    each.node,
    ...shares(each, each.asked),
    limitCell(each.memoryLimit),
  ])
  const tables = [
    {
      heads: ['NODE', 'CPU/CAPACITY', 'MEMORY/CAPACITY', 'LOAD/CORES', 'HOST-MEMORY', 'DISK'],
      rows: nodeRows,
    },
    { heads: ['JOB', 'INSTANCES', ...usageHeads], rows: jobRows },
    { heads: ['ALLOCATION', 'NODE', ...usageHeads], rows: ownRows },
  ].filter((each) => each.rows.length > 0)
  if (jobs.length === 0 && missing.length === 0) tables.length = Math.min(tables.length, 1)
  let left = rows - 1 - Math.min(missing.length, notesMax)
  const sections = tables.map(({ heads, rows: all }, i) => {
    // Besides its rows, a table has a head, a line that says how many are left out, and an empty line.
    const room = Math.max(1, Math.floor(left / (tables.length - i)) - 3)
    left -= Math.min(all.length, room) + 3
    const more = all.length > room ? `… ${all.length - room} more\n` : ''
    return `${table(heads, all.slice(0, room))}${more}`
  })
  const notes = missing.slice(0, notesMax).map(({ node, reason }) => `${node}: ${reason}\n`)
  const nothing = jobs.length === 0 ? ['no running instances\n'] : []
  return [...sections, ...(notes.length > 0 ? [notes.join('')] : nothing)].join('\n')
}

/** So many nodes that do not answer are named. */
const notesMax = 3

const usageHeads = ['CPU/RESERVED', 'MEMORY/RESERVED', 'MEMORY-LIMIT']

function limitCell(mib: number | undefined): string {
  if (mib === undefined) return '-'
  return mib === 0 ? 'none' : compactBytes(mib)
}

function hostCells(host: Load['nodes'][number]['host']): string[] {
  if (host === undefined) return ['-', '-', '-']
  const { now, total } = host
  const used = (of: 'memory' | 'disk'): string =>
    `${Math.round((100 * now[of]) / Math.max(1, total[of]))}%`
  return [`${now.load.toFixed(2)}/${total.cores}`, used('memory'), used('disk')]
}

/** What is used of what there is, or of what was asked for. */
function shares(used: Amounts, of: Amounts): string[] {
  return [
    `${compactCores(used.cpu, cpuDecimals)}/${compactCores(of.cpu, cpuDecimals)}`,
    `${compactBytes(used.memory)}/${compactBytes(of.memory)}`,
  ]
}

/** Most tasks use less than a tenth of a core. */
const cpuDecimals = 2
