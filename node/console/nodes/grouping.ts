/** Chooses the labels that order the map: blocks, such as zones, and in each block rows, such as racks. */
import type { Node } from '../../api/nodes.ts'

export interface Grouping {
  /** The label whose values are the blocks. Empty for one block with all nodes. */
  readonly block: string
  /** The label whose values are the rows of a block. Empty where a block has no rows of its own. */
  readonly row: string
}

/** A label with more values than this says too little about each node to order a map. */
const valuesMax = 60
/** They come first, and the first with several values is taken by itself. */
const usual = ['zone', 'region', 'rack']

/** The labels by which the nodes can be grouped. */
export function groupingLabels(nodes: readonly Node[]): string[] {
  const values = new Map<string, Set<string>>()
  for (const { labels } of nodes)
    for (const [label, value] of Object.entries(labels)) {
      const held = values.get(label)
      if (held) held.add(value)
      else values.set(label, new Set([value]))
    }
  const found = [...values].filter(([, { size }]) => size <= valuesMax).map(([label]) => label)
  return found.sort((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1))
}

function rank(label: string): number {
  return usual.includes(label) ? usual.indexOf(label) : usual.length
}

/** `asked` is a label, or undefined for what fits best. */
export function groupingOf(nodes: readonly Node[], asked: string | undefined): Grouping {
  const several = (label: string) => new Set(nodes.map(({ labels }) => labels[label])).size > 1
  const block = asked ?? usual.find(several) ?? ''
  return {
    block,
    row: block !== '' && block !== 'rack' && hasWholeRacks(nodes, block) ? 'rack' : '',
  }
}

/** Whether each rack is in one block. Racks that stand in several would be full of gaps. */
function hasWholeRacks(nodes: readonly Node[], block: string): boolean {
  const blocks = new Map<string, string | undefined>()
  for (const { labels } of nodes) {
    const { rack, [block]: own } = labels
    if (rack === undefined) continue
    if (blocks.has(rack) && blocks.get(rack) !== own) return false
    blocks.set(rack, own)
  }
  return blocks.size > 0
}

/** `zone, rack`. */
export function nameOfGrouping({ block, row }: Grouping): string {
  return [block, row].filter((label) => label !== '').join(', ') || 'none'
}
