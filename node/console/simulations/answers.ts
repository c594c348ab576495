/** Answers what the pages ask an agent, from one moment of a simulated run. */
import type { Why } from '../../api/jobs.ts'
import type { Moment } from './timeline.ts'

/** Fields with Unix times. */
const times = ['at', 'createdAt', 'runningSince', 'startedAt', 'endedAt', 'nextAt', 'awayUntil']

/** JSON in which the moment is now, so that ages are right. Undefined if the timeline does not tell it. */
export function answerOf(moment: Moment, path: string): string | undefined {
  const shiftMs = Date.now() - moment.time
  return JSON.stringify(find(moment, path), (name, value) =>
    times.includes(name) && typeof value === 'number' ? value + shiftMs : value,
  )
}

function find(moment: Moment, path: string): unknown {
  const { cluster, nodes, jobs, allocations } = moment
  const { pathname, searchParams } = new URL(path, location.origin)
  const [, , kind, id, part = ''] = pathname.split('/').map(decodeURIComponent)
  if (kind === 'jobs' && id !== undefined) return ofJob(moment, id, part)
  if (id !== undefined) return undefined
  if (kind === 'cluster') return cluster
  if (kind === 'nodes') return { items: nodes }
  if (kind === 'jobs') return { items: jobs }
  if (kind !== 'allocations') return undefined
  const [job, node, state] = ['job', 'node', 'state'].map((name) => searchParams.get(name))
  const items = allocations.filter(
    (each) =>
      (job === null || each.job === job) &&
      (node === null || each.nodeId === node || each.node === node) &&
      (state === null || each.state === state),
  )
  return { items }
}

function ofJob({ jobs, specs, allocations }: Moment, id: string, part: string): unknown {
  const job = jobs.find((each) => each.id === id)
  if (job === undefined) return undefined
  const its = allocations.filter((each) => each.job === id)
  if (part === '') return { ...job, spec: specs.find((spec) => spec.id === id) }
  if (part === 'allocations') return { items: its }
  if (part === 'deployments') return { items: job.deployment ? [job.deployment] : [] }
  return part === 'why' ? whyOf(job, its) : undefined
}

/** The timeline has where each slot runs, but not what the nodes said against those that run nowhere. */
function whyOf({ id, type, count }: Moment['jobs'][number], its: Moment['allocations']): Why {
  const live = its.filter(({ state }) => !['complete', 'failed', 'lost'].includes(state))
  const placed = live.map(({ slot, node, nodeId }) => {
    return { slot, state: 'placed' as const, node, nodeId, candidates: [] }
  })
  const held = new Set(placed.map(({ slot }) => slot))
  const missing = Array.from({ length: type === 'service' ? count : 0 }, (_, slot) => slot)
    .filter((slot) => !held.has(slot))
    .map((slot) => ({ slot, state: 'waiting' as const, reason: untold, candidates: [] }))
  return { job: id, steward: null, slots: [...placed, ...missing] }
}

const untold = 'waiting for a node'
