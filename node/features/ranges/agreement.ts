/**
 * How nodes without `--service-cidr` agree on a range. A new node proposes one that is free on its machine, and follows
 * the other nodes until the cluster has a job. Then its range is final, so no newcomer moves the addresses of services.
 */
import { compareText, type MemberId } from '../../../protocol/base/id.ts'
import { cidrs, usualRange } from '../../../protocol/discovery/address-range.ts'
import type { NodeBody } from '../../../protocol/records/node.ts'

export interface Choice {
  readonly cidr: string
  readonly source: 'proposal' | 'flag' | 'final'
}

type Described = Pick<NodeBody, 'serviceCidr' | 'serviceCidrSource'>

export interface Voice extends Choice {
  readonly id: MemberId
  /** It was given the address of another node. */
  readonly joins: boolean
}

/** The range of an older agent is final. */
export function choiceOf({ serviceCidr, serviceCidrSource: source }: Described): Choice {
  const cidr = serviceCidr ?? usualRange.cidr
  return { cidr, source: source === 'proposal' || source === 'flag' ? source : 'final' }
}

/** Returns what a node starts with. Removing the flag returns it to the default range. */
export function choiceAtStart(
  flag: string | undefined,
  stored: (Described & Pick<NodeBody, 'hasCausalContext'>) | undefined,
): Choice {
  if (flag !== undefined) return { cidr: flag, source: 'flag' }
  if (stored === undefined) return { cidr: usualRange.cidr, source: 'proposal' }
  // Up to 0.2.0 only the flag could set a range.
  const wasSetByFlag = stored.serviceCidrSource === 'flag' || !stored.hasCausalContext
  return wasSetByFlag ? { cidr: usualRange.cidr, source: 'final' } : choiceOf(stored)
}

export function describeChoice({ cidr, source }: Choice): Described {
  return {
    ...(cidr !== usualRange.cidr && { serviceCidr: cidr }),
    ...(source !== 'final' && { serviceCidrSource: source }),
  }
}

/** Returns the node to follow. `voices` include this node's own. */
export function leaderOf(voices: readonly Voice[], hasJobs: boolean): Voice | undefined {
  const isBinding = ({ source }: Voice): boolean =>
    source === 'final' || (source === 'flag' && hasJobs)
  const binding = Map.groupBy(voices.filter(isBinding), ({ cidr }) => cidr)
  const support = (voice: Voice): number => (isBinding(voice) ? binding.get(voice.cidr)!.length : 0)
  return voices
    .filter(({ cidr }) => cidrs.includes(cidr))
    .sort(
      (a, b) =>
        support(b) - support(a) ||
        Number(a.joins) - Number(b.joins) ||
        Number(a.source === 'proposal') - Number(b.source === 'proposal') ||
        // A node proposes another range only if the default is in use on its machine.
        Number(a.cidr === usualRange.cidr) - Number(b.cidr === usualRange.cidr) ||
        compareText(a.id, b.id),
    )[0]
}
