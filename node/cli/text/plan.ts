/** Shows what submitting a job would do. */

import type { Plan } from '../../api/plan.ts'
import type { Change } from '../../base/differences.ts'
import { named } from '../../base/named.ts'
import {
  describePreempted,
  pauseEnds,
  reasonsToWait,
  retrySentence,
  summaryOf,
} from '../../client/plan-words.ts'
import { type Colour, paint } from './colour.ts'
import { type Cell, rowsOf, zonedTime } from './table.ts'

export function showPlan(plan: Plan): string {
  const { job, effect, version, changes, notes } = plan
  const noted = [...(plan.endsPause ? [pauseEnds(plan)] : []), ...notes]
    .map((note) => `${note}\n`)
    .join('')
  const waits = reasonsToWait(plan).map((reason) => `Pending: ${reason}\n`)
  if (effect === 'none')
    return `${job} unchanged: version ${version}\n${indented([...waits, noted].join(''))}`
  const isNew = effect === 'create'
  const again = plan.takenBack ? 'No fields would change.\n' : `${retrySentence}\n`
  const fields = changes.length === 0 && !isNew ? again : rowsOf(changes.map(rowOfField))
  const instances = `${showSummary(plan)}\n${showSlots(plan)}`
  const sections = plan.nextTimes
    ? [fields, `The next runs would start at ${plan.nextTimes.map(zonedTime).join(', ')}.\n`, noted]
    : [fields, instances, noted]
  const shown = sections.filter((text) => text !== '').map((text) => `\n${indented(text)}`)
  return `${job} ${isNew ? 'would be created' : `would be updated from version ${version}`}\n${shown.join('')}`
}

function indented(text: string): string {
  return text.replace(/^(?=.)/gm, '  ')
}

function rowOfField({ path, from, to }: Change) {
  if (from === undefined) return [sign('+'), path, JSON.stringify(to)]
  if (to === undefined) return [sign('-'), path, JSON.stringify(from)]
  return [sign('~'), path, difference(JSON.stringify(from), JSON.stringify(to))]
}

/** So much is shown of what two long texts have in common. */
const contextMax = 16

function difference(from: string, to: string): string {
  const shorter = Math.min(from.length, to.length)
  let start = 0
  while (start < shorter && from[start] === to[start]) start++
  let end = 0
  while (end < shorter - start && from.at(-1 - end) === to.at(-1 - end)) end++
  const cut = (text: string): string => {
    const first = start > 2 * contextMax ? start - contextMax : 0
    const last = text.length - (end > 2 * contextMax ? end - contextMax : 0)
    return `${first > 0 ? '…' : ''}${text.slice(first, last)}${last < text.length ? '…' : ''}`
  }
  return `${cut(from)} → ${cut(to)}`
}

const colours = { '+': 'green', '-': 'red', '~': 'yellow', '!': 'red', ' ': 'grey' } as const

function sign(text: keyof typeof colours): { text: string; colour: Colour } {
  return { text, colour: colours[text] }
}

function showSummary(plan: Plan): string {
  const { waiting } = plan.allocations
  const wait = waiting === 0 ? '' : paint(` ${waiting} of them would have to wait.`, 'red')
  return `${summaryOf(plan)}.${wait}`
}

/** So many instances are shown. --json has all of them. */
const slotsMax = 24

function showSlots(plan: Plan): string {
  const moving = plan.slots.filter(({ action, waitsFor }) => {
    return waitsFor !== undefined || ['start', 'replace', 'stop'].includes(action)
  })
  const shown = moving.sort((a, b) => Number(!a.waitsFor) - Number(!b.waitsFor)).slice(0, slotsMax)
  const rest = moving.length - shown.length
  return (
    rowsOf(shown.map((each) => rowOfSlot(plan, each))) +
    (rest > 0 ? `… and ${rest} more; --json shows all\n` : '')
  )
}

function rowOfSlot({ type }: Plan, planned: Plan['slots'][number]): Cell[] {
  const { slot, action, node, to, because, waitsFor, preempts = [] } = planned
  const [mark, what] = waitsFor === undefined ? marks[action] : marks.wait
  const where = node === to ? [to] : [node, to]
  const name = type === 'system' ? '' : `instance ${slot}`
  const place = where.filter((each) => each !== undefined).join(' → ')
  const stops =
    preempts.length === 0 ? undefined : `would preempt ${named(preempts.map(describePreempted))}`
  return [sign(mark), name, what, place, waitsFor ?? [because, stops].filter(Boolean).join('; ')]
}

const marks = {
  start: ['+', 'would start'],
  stop: ['-', 'would stop'],
  replace: ['~', 'would be replaced'],
  wait: ['!', 'would wait'],
  keep: [' ', 'unchanged'],
  change: [' ', 'unchanged'],
  ended: [' ', 'has ended'],
} as const
