/** Shows the plan and the progress of a rebalance. */

import { printable } from '../../base/printable.ts'
import {
  aimWords,
  automaticSentence,
  partialSentence,
  planSentence,
  stayingSentence,
} from '../../client/rebalance-words.ts'
import type { Plan, Rebalance, RebalanceStatus } from '../../features/rebalance/shapes.ts'
import { stateCell } from '../text/colour.ts'
import { clockTime, table } from '../text/table.ts'

/** A question has to fit on a screen with its plan. `--plan` and `--status` show all rows. */
export const rowsAsked = 20

export function planText(plan: Plan, rowsMax = Number.POSITIVE_INFINITY): string {
  const moves = plan.moves.map(({ job, slot, from, to, aim }) => {
    return [job, String(slot), from, to, aimWords[aim]]
  })
  const nodes = plan.nodes
    .filter(({ before, after }) => before !== after)
    .map(({ name, before, after }) => [name, `${before} %`, `${after} %`])
  const some = (heads: string[], rows: string[][]) => {
    const rest = rows.length > rowsMax ? `and ${rows.length - rowsMax} more\n` : ''
    return rows.length === 0 ? '' : `${table(heads, rows.slice(0, rowsMax))}${rest}\n`
  }
  const lines = [
    planSentence(plan),
    ...plan.staying.map(stayingSentence),
    ...(plan.isPartial ? [partialSentence] : []),
  ]
  return (
    some(['JOB', 'INSTANCE', 'FROM', 'TO', 'GOAL'], moves) +
    some(['NODE', 'LOAD', 'AFTER'], nodes) +
    `${lines.map(printable).join('\n')}\n`
  )
}

export function statusText({ rebalance, automatic }: RebalanceStatus): string {
  const last = `${automaticSentence(automatic)}\n`
  if (rebalance === null) return `There has been no rebalance.\n${last}`
  const { summary, moves, begunAt, isAutomatic } = rebalance
  const began = `Started ${isAutomatic ? 'automatically ' : ''}at ${clockTime(begunAt)}.`
  return `${printable(summary)}\n\n${movesTable(moves)}\n${began} ${last}`
}

export function movesTable(moves: Rebalance['moves']): string {
  const rows = moves.map(({ job, slot, from, to, state, reason = '' }) => {
    return [job, String(slot), from, to, stateCell(state), reason]
  })
  return table(['JOB', 'INSTANCE', 'FROM', 'TO', 'STATE', 'NOTE'], rows)
}
