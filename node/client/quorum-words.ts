/** Says how many more failures the quorum tolerates, for `status`, the doctor and the console. */
import type { QuorumView } from '../../protocol/contract/view.ts'
import { named } from '../base/named.ts'
import { counted, verb } from './units.ts'

export function sayQuorum(quorum: QuorumView): string {
  const { elected, voters, reached, needed, failureTolerance, waitsFor, joining } = quorum
  const all = counted(voters, elected ? 'voter' : 'node')
  const up = `${reached} of ${all} ${verb(voters === 1 ? 1 : reached, 'is', 'are')} up`
  if (waitsFor !== undefined)
    return `${up}, and replacing the forgotten voters needs the vote of ${named(waitsFor)}`
  if (!elected && joining) return `${up}, and the election waits for a join address to answer`
  if (!elected) return `${up}, and the voters are not elected yet`
  if (reached < needed) return `${up}, but a quorum needs ${needed}`
  return `${up}, which tolerates ${counted(failureTolerance, 'more failure')}`
}
