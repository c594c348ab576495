/** Nodes of a large cluster make their periodic writes in rounds, so that these share a broadcast. */
import { largeClusterMembers } from '../base/config.ts'
import type { Millis } from '../base/id.ts'

/** Rounds are this far apart for each node. Paced writers wait several times as long anyway. */
const roundMsPerNode = 10
const roundMaxMs = 5000

/** Rounds the time of a periodic write up, so that many nodes write together. */
export function nextRound(at: Millis, nodes: number): Millis {
  if (nodes < largeClusterMembers) return at
  // Whole seconds keep nodes in step whose counts differ a little.
  const roundMs = Math.min(roundMaxMs, 1000 * Math.ceil((nodes * roundMsPerNode) / 1000))
  return Math.ceil(at / roundMs) * roundMs
}
