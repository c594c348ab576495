/** The state of a node in the console's terms, and what is to be said about it. */
import type { Node } from '../../api/nodes.ts'
import type { State } from '../parts/states.ts'

export interface Condition {
  readonly state: State
  /** What deviates. Empty while all is well. */
  readonly text: string
}

/** The deviations that have a look of their own in maps of nodes. */
export type Deviation = 'down' | 'suspect' | 'drained'

export interface NodeCondition extends Condition {
  readonly deviation?: Deviation
}

export function conditionOf(node: Node): NodeCondition {
  const { state, draining, cordoned, troubles } = node
  if (state === 'down') return { state: 'failing', text: 'down', deviation: 'down' }
  if (state === 'suspect') return { state: 'waiting', text: 'suspect', deviation: 'suspect' }
  if (state === 'left') return { state: 'gone', text: 'removed' }
  if (draining)
    return {
      state: 'gone',
      text: node.instances > 0 ? 'draining' : 'drained',
      deviation: 'drained',
    }
  if (cordoned) return { state: 'gone', text: 'cordoned' }
  const [trouble] = troubles
  return trouble === undefined
    ? { state: 'healthy', text: '' }
    : { state: 'waiting', text: trouble }
}
