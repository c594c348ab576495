/** How far the clock of a node is off, in words. */

import type { Node } from '../../api/nodes.ts'
import { duration } from '../../client/units.ts'

export function clockInWords({ clockAheadMs = 0 }: Pick<Node, 'clockAheadMs'>): string {
  if (clockAheadMs === 0) return 'in sync'
  return `${duration(Math.abs(clockAheadMs))} ${clockAheadMs > 0 ? 'ahead' : 'behind'}`
}
