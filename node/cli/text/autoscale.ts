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
    ...(wanted === undefined ? ['no metrics yet'] : outlook(autoscale, wanted)),
    ...(last ? [`scaled ${compactDuration(Math.max(0, now - last.at))} ago: ${last.reason}`] : []),
  ]
  const head = `${job} scales from ${min} to ${max}${scheduled ? ' by its schedule' : ''}; current count: ${count}`
  return `${head}\n${lines.map((line) => `  ${line}\n`).join('')}`
}

function outlook({ count, min, max }: Autoscale, wanted: number): string[] {
  if (wanted > max) return [`the desired count is ${wanted}, which exceeds max`]
  const next = Math.max(min, wanted)
  if (next === count) return []
  return [
    `will scale to ${next} if the load stays the same${next < count ? ' for the cooldown' : ''}`,
  ]
}

export function showPools({ dryRun, pools, stuck, steps }: ShownPools): string {
  if (pools.length === 0)
    return 'this agent has no --pools; `starling pools --plan FILE` shows what the pools in a file would do\n'
  const rows = pools.map(({ name, min, max, nodes, missing, jobs, empty }) => [
    name,
    ...[nodes, min, max, missing].map(String),
    ...[jobs, empty].map((names) => (names.length === 0 ? '-' : named(names))),
  ])
  const lines = [
    ...stuck.map(
      ({ job, slots, reason }) => `no pool fits ${slots} of the instances of ${job}: ${reason}`,
    ),
    ...steps.map(
      ({ at, text, failure }) => `${clockTime(at)}  ${text}${failure ? `, but ${failure}` : ''}`,
    ),
    ...(dryRun ? ['dry run: no machines are added or removed'] : []),
  ]
  const heads = ['POOL', 'NODES', 'MIN', 'MAX', 'MISSING', 'FOR', 'EMPTY']
  return `${table(heads, rows)}${lines.map((line) => `${line}\n`).join('')}`
}
