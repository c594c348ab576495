/**
 * Chooses the instances on one node that stop so that a slot fits there. The lowest rank goes first: no victim has a
 * higher one than is needed. Then as few as possible go, and then those that have run for the shortest time.
 *
 * Where one victim is enough, the choice is the best there is. Otherwise it takes those that free most of what is
 * missing, and then spares each that turns out not to be needed. The fewest for four resources is a covering problem.
 */
import { compareText, type Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { amountOf, isKind, sharesIn } from '../../records/job/device-amounts.ts'
import { add, gpuMilliOf, type Resources, subtract } from '../../records/job/resources.ts'
import type { Placed } from '../state/placed.ts'
import { growthOf, useOf } from './use.ts'

export interface Victim {
  readonly placed: Placed
  /** Its priority, or 101 less if it is borrowed. */
  readonly rank: number
  readonly ranMs: Millis
}

export interface Shortfall {
  readonly need: Resources
  /** What is free on the node if no victim stops. */
  readonly free: Resources
  /** Whether the slot fits if so much is free. */
  fits(free: Resources): boolean
  /** Whether the victim may stop, if the others do. */
  mayJoin(victim: Victim, others: readonly Victim[]): boolean
}

/** Returns undefined if it does not help to stop any of the pool. */
export function chooseVictims(pool: readonly Victim[], short: Shortfall): Victim[] | undefined {
  if (short.fits(short.free)) return []
  const sorted = [...pool].sort(compareVictims)
  for (const rank of new Set(sorted.map((each) => each.rank))) {
    const open = sorted.filter((each) => each.rank <= rank)
    const chosen = short.fits(freeWithout(open, short))
      ? (gather(open, short) ?? gatherOnOneGpu(open, short))
      : undefined
    if (chosen !== undefined) return spareNeedless(chosen, short)
  }
  return undefined
}

function gather(pool: readonly Victim[], short: Shortfall): Victim[] | undefined {
  const chosen: Victim[] = []
  let { free } = short
  let open = pool
  while (chosen.length < limits.victimsPerSlot) {
    open = open.filter((each) => each !== chosen.at(-1) && short.mayJoin(each, chosen))
    if (open.length === 0) return undefined
    const last = open.find(({ placed }) => short.fits(add(free, placed.body.resources)))
    if (last !== undefined) return [...chosen, last]
    const next = mostUseful(open, short.need, free)
    chosen.push(next)
    free = add(free, next.placed.body.resources)
  }
  return undefined
}

/** A job may be able to spare the shares of one GPU, and not those that the search has picked from several. */
function gatherOnOneGpu(pool: readonly Victim[], short: Shortfall): Victim[] | undefined {
  const gpuOf = ({ placed }: Victim) =>
    Object.keys(placed.body.resources.devices ?? {}).find((key) => !isKind(key))
  for (const gpu of new Set(pool.flatMap((each) => gpuOf(each) ?? []))) {
    const chosen = gather(
      pool.filter((each) => (gpuOf(each) ?? gpu) === gpu),
      short,
    )
    if (chosen !== undefined) return chosen
  }
  return undefined
}

function mostUseful(open: readonly Victim[], need: Resources, free: Resources): Victim {
  const missing = growthOf(useOf(need), useOf(free))
  const worths = open.map(({ placed }) => {
    const has = useOf(placed.body.resources)
    let worth = hasDevicesFor(need, placed.body.resources) ? 0.5 : 0
    for (const each of ['cpu', 'memory', 'disk', 'gpu'] as const)
      if (missing[each] > 0) worth += Math.min(1, has[each] / missing[each])
    return worth
  })
  return open[worths.indexOf(Math.max(...worths))]!
}

/** The sums say nothing of devices, nor of GPUs whose free parts are too small. */
function hasDevicesFor(need: Resources, { devices }: Resources): boolean {
  if (gpuMilliOf(need) > 0 && sharesIn(devices) > 0) return true
  return Object.keys(need.devices ?? {}).some((kind) => amountOf(devices, kind) > 0)
}

function spareNeedless(chosen: readonly Victim[], short: Shortfall): Victim[] {
  let free = freeWithout(chosen, short)
  const dearestFirst = [...chosen].sort((a, b) => compareVictims(b, a))
  return dearestFirst.filter(({ placed }) => {
    const without = subtract(free, placed.body.resources)
    if (!short.fits(without)) return true
    free = without
    return false
  })
}

function freeWithout(victims: readonly Victim[], { free }: Shortfall): Resources {
  return victims.reduce((sum, { placed }) => add(sum, placed.body.resources), free)
}

function compareVictims(a: Victim, b: Victim): number {
  return a.rank - b.rank || a.ranMs - b.ranMs || compareText(a.placed.body.id, b.placed.body.id)
}

/** This is below the rank of any victim. */
export const noRank = -102

export function highestRank(victims: readonly Victim[]): number {
  return Math.max(noRank, ...victims.map(({ rank }) => rank))
}

/** Compares the victims on two nodes in the same order as those on one. The lesser harm comes first. */
export function compareHarm(a: readonly Victim[], b: readonly Victim[]): number {
  const ranMs = (victims: readonly Victim[]) => victims.reduce((sum, each) => sum + each.ranMs, 0)
  return highestRank(a) - highestRank(b) || a.length - b.length || ranMs(a) - ranMs(b)
}

export function causeOf(rank: number): 'borrowed' | 'priority' {
  return rank < 0 ? 'borrowed' : 'priority'
}
