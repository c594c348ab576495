/** Says which rule of `neighbours` keeps an instance off a node. It is the same for all nodes. */
import type { Requirement } from '../../records/job/network.ts'
import type { Reason } from '../../records/reasons.ts'
import { conditionsOf, type Relation } from './relations.ts'

const verbs = {
  apart: 'stay apart from',
  together: 'run together with',
  spread: 'be spread evenly among',
} as const
const selectorMax = 120

export function brokenRule({ rule, owner: job }: Pick<Relation, 'rule' | 'owner'>): Reason {
  const { keep, attribute } = rule
  const selector = conditionsOf(rule)
    .map(describeCondition)
    .join(',')
    .slice(0, selectorMax)
    .toWellFormed()
  const selected = selector === '' ? 'all jobs of its folder' : `jobs with ${selector}`
  const message = `neighbours: ${job} must ${verbs[keep]} ${selected} (by ${attribute})`
  return { code: 'neighbour-rule', job, attribute, message }
}

function describeCondition({ key, operator, values }: Requirement): string {
  if (values === undefined) return operator === 'exists' ? key : `!${key}`
  return `${key}${operator === 'in' ? '=' : '!='}${values.join('|')}`
}
