/** Which nodes the table shows, and in what order. */
import type { Node } from '../../api/nodes.ts'
import { compareStates } from '../parts/states.ts'
import { type Condition, conditionOf } from './condition.ts'
import { compareNames } from './coordinates.ts'
import { quantityOfNode } from './totals.ts'

export const sortings = ['worst', 'name', 'memory', 'cpu', 'disk', 'instances', 'clock'] as const
export type Sorting = (typeof sortings)[number]

export interface Listed {
  readonly node: Node
  readonly condition: Condition
}

export function sortingOf(text: string | null): Sorting {
  return sortings.find((each) => each === text) ?? 'worst'
}

/**
 * The worst or fullest nodes come first, unless the names decide. Nodes that are alike are sorted by name, so they keep
 * their places.
 */
export function sortNodes(nodes: readonly Node[], by: Sorting): Listed[] {
  const listed = nodes.map((node) => ({ node, condition: conditionOf(node) }))
  const compare = comparisons[by]
  return listed.sort((a, b) => compare(a, b) || compareNames(a.node.name, b.node.name))
}

type Comparison = (a: Listed, b: Listed) => number

const byAllocated =
  (dimension: 'memory' | 'cpu' | 'disk'): Comparison =>
  (a, b) =>
    quantityOfNode(b.node, dimension).allocated - quantityOfNode(a.node, dimension).allocated

const comparisons: { readonly [sorting in Sorting]: Comparison } = {
  worst: (a, b) => compareStates(a.condition.state, b.condition.state),
  name: () => 0,
  memory: byAllocated('memory'),
  cpu: byAllocated('cpu'),
  disk: byAllocated('disk'),
  instances: (a, b) => b.node.instances - a.node.instances,
  clock: (a, b) => Math.abs(b.node.clockAheadMs ?? 0) - Math.abs(a.node.clockAheadMs ?? 0),
}

/**
 * Whether a node has all words of the text: in its name, its address, its version, its commit or its state, or as a
 * label, such as `zone=a`.
 */
export function matcherOf(text: string): ((node: Node) => boolean) | undefined {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean)
  if (words.length === 0) return undefined
  return (node) => {
    const { name, address, version, commit = '', labels } = node
    const { state, text } = conditionOf(node)
    const pairs = Object.entries(labels).map(([label, value]) => `${label}=${value}`.toLowerCase())
    const all = [name, address, version, commit, state, text].join(' ').toLowerCase()
    return words.every((word) =>
      word.includes('=')
        ? pairs.includes(word)
        : all.includes(word) || pairs.some((pair) => pair.includes(word)),
    )
  }
}
