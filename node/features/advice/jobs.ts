/** Services that one failure would hit hard: without checks, with one instance, or with most of them in one place. */
import { runsAlone } from '../../../protocol/placement/job/strict.ts'
import type { Allocation } from '../../api/allocations.ts'
import type { Job } from '../../api/jobs.ts'
import type { Node } from '../../api/nodes.ts'
import type { Advice, Observed } from './advice.ts'

export function adviseOnJobs({ jobs, nodes, allocations }: Observed): Advice[] {
  const serving = jobs.filter(({ type, spec }) => type === 'service' && spec.services.length > 0)
  const running = Map.groupBy(
    allocations.filter(({ state }) => state === 'running'),
    ({ job }) => job,
  )
  return serving.flatMap((job) => [
    ...adviseOnChecks(job),
    ...adviseOnCount(job, nodes),
    ...adviseOnSpread(job, running.get(job.id) ?? [], nodes),
  ])
}

function adviseOnChecks({ id, spec }: Job): Advice[] {
  if (spec.tasks.some(({ checks }) => checks.length > 0)) return []
  return [
    {
      kind: 'no-check',
      job: id,
      say: `${id} has no health check, so Starling cannot detect when it stops responding.`,
      evidence: 'It counts as healthy as long as its process runs, and keeps getting requests.',
      todo: 'Add a health check to its task, such as checks: [{ type: http, path: /, port: http }].',
    },
  ]
}

function adviseOnCount({ id, count, autoscale, spec }: Job, nodes: readonly Node[]): Advice[] {
  if (count !== 1 || nodes.length < 2 || autoscale !== undefined) return []
  // A second instance would be refused, or would serve other data.
  if (spec.fixedCount !== undefined || runsAlone(spec)) return []
  return [
    {
      kind: 'one-instance',
      job: id,
      say: `${id} has one instance, so it is unavailable while that instance moves.`,
      evidence: 'If its node fails, no requests are served until another instance is healthy.',
      todo: 'Scale it to 2, if two instances can run at once.',
      change: { count: 2 },
    },
  ]
}

/** The place with the most instances, among nodes or among zones. */
function adviseOnSpread(
  { id, count, spec }: Job,
  running: readonly Allocation[],
  nodes: readonly Node[],
): Advice[] {
  if (running.length < 2) return []
  const zoneOf = new Map(nodes.map(({ name, labels }) => [name, labels.zone]))
  const zones = new Set(zoneOf.values())
  const isZoned = zones.size > 1 && !zones.has(undefined)
  const places = Map.groupBy(running, ({ node }) => (isZoned ? zoneOf.get(node) : node) ?? node)
  const [place, there] = [...places].reduce((a, b) => (b[1].length > a[1].length ? b : a))
  const possible = Math.min(count, isZoned ? zones.size : nodes.length)
  if (there.length / running.length <= Math.max(0.5, 1.5 / possible)) return []
  const kind = isZoned ? 'zone' : 'node'
  const isAskedFor = !isZoned || spec.spread.some(({ attribute }) => attribute.endsWith('zone'))
  const ask = isAskedFor ? '' : 'write spread: [{ attribute: label.zone }], and '
  return [
    {
      kind: 'uneven-spread',
      job: id,
      say: `${there.length} of the ${running.length} instances of ${id} are in one place.`,
      evidence: `If ${kind} ${place} fails, they fail together.`,
      todo: `Spread them: ${ask}run starling rebalance ${id}.`,
    },
  ]
}
