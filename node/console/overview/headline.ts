/**
 * The sentence that the console opens with: whether all is well, and if not, what is worst, and who is hit. Then, what
 * else deviates.
 */

import type { BriefJob as Job } from '../../api/jobs.ts'
import type { Node } from '../../api/nodes.ts'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { conditionOf as conditionOfJob } from '../jobs/condition.ts'
import { conditionOf as conditionOfNode, type Deviation } from '../nodes/condition.ts'
import type { State } from '../parts/state.tsx'
import { rankOfJob, rankOfState } from './urgency.ts'

export interface Headline {
  readonly state: State
  readonly say: string
  /** Who is hit by the worst, and what else deviates. */
  readonly more: readonly string[]
  /** Where one sees why. */
  readonly link?: string
}

interface Finding {
  readonly kind: 'job' | 'node'
  readonly id: string
  readonly state: State
  readonly text: string
  readonly rank?: number
  readonly deviation?: Deviation
}

/** A job that fails concerns its users. A node that is down does not, once its work has moved. */
export function headline(nodes: readonly Node[], jobs: readonly Job[], problem?: string): Headline {
  const found: Finding[] = [
    ...jobs.map((job) => ({
      kind: 'job' as const,
      id: job.id,
      rank: rankOfJob(job),
      ...conditionOfJob(job),
    })),
    ...nodes.map((node) => ({ kind: 'node' as const, id: node.name, ...conditionOfNode(node) })),
  ]
  const bad = found
    .filter(({ state }) => state === 'failing' || state === 'waiting')
    .sort((a, b) => (a.rank ?? rankOfState(a.state)) - (b.rank ?? rankOfState(b.state)))
  const [worst, ...others] = bad
  if (worst === undefined && problem) return { state: 'waiting', say: problem, more: [] }
  if (worst === undefined) return { state: 'healthy', say: 'The cluster is healthy.', more: [] }
  const link = linkTo(worst.kind === 'job' ? 'jobs' : 'nodes', worst.id)
  const say = worst.kind === 'job' ? sayJob(worst) : sayNode(worst)
  const more = [...serving(jobs, worst), ...besides(others)]
  return { state: worst.state, say, more, link }
}

function sayJob({ id, text }: Finding): string {
  return `${id}: ${text}${/[.!?]$/.test(text) ? '' : '.'}`
}

function sayNode({ id, text, deviation }: Finding): string {
  return deviation === 'down' || deviation === 'suspect' ? `${id} is ${text}.` : `${id}: ${text}.`
}

/** Whether anybody is cut off by a job that is not well. */
function serving(jobs: readonly Job[], worst: Finding): string[] {
  const job = worst.kind === 'job' ? jobs.find(({ id }) => id === worst.id) : undefined
  if (job === undefined || job.type === 'batch' || job.services.length === 0) return []
  if (job.healthy === 0) return ['The service is unavailable: no instance is healthy.']
  return [`${counted(job.healthy, 'instance')} ${job.healthy === 1 ? 'is' : 'are'} available.`]
}

function besides(others: readonly Finding[]): string[] {
  const parts = (['job', 'node'] as const).flatMap((kind) => {
    const count = others.filter((other) => other.kind === kind).length
    return count === 0 ? [] : [counted(count, `more ${kind}`)]
  })
  if (parts.length === 0) return []
  return [`${parts.join(' and ')} ${others.length === 1 ? 'needs' : 'need'} attention.`]
}
