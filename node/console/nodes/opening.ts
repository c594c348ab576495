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
  const needLook = some(troubled, 'needs attention', 'need attention')
  const isOnlyTrouble = troubled === found.length
  const what = isOnlyTrouble ? needLook : sayDown(suspects.length, down.length)
  const besides = isOnlyTrouble || troubled === 0 ? '' : ` Besides, ${needLook.toLowerCase()}.`
  return {
    state: down.length > 0 ? 'failing' : 'waiting',
    say: `${all}. ${what}.`,
    worst: worst.node,
    more: `${sayNext(worst.node, worst.text)}${besides}`,
  }
}

function sayWell(all: string, count: number, listed: readonly Condition[]): Opening {
  const drained = listed.filter(({ state }) => state === 'gone').length
  const more = drained === 0 ? '' : `${some(drained, 'gets', 'get')} no new instances.`
  return {
    state: 'healthy',
    say: count === 1 ? `${all}. It is healthy.` : `${all}. All answer.`,
    more,
  }
}

function sayDown(suspects: number, down: number): string {
  if (down === 0) return some(suspects, 'may be down', 'may be down')
  const areDown = some(down, 'is down', 'are down')
  return suspects === 0
    ? areDown
    : `${areDown}, and ${some(suspects, 'may be', 'may be').toLowerCase()}`
}

function sayNext({ state, instances }: Node, text: string): string {
  if (state === 'suspect') return `does not answer. Unless it responds, ${sayMove(instances)}.`
  if (state === 'down')
    return 'does not answer. Its work runs on other nodes, where there is capacity.'
  return `reports: ${text}`
}

const numbers = ['No', 'One', 'Two', 'Three', 'Four', 'Five', 'Six', 'Seven', 'Eight', 'Nine']

/** `Two are`. */
function some(count: number, one: string, several: string): string {
  return `${numbers[count] ?? count} ${count === 1 ? one : several}`
}
