/**
 * Measures how the instances of a service follow the steps of its load. It knows the true rate, which no steward does.
 */
import { clamp } from '../../protocol/base/integer.ts'
import type { TrafficShape } from '../scenario/workload-shape.ts'

interface Moment {
  readonly rate: number
  readonly count: number
  /** How many instances answer, for each ingress. */
  readonly serving: readonly number[]
}

/** The count may be off by the tolerance of a tenth, and chance adds to the requests of a few seconds. */
const margin = 0.15

export class Following {
  /** The longest time from a step of the load until the instances were right, and stayed so until the next step. */
  slowestUs: number | undefined
  /** How often the count has changed in the other direction than the load last did. */
  flaps = 0
  readonly #shape: TrafficShape
  #last: Moment | undefined
  #step = { atUs: 0, direction: 0 }

  constructor(shape: TrafficShape) {
    this.#shape = shape
  }

  note(moment: Moment, nowUs: number): void {
    const { rate, count } = this.#last ?? moment
    this.#last = moment
    if (moment.rate !== rate) this.#step = { atUs: nowUs, direction: Math.sign(moment.rate - rate) }
    if (this.#step.direction === 0) return
    if (Math.sign(moment.count - count) === -this.#step.direction) this.flaps++
    const [least, most] = this.#rightFor(moment.rate) ?? []
    if (least === undefined) return
    const isRight = moment.serving.every((each) => each >= least && each <= most!)
    if (!isRight) this.slowestUs = Math.max(this.slowestUs ?? 0, nowUs - this.#step.atUs)
  }

  /** Returns undefined if no target says how many instances a rate needs. */
  #rightFor(rate: number): [number, number] | undefined {
    const { autoscale, serves } = this.#shape
    const { min, max, requests, query, cpu, memory } = autoscale
    const shares = [cpu, memory].map((percent) => percent && (serves * percent) / 100)
    const targets = [requests, query?.target, ...shares].filter((each) => each !== undefined)
    if (targets.length === 0) return undefined
    const instances = rate / Math.min(...targets)
    const bounded = (factor: number) => clamp(Math.ceil(instances * factor), min, max)
    return [bounded(1 / (1 + margin)), bounded(1 + margin)]
  }
}
