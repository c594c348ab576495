/**
 * Plans the moves that make the nodes about equally full. A node is in order while its load is within the tolerance
 * around that of the cluster. The fullest node gives the instance that brings itself and one of the emptiest nodes
 * nearest to that. So large instances go first, and few are needed. No move makes the spread or the affinities of its
 * job worse.
 *
 * Each move lowers the sum of what the nodes are off, so the moves come to an end.
 */
import { lowerBound } from '../base/list.ts'
import { add, gpuMilliOf, subtract } from '../records/job/resources.ts'
import {
  Effort,
  full,
  isCooler,
  type Layout,
  loadOf,
  type Site,
  type Slot,
  scoreAt,
  without,
} from './layout.ts'

/** Nodes differ in size, so the emptiest one that takes an instance need not gain most by it. */
const targetsCompared = 4
/** A move is not worth a restart if it gains less than this part of what it carries. */
const leastGainPart = 8

interface Step {
  readonly slot: Slot
  readonly target: Site
  readonly gain: number
  /** The load of the target grows by so much. */
  readonly size: number
}

export class Levelling {
  readonly effort = new Effort()
  readonly #layout: Layout
  readonly #tolerance: number

  constructor(layout: Layout, tolerancePercent: number) {
    this.#layout = layout
    this.#tolerance = (tolerancePercent * full) / 100
  }

  plan(): void {
    const layout = this.#layout
    const givers = layout.sites.filter(({ load }) => load > layout.load)
    while (givers.length > 0 && !layout.isFull && !this.effort.isSpent) {
      const giver = givers.pop()!
      const step = this.#bestStepFrom(giver)
      if (step === undefined) continue
      layout.move(step.slot, step.target, 'load')
      const at = lowerBound(givers, (other) => isCooler(other, giver))
      if (giver.load > layout.load) givers.splice(at, 0, giver)
    }
  }

  #bestStepFrom(giver: Site): Step | undefined {
    let best: Step | undefined
    for (const slot of giver.slots) {
      // GPUs are packed, so that whole machines stay free for the slots that need many.
      if (gpuMilliOf(slot.placed.body.resources) > 0 || !this.#layout.mayMove(slot)) continue
      for (const step of without(slot, () => this.#stepsOf(slot)))
        if (best === undefined || this.#compare(step, best) > 0) best = step
    }
    return best
  }

  /** Another target for a planned move costs nothing, so that comes first. */
  #compare(a: Step, b: Step): number {
    const isFree = ({ slot }: Step) => Number(this.#layout.hasMoved(slot))
    return isFree(a) - isFree(b) || a.gain - b.gain || b.size - a.size
  }

  #stepsOf(slot: Slot): Step[] {
    const { service, site, placed } = slot
    const { resources } = placed.body
    const left = loadOf(subtract(site.taken, resources), site.node.capacity)
    const relief = this.#offBy(site.load) - this.#offBy(left)
    const score = scoreAt(service, site)
    const steps: Step[] = []
    for (const target of this.#layout.sites) {
      const isInOrder = this.#offBy(target.load) === 0
      if (target.load >= this.#layout.load || (relief <= 0 && isInOrder)) break
      this.effort.spend(1)
      const load = loadOf(add(target.taken, resources), target.node.capacity)
      const gain = relief + this.#offBy(target.load) - this.#offBy(load)
      const size = load - target.load
      if (gain <= 0 || gain * leastGainPart < size || scoreAt(service, target) > score) continue
      if (this.#layout.strandsGpus(target, slot)) continue
      if (this.#layout.takes(target, slot)) steps.push({ slot, target, gain, size })
      if (steps.length === targetsCompared) break
    }
    return steps
  }

  /** Returns how far the load is beyond the tolerance. */
  #offBy(load: number): number {
    return Math.max(0, Math.abs(load - this.#layout.load) - this.#tolerance)
  }
}
