/** The command line and the console say the same about a rebalance. */
import type { RebalancePlan } from '../../protocol/contract/rebalance.ts'
import type { RebalancePolicy } from '../../protocol/records/rebalance.ts'
import { named } from '../base/named.ts'

/** The API's plan names nodes where the core's plan has their ids. */
type Plan = Omit<RebalancePlan, 'moves' | 'nodes'> & { readonly moves: readonly unknown[] }

export const aimWords = { spread: 'spread', affinity: 'affinity', load: 'even load' } as const

export function planSentence({ moves, instances, parallel, load }: Plan): string {
  if (moves.length === 0) return `No move would make the cluster more even. Its load is ${load} %.`
  const move = moves.length === 1 ? 'moves' : 'move'
  const moving = `${moves.length} of ${instances} instances ${move}, at most ${parallel} at a time`
  return `${moving}. The cluster's load is ${load} %.`
}

export function stayingSentence({ instances, jobs, reason }: Plan['staying'][number]): string {
  const [which, stay] = instances === 1 ? ['instance', 'stays'] : ['instances', 'stay']
  return `${instances} ${which} of ${named(jobs)} ${stay}: ${reason}.`
}

export const partialSentence = 'A limit has ended the plan, so another rebalance may find more.'

export function automaticSentence(policy: RebalancePolicy | null): string {
  if (policy === null) return 'Automatic rebalancing is off.'
  return `Automatic rebalancing runs every ${policy.every}, with at most ${policy.maxMoves} moves.`
}
