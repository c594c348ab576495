/** Shows what would happen: first in a sentence, then what moves, what would wait, what is left and what is at risk. */
import { compactBytes, compactCores } from '../../client/units.ts'
import type { Prediction } from '../../features/what-if/shapes.ts'
import { type Cell, rowsOf, table } from './table.ts'

type Move = Prediction['moves'][number]
type Room = Prediction['capacity']['before']

/** So many risks are told. With `--json` there are all. */
const risksMax = 10

export function showPrediction(prediction: Prediction): string {
  const { moves, waiting, capacity, risks, runs } = prediction
  const told = risks.slice(0, risksMax).map(({ text }) => `at risk: ${text}\n`)
  if (risks.length > risksMax) told.push(`and ${risks.length - risksMax} more risks\n`)
  const parts = [
    `${changesOf(prediction)}. ${restOf(prediction)}.\n`,
    rowsOf(moves.map((move) => rowOfMove(move, runs))),
    rowsOf(waiting.map(({ job, slots, because }) => [job, `${slots.length} waiting`, because])),
    table(['', 'BEFORE', 'AFTER'], rowsOfRoom(capacity.before, capacity.after)),
    told.join(''),
  ]
  return parts.filter((part) => part !== '').join('\n')
}

function changesOf({ moves, waiting }: Prediction): string {
  const started = moves.filter(({ from }) => from === null).length
  const ended = moves.filter(({ to }) => to === null).length
  const waits = waiting.reduce((sum, { slots }) => sum + slots.length, 0)
  const counts = [
    [moves.length - started - ended, 'move'],
    [started, 'start'],
    [ended, 'end where it runs', 'end where they run'],
    [waits, 'wait'],
  ] as const
  const parts = counts.flatMap(([count, one, several = one]) =>
    count === 0 ? [] : `${instances(count)} would ${count === 1 ? one : several}`,
  )
  return parts.length === 0 ? 'Nothing would move' : parts.join(', ')
}

function restOf({ steps }: Prediction): string {
  const times = steps.slice(1).map(({ convergedMs }) => convergedMs)
  if (times.includes(null)) return 'After two minutes the cluster would not be stable'
  const sum = times.reduce<number>((total, time) => total + (time ?? 0), 0)
  return `The cluster would be stable after ${(sum / 1000).toFixed(1)} s`
}

function instances(count: number): string {
  return count === 1 ? '1 instance' : `${count} instances`
}

/** A move that did not happen in all runs is doubtful, and says so. */
function rowOfMove({ job, slot, from, to, runs: seen, otherwise }: Move, runs: number): Cell[] {
  const others = otherwise.map((other) => `, ${other.to ?? 'nowhere'} in ${other.runs}`).join('')
  const doubt = seen === runs ? '' : `in ${seen} of ${runs} runs${others}`
  const way = from === to ? `${to}, restarted` : `${from ?? 'nowhere'} → ${to ?? 'nowhere'}`
  return [`${job} ${slot}`, way, doubt]
}

function rowsOfRoom(before: Room, after: Room): Cell[][] {
  const both = (write: (room: Room) => string) => [write(before), write(after)]
  const rows = [
    ['nodes', ...both(({ nodes }) => String(nodes))],
    ['CPU', ...both((room) => share(room, 'cpu', compactCores))],
    ['memory', ...both((room) => share(room, 'memory', compactBytes))],
  ]
  if (before.capacity.gpu + after.capacity.gpu > 0)
    rows.push(['GPU', ...both((room) => share(room, 'gpu', String))])
  return rows
}

function share(
  { capacity, committed }: Room,
  size: 'cpu' | 'memory' | 'gpu',
  written: (amount: number) => string,
): string {
  const percent = capacity[size] === 0 ? 0 : Math.round((100 * committed[size]) / capacity[size])
  return `${written(committed[size])}/${written(capacity[size])} (${percent} %)`
}
