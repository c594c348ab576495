/** A host enforces the required `neighbours` rules against its own instances, so two stewards cannot race past them. */
import type { MemberId } from '../../base/id.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { folderOf } from '../../records/job/job-id.ts'
import { excludes, type NeighbourRule } from '../../records/job/neighbours.ts'
import type { NodeBody } from '../../records/node.ts'
import type { Reason } from '../../records/reasons.ts'
import { attributeOf } from '../fit/attribute.ts'
import { brokenRule } from './reason.ts'
import { type Jobs, selects } from './relations.ts'

type Slot = Pick<AllocationBody, 'job' | 'slot'>

interface HostFacts {
  readonly member: MemberId
  readonly node: NodeBody
  readonly jobs: Jobs
  /** The allocations of this node that have not ended. */
  runners(): Iterable<{ readonly body: Slot; readonly spec: JobSpec | undefined }>
}

export function refusalOfNeighbours(
  spec: JobSpec,
  wanted: Slot,
  host: HostFacts,
): Reason | undefined {
  if (spec.neighbours === undefined && !hasRules(host)) return undefined
  const here = specsBeside(wanted, host)
  const separates = (rule: NeighbourRule): boolean =>
    excludes(rule) && attributeOf(rule.attribute, host.member, host.node) !== undefined
  for (const rule of spec.neighbours ?? []) {
    const isHere = here.some((other) => selects(rule, other))
    if (isHere ? separates(rule) : needsOtherOnHost(rule, spec))
      return brokenRule({ rule, owner: spec.id })
  }
  for (const { id: owner, neighbours } of here) {
    const rule = neighbours?.find((each) => separates(each) && selects(each, spec))
    if (rule !== undefined) return brokenRule({ rule, owner })
  }
  return undefined
}

/** The rules of a deleted job hold until its instances have ended. */
function hasRules({ jobs, runners }: HostFacts): boolean {
  if (jobs.hasNeighbourRules) return true
  for (const { spec } of runners()) if (spec?.neighbours !== undefined) return true
  return false
}

/** An instance may start beside the one that it replaces. */
function specsBeside({ job, slot }: Slot, { runners, jobs }: HostFacts): JobSpec[] {
  const specs = [...runners()]
    .filter(
      ({ body }) =>
        folderOf(body.job) === folderOf(job) && (body.job !== job || body.slot !== slot),
    )
    .flatMap(({ body, spec }) => jobs.job(body.job)?.spec ?? spec ?? [])
  return [...new Set(specs)]
}

function needsOtherOnHost(rule: NeighbourRule, spec: JobSpec): boolean {
  const isForHost = rule.attribute === 'node.id' || rule.attribute === 'node.name'
  return rule.keep === 'together' && rule.weight === undefined && isForHost && !selects(rule, spec)
}
