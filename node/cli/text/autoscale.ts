/** How the count of a job follows its load, and which machines pools need, for a person. */

import { named } from '../../base/named.ts'
import { compactDuration } from '../../client/units.ts'
import type { Autoscale } from '../../features/autoscale/routes.ts'
import type { ShownPools } from '../../features/pools/routes.ts'
import { clockTime, table } from './table.ts'

export function showAutoscale(autoscale: Autoscale, now: number): string {
  const { job, count, min, max, scheduled, last, wanted, readings } = autoscale
  const lines = [
    ...readings.map(({ text }) => text),
    ...(wanted === undefined ? ['there are no metrics yet'] : outlook(autoscale, wanted)),
    ...(last ? [`scaled ${compactDuration(Math.max(0, now - last.at))} ago: ${last.reason}`] : []),
  ]
  const head = `${job} scales from ${min} to ${max}${scheduled ? ' by its schedule' : ''}, and is at ${count}`
  return `${head}\n${lines.map((line) => `  ${line}\n`).join('')}`
}

function outlook({ count, min, max }: Autoscale, wanted: number): string[] {
  if (wanted > max) return [`the load asks for ${wanted}, which is more than max`]
  const next = Math.max(min, wanted)
  if (next === count) return []
  return [
    `it goes to ${next} if the load stays like this${next < count ? ' for the cooldown' : ''}`,
  ]
}

export function showPools({ dryRun, pools, stuck, steps }: ShownPools): string {
  if (pools.length === 0)
    return 'this agent has no --pools; `starling pools --plan FILE` shows what those of a file would do\n'
  const rows = pools.map(({ name, min, max, nodes, missing, jobs, empty }) => [
    name,
    ...[nodes, min, max, missing].map(String),
    ...[jobs, empty].map((names) => (names.length === 0 ? '-' : named(names))),
  ])
  const lines = [
    ...stuck.map(
      ({ job, slots, reason }) => `no pool helps ${slots} of the instances of ${job}: ${reason}`,
    ),
    ...steps.map(
      ({ at, text, failure }) => `${clockTime(at)}  ${text}${failure ? `, but ${failure}` : ''}`,
    ),
    ...(dryRun ? ['this is a dry run: no machine is asked for or given back'] : []),
  ]
  const heads = ['POOL', 'NODES', 'MIN', 'MAX', 'MISSING', 'FOR', 'EMPTY']
  return `${table(heads, rows)}${lines.map((line) => `${line}\n`).join('')}`
}
