/** Draws which job waits for which: as trees on a terminal, for Graphviz, and for Mermaid. */
import { awaitedBy } from '../../../protocol/records/job/dependencies.ts'
import type { Job } from '../../api/jobs.ts'
import { printable } from '../../base/printable.ts'

type Drawn = Pick<Job, 'id' | 'state' | 'spec'>

interface Edge {
  readonly from: string
  readonly to: string
  /** `needs`, or how the earlier job, or each of its runs, has to end. */
  readonly why: string
}

/** Those jobs that have to do with others, and what connects them. */
export function edgesOf(jobs: readonly Drawn[]): Edge[] {
  return jobs.flatMap(({ id, spec: { needs = [], after, schedule } }) => [
    ...needs.map((from) => ({ from, to: id, why: 'needs' })),
    ...(after?.jobs ?? []).map((from) => ({ from, to: id, why: after!.when })),
    ...(schedule?.after ?? []).map((from) => ({
      from,
      to: id,
      why: `each run, ${schedule?.when ?? 'all-succeeded'}`,
    })),
  ])
}

/** The job with all that it waits for, and all that waits for it, also by way of others. */
export function relatedTo<T extends Drawn>(id: string, jobs: readonly T[]): T[] {
  const edges = edgesOf(jobs)
  const follow = (from: 'from' | 'to', to: 'from' | 'to') => {
    const found = new Set([id])
    for (const each of found) for (const edge of edges) if (edge[from] === each) found.add(edge[to])
    return found
  }
  const [later, earlier] = [follow('from', 'to'), follow('to', 'from')]
  return jobs.filter((job) => later.has(job.id) || earlier.has(job.id))
}

/** Each job stands below those that it waits for. What follows it is drawn once. */
export function asTrees(jobs: readonly Drawn[]): string {
  const edges = edgesOf(jobs)
  const states = new Map(jobs.map(({ id, state }) => [id, state]))
  const drawn = new Set<string>()
  const draw = (id: string, first: string, rest: string): string => {
    const next = edges.filter(({ from }) => from === id).map(({ to }) => to)
    const isAgain = drawn.has(id) && next.length > 0
    drawn.add(id)
    const line = `${first}${printable(id)} (${states.get(id) ?? 'not found'})${isAgain ? ' …' : ''}\n`
    const below = next.map((each, i) =>
      i < next.length - 1
        ? draw(each, `${rest}├─ `, `${rest}│  `)
        : draw(each, `${rest}└─ `, `${rest}   `),
    )
    return isAgain ? line : line + below.join('')
  }
  const awaiting = new Set(
    jobs.filter(({ spec }) => awaitedBy(spec).length > 0).map(({ id }) => id),
  )
  const roots = [...new Set(edges.map(({ from }) => from))].filter((id) => !awaiting.has(id))
  return roots.map((id) => draw(id, '', '')).join('')
}

export function asDot(jobs: readonly Drawn[]): string {
  const lines = edgesOf(jobs).map(
    ({ from, to, why }) => `  ${JSON.stringify(from)} -> ${JSON.stringify(to)} [label="${why}"]\n`,
  )
  return `digraph jobs {\n${lines.join('')}}\n`
}

export function asMermaid(jobs: readonly Drawn[]): string {
  const edges = edgesOf(jobs)
  const names = new Map(
    [...new Set(edges.flatMap(({ from, to }) => [from, to]))].map((id, i) => [id, i]),
  )
  const nodes = [...names].map(([id, i]) => `  j${i}["${printable(id)}"]\n`)
  const lines = edges.map(
    ({ from, to, why }) => `  j${names.get(from)} -->|${why}| j${names.get(to)}\n`,
  )
  return `flowchart TD\n${nodes.join('')}${lines.join('')}`
}
