/** Describes a write that lost to a concurrent one, for events, the CLI and the console. */
import type { ConflictSide, ConflictSubject } from '../../protocol/contract/conflict.ts'

export interface Loss
  extends Pick<ConflictSubject, 'kind' | 'revival'>,
    Pick<ConflictSide, 'change'> {
  readonly node: string
  readonly winnerNode: string
}

/** The text follows the name of the job, variable, secret, folder or document. */
export function describeLoss({ kind, change, node, winnerNode, revival }: Loss): string {
  if (revival === 'edited')
    return `was deleted, and a concurrent change of the ${kind} at ${winnerNode} has brought it back`
  if (revival === 'unproven')
    return `arrived after a long outage, and this ${kind} may have been deleted meanwhile`
  const what = change === 'deleted' ? 'deletion' : 'change'
  return `lost a ${what} of the ${kind} at ${node} to a concurrent change at ${winnerNode}`
}
