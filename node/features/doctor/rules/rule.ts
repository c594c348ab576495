/** A rule looks at the facts, and names a cause with its cure. */
import { isPresent } from '../../../../protocol/base/member-state.ts'
import { type Facts, type Finding, nameOf, type Patient } from './facts.ts'

export type Findings = Finding | Finding[]
export type Rule = (facts: Facts) => Findings

export function problem(cause: string, say: string, todo: string): Finding {
  return { cause, severity: 'problem', say, todo }
}

export function warning(cause: string, say: string, todo: string): Finding {
  return { cause, severity: 'warning', say, todo }
}

export function living({ nodes }: Facts): Patient[] {
  return nodes.filter(({ state }) => isPresent(state))
}

type Judge = (node: Patient, name: string) => Finding | Finding[] | undefined

/** Makes a rule that judges each of some nodes by itself. */
export function forEach(select: (facts: Facts) => Patient[], judge: Judge): Rule {
  return (facts) =>
    select(facts).flatMap((patient) => {
      const node = nameOf(patient)
      return [judge(patient, node) ?? []].flat().map((finding) => ({ ...finding, node }))
    })
}

/** Returns the nodes by what they have, the largest group first. Those for which it is not known are left out. */
export function groupsOf(
  nodes: readonly Patient[],
  read: (node: Patient) => string | undefined,
): [string, Patient[]][] {
  const known = nodes.filter((node) => read(node) !== undefined)
  return [...Map.groupBy(known, (node) => read(node)!)].sort(([, a], [, b]) => b.length - a.length)
}
