/**
 * Plans the moves that give a job what placement would give it today: an even spread, few instances on one node, and
 * the nodes that it prefers. The instance that is worst off goes first, to the best node. Among equals it leaves the
 * fullest node for the emptiest, so that the same move serves the load, too.
 *
 * Each move lowers the sum of the job's scores or mends a constraint, so the moves come to an end.
 */
import { attributeOf } from '../placement/fit/attribute.ts'
import { brokenBy } from '../placement/fit/feasibility.ts'
import { affinityOf } from '../placement/fit/score.ts'
import type { Aim } from '../records/rebalance.ts'
import {
  Effort,
  isCooler,
  type Layout,
  type Service,
  type Site,
  type Slot,
  scoreAt,
  spreadScore,
  without,
} from './layout.ts'

interface Misplaced {
  readonly slot: Slot
  /** It is infinite where a constraint about the job's other instances does not hold. */
  readonly score: number
}

export class Repair {
  readonly effort = new Effort()
  readonly #layout: Layout
  readonly #aims: readonly Aim[]
  /** These are the values that the nodes have, by attribute. */
  readonly #values = new Map<string, readonly string[]>()

  constructor(layout: Layout, aims: readonly Aim[]) {
    this.#layout = layout
    this.#aims = aims
  }

  /** The slots are those of one job. */
  plan(service: Service, slots: readonly Slot[]): void {
    const layout = this.#layout
    // The last one of a site goes first, and to change a move is cheaper than to make another one.
    const inOrder = slots
      .filter((slot) => layout.mayMove(slot))
      .sort((a, b) => Number(layout.hasMoved(a)) - Number(layout.hasMoved(b)))
    const bySite = Map.groupBy(inOrder, ({ site }) => site)
    const bestAffinity = this.#bestAffinity(service)
    while (!this.#layout.isFull && !this.effort.isSpent) {
      const worst = this.#worstOf(bySite, bestAffinity)
      if (worst === undefined) return
      const { slot } = worst
      const { site } = slot
      const found = without(slot, () => this.#betterThan(worst))
      if (found !== undefined) this.#layout.move(slot, found.target, found.aim)
      const left = bySite.get(site)!
      left.pop()
      if (found === undefined || left.length === 0) bySite.delete(site)
    }
  }

  #worstOf(bySite: ReadonlyMap<Site, Slot[]>, bestAffinity: number): Misplaced | undefined {
    this.effort.spend(bySite.size)
    let worst: Misplaced | undefined
    for (const [site, slots] of bySite) {
      const slot = slots.at(-1)!
      const score = this.#scoreOf(slot, bestAffinity)
      if (score === undefined || (worst !== undefined && score < worst.score)) continue
      if (worst === undefined || score > worst.score || isCooler(worst.slot.site, site))
        worst = { slot, score }
    }
    return worst
  }

  /** Returns undefined if no node can be better. That spares most instances the search. */
  #scoreOf(slot: Slot, bestAffinity: number): number | undefined {
    const { service, site } = slot
    const { requirements, occupancy } = service.slotSearch
    const { constraints, spread } = requirements.spec
    const isBroken = () => brokenBy(requirements, site, occupancy) !== undefined
    if (constraints.length > 0 && without(slot, isBroken)) return Number.POSITIVE_INFINITY
    const mayImprove =
      occupancy.on(site.member) > 1 ||
      affinityOf(requirements, site) > bestAffinity ||
      spread.some(({ attribute }) => this.#isUneven(slot, attribute))
    return mayImprove ? scoreAt(service, site) : undefined
  }

  #isUneven({ service, site }: Slot, attribute: string): boolean {
    const { occupancy } = service.slotSearch
    const value = attributeOf(attribute, site.member, site.node)
    const here = value === undefined ? Number.POSITIVE_INFINITY : occupancy.at(attribute, value)
    if (here <= 1) return false
    const values = this.#valuesOf(attribute)
    this.effort.spend(values.length)
    return values.some((other) => occupancy.at(attribute, other) < here - 1)
  }

  #betterThan({ slot, score }: Misplaced): { target: Site; aim: Aim } | undefined {
    const { service, site } = slot
    const { spread, affinities } = service.job.spec
    const isBroken = score === Number.POSITIVE_INFINITY
    const spreadNow = isBroken ? score : spreadScore(service, site)
    let best = isBroken ? score : scoreAt(service, site)
    let found: { target: Site; aim: Aim } | undefined
    for (const target of this.#layout.sites) {
      if (best === 0 && spread.length + affinities.length === 0) break
      this.effort.spend(1)
      const there = scoreAt(service, target)
      if (there >= best) continue
      const aim = spreadScore(service, target) < spreadNow ? 'spread' : 'affinity'
      if (!this.#aims.includes(aim) || !this.#layout.takes(target, slot)) continue
      best = there
      found = { target, aim }
    }
    return found
  }

  #bestAffinity({ slotSearch: { requirements } }: Service): number {
    if (requirements.spec.affinities.length === 0) return 0
    const { sites } = this.#layout
    this.effort.spend(sites.length)
    const lowest = (best: number, site: Site) => Math.min(best, affinityOf(requirements, site))
    return sites.reduce(lowest, Number.POSITIVE_INFINITY)
  }

  #valuesOf(attribute: string): readonly string[] {
    const ofSite = ({ member, node }: Site) => attributeOf(attribute, member, node) ?? []
    const values = this.#values.get(attribute) ?? [...new Set(this.#layout.sites.flatMap(ofSite))]
    this.#values.set(attribute, values)
    return values
  }
}
