/** Makes the plan of a rebalance: first what jobs ask for (repair.ts), and then an even load (level.ts). */
import type { JobId, MemberId } from '../base/id.ts'
import { clamp } from '../base/integer.ts'
import { limits } from '../base/limits.ts'
import type { RebalancePlan } from '../contract/rebalance.ts'
import type { Job } from '../placement/job/job.ts'
import { failureCountsOf } from '../placement/search/failed-nodes.ts'
import { isLive } from '../records/allocation.ts'
import type { RebalanceOptions } from '../records/rebalance.ts'
import { Layout, percentOf, type Scope, type Service, type Site, type Slot } from './layout.ts'
import { Levelling } from './level.ts'
import { settledOf, whyItStays, whyNotNow } from './movable.ts'
import { Repair } from './repair.ts'
import { isOpen, type Sources } from './sources.ts'

export function openMembers(sources: Sources): MemberId[] {
  return sources.present().filter((member) => isOpen(member, sources))
}

export function parallelFor(members: number): number {
  return clamp(Math.floor(members / 10), 4, limits.rebalanceParallel)
}

export function planRebalance(
  options: RebalanceOptions,
  sources: Sources,
  scope: Scope = { members: openMembers(sources) },
): RebalancePlan {
  const { only = ['spread', 'affinity', 'load'], maxMoves = limits.rebalanceMoves } = options
  const layout = new Layout(scope, maxMoves, sources)
  const loads = layout.sites.map((site) => ({ site, before: site.load })).reverse()
  const { services, staying, instances } = takeStock(layout, options, sources)
  const repair = new Repair(layout, only)
  const levelling = new Levelling(layout, options.tolerance)
  // A move for the load may make the room that a job has lacked.
  for (let planned = -1; planned < layout.changes;) {
    planned = layout.changes
    if (only.some((aim) => aim !== 'load'))
      for (const [service, slots] of services) repair.plan(service, slots)
    if (only.includes('load')) levelling.plan()
  }
  return {
    moves: layout.moves,
    parallel: options.parallel ?? parallelFor(sources.present().length),
    instances,
    load: percentOf(layout.load),
    nodes: loads.map(({ site, before }) => {
      return { member: site.member, before: percentOf(before), after: percentOf(site.load) }
    }),
    staying: [...staying].map(([reason, of]) => ({ reason, ...of })),
    isPartial: layout.isFull || repair.effort.isSpent || levelling.effort.isSpent,
  }
}

/** Puts the instances that may move on their sites, and counts the others by the reason why they stay. */
function takeStock(layout: Layout, options: RebalanceOptions, sources: Sources) {
  const { inventory } = sources
  const siteOf = new Map(layout.sites.map((site) => [site.member, site]))
  const services = new Map<Service, Slot[]>()
  const staying = new Map<string, { instances: number; jobs: JobId[] }>()
  let instances = 0
  for (const id of inventory.placedJobIds()) {
    const job = inventory.job(id)
    if (job === undefined || job.spec.type === 'system') continue
    const here = inventory
      .allocationsOf(id)
      .filter(({ member, body }) => isLive(body.state) && siteOf.has(member)).length
    instances += here
    if (here === 0 || !isChosen(id, options)) continue
    const { slots = [], reason } = movableOf(job, siteOf, options, sources)
    for (const slot of slots) slot.site.slots.add(slot)
    if (slots.length > 0) services.set(slots[0]!.service, slots)
    if (slots.length === here) continue
    const of = staying.get(reason) ?? { instances: 0, jobs: [] }
    of.instances += here - slots.length
    of.jobs.push(id)
    staying.set(reason, of)
  }
  return { services, staying, instances }
}

function isChosen(id: JobId, { jobs }: RebalanceOptions): boolean {
  return jobs?.some((name) => (name.endsWith('/') ? id.startsWith(name) : id === name)) ?? true
}

/** The reason is about the instances that are not among the slots. */
function movableOf(
  job: Job,
  siteOf: ReadonlyMap<MemberId, Site>,
  options: RebalanceOptions,
  sources: Sources,
): { slots?: Slot[]; reason: string } {
  const stays = whyItStays(job, options)
  if (stays !== undefined) return { reason: stays }
  const facts = sources.factsOf(job)
  const notNow = whyNotNow(facts)
  if (notNow !== undefined) return { reason: notNow }
  const failures = failureCountsOf(job, sources.inventory.allocationsOf(job.id))
  const service = { ...facts, failures }
  const slots = settledOf(facts, sources).flatMap((placed) => {
    const site = siteOf.get(placed.member)
    return site === undefined ? [] : { service, placed, site, origin: site }
  })
  return { slots, reason: 'the instance is not stable, or its volume has failed to move' }
}
