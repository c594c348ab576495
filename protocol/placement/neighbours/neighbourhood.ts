/** Judges nodes by the `neighbours` rules of one job. Its own instances come from the `Occupancy` of the search. */
import type { MemberId, Millis } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import { isEnded, isLive } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'
import { attributeOf } from '../fit/attribute.ts'
import { isMisplaced, type NeighbourNeeds } from '../fit/feasibility.ts'
import type { Occupancy } from '../fit/occupancy.ts'
import type { Job } from '../job/job.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import { brokenRule } from './reason.ts'
import { type Relation, relationsOf } from './relations.ts'

interface Sources {
  readonly job: Job
  readonly inventory: Inventory
  readonly context: Pick<PlacementContext, 'present' | 'stateOf'>
  readonly now: Millis
}

/** Undefined if no rule concerns the job. */
export function neighbourhoodOf(sources: Sources): NeighbourNeeds | undefined {
  const relations = relationsOf(sources.job, sources.inventory)
  if (relations.length === 0) return undefined
  const rules = relations.map((relation) => new CountedRule(relation, sources))
  return {
    refusalOf: (member, own) => rules.find((each) => !each.allows(member, own))?.reason,
    penaltyOf: (member, own) => rules.reduce((sum, each) => sum + each.penaltyOf(member, own), 0),
  }
}

class CountedRule {
  readonly reason: Reason
  readonly #relation: Relation
  readonly #sources: Sources
  /** By domain: the instances of other jobs. */
  readonly #counts = new Map<string, number>()
  #domains: readonly string[] | undefined

  constructor(relation: Relation, sources: Sources) {
    this.reason = brokenRule(relation)
    this.#relation = relation
    this.#sources = sources
    for (const { id } of relation.others)
      for (const { member, body } of sources.inventory.allocationsOf(id)) {
        const counts = relation.rule.keep === 'apart' ? !isEnded(body.state) : isLive(body.state)
        const domain = counts && this.#mayRunTasks(member) ? this.#domainOf(member) : undefined
        if (domain !== undefined) this.#counts.set(domain, (this.#counts.get(domain) ?? 0) + 1)
      }
  }

  allows(member: MemberId, own: Occupancy): boolean {
    const { rule, countsOwn } = this.#relation
    if (rule.weight !== undefined) return true
    const domain = this.#domainOf(member)
    if (rule.keep === 'apart') return domain === undefined || this.#countIn(domain, own) === 0
    if (rule.keep === 'spread') return this.#isEven(domain, own)
    const isFirst = countsOwn && this.#counts.size + own.valuesOf(rule.attribute).size === 0
    return domain !== undefined && (isFirst || this.#countIn(domain, own) > 0)
  }

  penaltyOf(member: MemberId, own: Occupancy): number {
    const { keep, weight = 0 } = this.#relation.rule
    const domain = this.#domainOf(member)
    const count = domain === undefined ? 0 : this.#countIn(domain, own)
    return weight * (keep === 'together' ? Number(count === 0) : count)
  }

  /** A node without the attribute is used only if no node has it. */
  #isEven(domain: string | undefined, own: Occupancy): boolean {
    const { rule, countsOwn } = this.#relation
    this.#domains ??= this.#openDomains()
    if (domain === undefined) return this.#domains.length === 0
    const least = this.#countIn(domain, own) + Number(countsOwn) - (rule.maxSkew ?? 1)
    return least <= 0 || this.#domains.every((each) => this.#countIn(each, own) >= least)
  }

  /** A domain that cannot take the job would block all others. */
  #openDomains(): string[] {
    const { job, inventory, context } = this.#sources
    const isOpen = (member: MemberId): boolean =>
      !inventory.isDraining(member) &&
      !inventory.isCordoned(member) &&
      !isMisplaced(job.spec, member, inventory.node(member))
    const members = context.present().filter(isOpen)
    return [...new Set(members.flatMap((member) => this.#domainOf(member) ?? []))]
  }

  #countIn(domain: string, own: Occupancy): number {
    const { rule, countsOwn } = this.#relation
    return (this.#counts.get(domain) ?? 0) + (countsOwn ? own.at(rule.attribute, domain) : 0)
  }

  #domainOf(member: MemberId): string | undefined {
    const node = this.#sources.inventory.node(member)
    return node && attributeOf(this.#relation.rule.attribute, member, node)
  }

  /** The tasks of a node continue while its agent restarts. */
  #mayRunTasks(member: MemberId): boolean {
    const { context, inventory, now } = this.#sources
    return isPresent(context.stateOf(member)) || (inventory.node(member)?.awayUntil ?? 0) > now
  }
}
