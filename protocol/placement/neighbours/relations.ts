/** Finds the jobs that `neighbours` rules connect. Indexes keep that independent of the number of other jobs. */
import type { JobId } from '../../base/id.ts'
import { remembered } from '../../base/remembered.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { folderOf } from '../../records/job/job-id.ts'
import { meets, policyLabelsOf, requirementsOf } from '../../records/job/label-match.ts'
import { excludes, type NeighbourRule } from '../../records/job/neighbours.ts'
import type { Requirement } from '../../records/job/network.ts'
import type { Job } from '../job/job.ts'
import type { Inventory } from '../state/inventory.ts'
import { byTerms, type IndexKind, type TermIndex } from '../state/job-index.ts'

export interface Relation {
  readonly rule: NeighbourRule
  /** The job that has the rule. */
  readonly owner: JobId
  /** The other jobs whose instances count. */
  readonly others: readonly Job[]
  readonly countsOwn: boolean
}

export type Jobs = Pick<Inventory, 'hasNeighbourRules' | 'index' | 'job' | 'runsOf'>

export const conditionsOf = remembered(
  ({ labels = {}, match = [] }: NeighbourRule): Requirement[] => [
    ...requirementsOf(labels),
    ...match,
  ],
)

const byLabel = byTerms(({ spec }) => termsOfJob(spec))
const byRule = byTerms(({ id, spec }) => [
  ...new Set(spec.neighbours?.flatMap((rule) => termsOfRule(id, rule))),
])
const none: readonly Relation[] = []

/** The job must be in the folder of the rule. */
export function selects(rule: NeighbourRule, spec: JobSpec): boolean {
  return meets(policyLabelsOf(spec), conditionsOf(rule))
}

/** The rules that decide where the job goes: its own, and the required anti-affinities of others to it. */
export function relationsOf(job: Job, jobs: Jobs): readonly Relation[] {
  const { id, spec } = job
  if (spec.neighbours === undefined && !jobs.hasNeighbourRules) return none
  const own = (spec.neighbours ?? []).map((rule) => ({
    rule,
    owner: id,
    others: selectedBy(id, rule, jobs),
    countsOwn: selects(rule, spec),
  }))
  return [...own, ...rulesAbout(job, jobs).filter(({ rule }) => excludes(rule))]
}

/** Whether the steward of another job reads the allocations of this one. */
export function isReadByOthers(job: Job, jobs: Jobs): boolean {
  if (!jobs.hasNeighbourRules) return false
  const bindsOthers = (rule: NeighbourRule): boolean =>
    excludes(rule) && selectedBy(job.id, rule, jobs).length > 0
  return rulesAbout(job, jobs).length > 0 || (job.spec.neighbours?.some(bindsOthers) ?? false)
}

function selectedBy(owner: JobId, rule: NeighbourRule, jobs: Jobs): Job[] {
  return lookUp(byLabel, termsOfRule(owner, rule), jobs).filter(
    ({ id, spec }) => id !== owner && selects(rule, spec),
  )
}

function rulesAbout({ id, spec }: Job, jobs: Jobs): Relation[] {
  return lookUp(byRule, termsOfJob(spec), jobs).flatMap((other) =>
    (other.spec.neighbours ?? [])
      .filter((rule) => other.id !== id && selects(rule, spec))
      .map((rule) => ({ rule, owner: other.id, others: [other], countsOwn: false })),
  )
}

/** The runs of a schedule are in no index. */
function lookUp(kind: IndexKind<TermIndex>, terms: readonly string[], jobs: Jobs): Job[] {
  const ids = terms.flatMap((term) => jobs.index(kind).idsWith(term))
  return [...new Set(ids.flatMap((id) => [jobs.job(id)!, ...jobs.runsOf(id)]))]
}

function termsOfJob(spec: JobSpec): string[] {
  const folder = folderOf(spec.id)
  const labels = Object.entries(policyLabelsOf(spec))
  return [folder, ...labels.map(([key, value]) => `${folder} ${key}=${value}`)]
}

/** Every job that the rule selects has one of these terms. */
function termsOfRule(owner: JobId, rule: NeighbourRule): string[] {
  const folder = folderOf(owner)
  const anchor = conditionsOf(rule).find(({ operator }) => operator === 'in')
  return anchor?.values?.map((value) => `${folder} ${anchor.key}=${value}`) ?? [folder]
}
