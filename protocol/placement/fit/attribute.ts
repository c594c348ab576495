/** The attributes of a node that constraints, spreads and affinities can name. */
import type { MemberId } from '../../base/id.ts'
import type { NodeBody } from '../../records/node.ts'

/**
 * Returns the value of `node.name`, `node.id`, `node.address`, `node.platform`, `label.<key>` or a label's key alone.
 * Undefined if the node has none.
 */
export function attributeOf(
  attribute: string,
  member: MemberId,
  node: NodeBody,
): string | undefined {
  if (attribute === 'node.name') return node.name
  if (attribute === 'node.id') return member
  if (attribute === 'node.address') return node.host
  const key = attribute.startsWith('label.') ? attribute.slice('label.'.length) : attribute
  if (Object.hasOwn(node.labels, key)) return node.labels[key]
  // A label of this name keeps its meaning.
  return attribute === 'node.platform' ? node.platform : undefined
}
