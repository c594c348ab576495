/** Metrics with the same labels, which are filled anew for each answer from one list of things. */
import { Counter, Gauge, type Registry } from 'prom-client'

export type Labels = { readonly [name: string]: string | number }

export interface Figure<T> {
  readonly name: string
  readonly help: string
  /** It only grows, until what it counts begins anew. */
  readonly isCounter?: true
  /** Undefined where the thing has no such figure. */
  read(thing: T): number | undefined
}

export class Family<T> {
  readonly #labelsOf: (thing: T) => Labels
  readonly #metrics: readonly { readonly figure: Figure<T>; readonly metric: Counter | Gauge }[]

  constructor(
    registry: Registry,
    labelNames: readonly string[],
    labelsOf: (thing: T) => Labels,
    figures: readonly Figure<T>[],
  ) {
    this.#labelsOf = labelsOf
    this.#metrics = figures.map((figure) => {
      const { name, help, isCounter } = figure
      const definition = { name: `starling_${name}`, help, labelNames, registers: [registry] }
      return { figure, metric: isCounter ? new Counter(definition) : new Gauge(definition) }
    })
  }

  fill(things: readonly T[]): void {
    for (const { metric } of this.#metrics) metric.reset()
    for (const thing of things) {
      const labels = this.#labelsOf(thing)
      for (const { figure, metric } of this.#metrics) {
        const amount = figure.read(thing)
        if (amount !== undefined) metric.inc(labels, amount)
      }
    }
  }
}
