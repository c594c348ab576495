/** The sentence that the page of all nodes opens with: how many there are, who may be down, and what happens next. */

import type { Node } from '../../api/nodes.ts'
import { counted } from '../../client/units.ts'
import type { State } from '../parts/states.ts'
import { type Condition, conditionOf } from './condition.ts'
import { sayMove } from './watching.ts'

export interface Opening {
  readonly state: State
  readonly say: string
  /** The node that needs a look first. */
  readonly worst?: Node
  /** What is to be said about it, after its name. */
  readonly more: string
}

export function openingOf(nodes: readonly Node[]): Opening {
  const listed = nodes.map((node) => ({ node, ...conditionOf(node) }))
  const all = counted(nodes.length, 'node')
  const found = listed.filter(({ state }) => state === 'failing' || state === 'waiting')
  const suspects = found.filter(({ node }) => node.state === 'suspect')
  const down = found.filter(({ node }) => node.state === 'down')
  const troubled = found.length - suspects.length - down.length
  // A node that is down is history. What happens to a suspect is decided now.
  const worst = suspects[0] ?? down[0] ?? found[0]
  if (worst === undefined) return sayWell(all, nodes.length, listed)
  const counts = Object.entries({ down: down.length, suspect: suspects.length, degraded: troubled })
  const what = counts.flatMap(([word, count]) => (count > 0 ? `${count} ${word}` : []))
  return {
    state: down.length > 0 ? 'failing' : 'waiting',
    say: `${all}, ${what.join(', ')}.`,
    worst: worst.node,
    more: sayNext(worst.node, worst.text),
  }
}

function sayWell(all: string, count: number, listed: readonly Condition[]): Opening {
  const drained = listed.filter(({ state }) => state === 'gone').length
  const more = drained === 0 ? '' : `Scheduling is disabled on ${counted(drained, 'node')}.`
  return {
    state: 'healthy',
    say: count === 1 ? `${all}, healthy.` : `${all}, all healthy.`,
    more,
  }
}

function sayNext({ state, instances }: Node, text: string): string {
  if (state === 'suspect') return `is not responding. Unless it responds, ${sayMove(instances)}.`
  if (state === 'down') return 'is down. Instances are rescheduled where possible.'
  return `reports: ${text}`
}
