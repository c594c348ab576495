/** Writes the result of a sizing for the terminal, with a plot of the load on the surviving nodes. */
import type { SizingQuestion } from '../../protocol/contract/sizing.ts'
import { sizingLimits } from '../base/limits.ts'
import { aligned } from '../report/table.ts'
import { grouped, writtenDuration, writtenShortage } from '../scenario/measure.ts'
import type { SizeResult, Sizing } from './search.ts'

const fullCells = 20
const excessCells = 6
const reasonsMax = 10

export function sizingTable({ survive, seeds, jobs }: SizingQuestion, sizing: Sizing): string {
  const { nodes, sizes, minNodes } = sizing
  if (sizes.length === 0)
    return (
      `The jobs need at least ${grouped(minNodes)} nodes to survive the loss of a ${survive}, and the limit is ` +
      `${grouped(sizingLimits.nodes)}.\nChoose a larger --machine, or size fewer instances.\n`
    )
  const recoveryMs = sizes.find((each) => each.nodes === nodes)?.recoveryMs ?? 0
  const verdict =
    nodes === null
      ? `No cluster of up to ${sizes.at(-1)!.nodes} nodes survives the loss of a ${survive}.`
      : `${nodes} nodes survive the loss of a ${survive}, and recover in ${writtenDuration(recoveryMs * 1000)}.`
  const rows = sizes.map((size) => [String(size.nodes), barOf(size.load), outcomeOf(size, seeds)])
  const table = aligned([['NODES', 'RESERVED AFTER THE LOSS', 'RESULT'], ...rows])
  const parts = [
    withTiedJobs(verdict, sizing, jobs),
    table,
    reasonsOf(sizes).join('\n'),
    [...obstaclesOf(sizing, jobs), ...notesOf(sizing)].join('\n'),
  ]
  return `${parts.filter(Boolean).join('\n\n')}\n`
}

function withTiedJobs(verdict: string, sizing: Sizing, jobs: SizingQuestion['jobs']): string {
  const names = sizing.tiedJobs.join(', ')
  if (sizing.nodes !== null && !hasFailover(sizing, jobs))
    return `${sizing.nodes} nodes have room for ${names}, but no job can fail over.`
  return names === '' ? verdict : `${verdict}\nThis excludes ${names}, which cannot fail over.`
}

function hasFailover({ tiedJobs, ignoredJobs }: Sizing, jobs: SizingQuestion['jobs']): boolean {
  return tiedJobs.length === 0 || tiedJobs.length + ignoredJobs.length < jobs.length
}

/** Explains a search that has ended because further nodes ran no further instances. */
function obstaclesOf({ nodes, sizes }: Sizing, jobs: SizingQuestion['jobs']): string[] {
  if (nodes !== null || sizes.at(-1)!.nodes >= sizingLimits.nodes) return []
  const system = jobs.filter(({ type }) => type === 'system').map(({ id }) => id)
  const notes = [
    'note: more nodes do not help: compare the constraints and requests with the machine',
  ]
  if (system.length > 0) notes.push(`note: system jobs use part of each node: ${system.join(', ')}`)
  return notes
}

/** The line marks the capacity. */
function barOf(load: number): string {
  const cells = Math.ceil(load * fullCells)
  const within = '█'.repeat(Math.min(cells, fullCells)).padEnd(fullCells, '·')
  const excess = '▒'.repeat(Math.min(excessCells, Math.max(0, cells - fullCells)))
  return `${within}│${excess.padEnd(excessCells)}${`${Math.round(load * 100)} %`.padStart(6)}`
}

function outcomeOf({ shortage, recoveryMs, failedSeeds }: SizeResult, seeds: number): string {
  if (shortage === null) return `recovers in ${writtenDuration(recoveryMs! * 1000)}`
  const runs = failedSeeds < seeds ? ` in ${failedSeeds} of ${seeds} runs` : ''
  return `shortage${runs}: ${writtenShortage(shortage.instances, shortage.resources)}`
}

function reasonsOf(sizes: readonly SizeResult[]): string[] {
  const largest = sizes.findLast(({ shortage }) => shortage !== null)
  const reasons = largest?.shortage?.reasons.slice(0, reasonsMax) ?? []
  if (reasons.length === 0) return []
  return [
    `Not running on ${largest!.nodes} nodes:`,
    ...reasons.map(({ job, reason }) => `  ${job}: ${reason}`),
  ]
}

function notesOf({ nodes, keepsQuorum, tiedJobs, ignoredJobs }: Sizing): string[] {
  const notes: string[] = []
  if (nodes !== null && !keepsQuorum)
    notes.push('warning: the surviving nodes are no majority, so quorum writes can fail')
  for (const job of tiedJobs)
    notes.push(`warning: ${job} does not fail over: a volume or a constraint ties it to its node`)
  if (ignoredJobs.length > 0)
    notes.push(`note: batch jobs are not counted: ${ignoredJobs.join(', ')}`)
  return notes
}
