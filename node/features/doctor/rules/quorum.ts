/** This rule reports a quorum that is lost or at risk, also while no job waits for it. */
import { isPresent } from '../../../../protocol/base/member-state.ts'
import { named } from '../../../base/named.ts'
import { sayQuorum } from '../../../client/quorum-words.ts'
import { type Facts, type Finding, nameOf, type Patient } from './facts.ts'
import { living, problem, warning } from './rule.ts'

export function quorumAtRisk(facts: Facts): Finding[] {
  const { quorum, nodes } = facts
  if (quorum === undefined || (quorum.reached === quorum.voters && !quorum.waitsFor)) return []
  const counts = ({ votes, state, isForgotten }: Patient): boolean | undefined =>
    quorum.elected ? votes && !isPresent(state) : state === 'down' && !isForgotten
  const absent = nodes.filter(counts)
  const say = `${sayQuorum(quorum)}.`
  const todo =
    quorum.waitsFor === undefined
      ? adviceFor(absent, facts)
      : `Start or repair ${named(quorum.waitsFor)}. ` +
        'If a node is permanently lost or revoked, run `starling nodes forget NODE`.'
  if (quorum.reached < quorum.needed || (quorum.waitsFor && !quorum.elected))
    return [problem('quorum-lost', `${say} Singletons and quorum writes do not work.`, todo)]
  if (!quorum.elected || quorum.waitsFor) return [warning('quorum-at-risk', say, todo)]
  if (quorum.failureTolerance > 0) return []
  const replace = 'again, or add a node. It replaces a dead voter automatically.'
  return [warning('quorum-at-risk', say, adviceFor(absent, facts, replace))]
}

/** A revoked node cannot start again, and counts until it is forgotten. */
export function adviceFor(
  absent: readonly Patient[],
  facts: Facts,
  afterNames = 'again. If a node is permanently lost, run `starling nodes forget NODE`.',
): string {
  const revoked = absent.filter(({ isRevoked }) => isRevoked)
  const others = absent.filter(({ isRevoked }) => !isRevoked)
  const start = `Start ${namedAbsent(others, facts)} ${afterNames}`
  if (revoked.length === 0) return start
  const forget = `Run \`starling nodes forget NODE\` for the revoked ${namedAbsent(revoked, facts)}.`
  return others.length === 0 ? forget : `${forget} ${start}`
}

/** A live node may have the same name as an absent one. */
export function namedAbsent(absent: readonly Patient[], facts: Facts): string {
  const taken = new Set(living(facts).map(nameOf))
  const label = (node: Patient): string =>
    taken.has(nameOf(node)) ? `the former ${nameOf(node)} (${node.id.slice(-8)})` : nameOf(node)
  return named(absent.map(label))
}
