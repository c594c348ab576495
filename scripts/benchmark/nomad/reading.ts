/** What a measure yields, and the sizes that it works with. */

export interface Reading {
  readonly name: string
  readonly value: number
  /** More is better for a rate, such as `jobs/s`. Less is better for everything else. */
  readonly unit: string
  readonly note?: string | undefined
}

export type Readings = AsyncGenerator<Reading>

export function reading(name: string, value: number, unit: string, note?: string): Reading {
  return { name, value, unit, note }
}

export const fullSizes = {
  restSeconds: 10,
  /** The wait after the last instance of a service has started, so that the start is not measured as rest. */
  calmSeconds: 15,
  repeats: 15,
  instances: 200,
  batchJobs: 300,
  submissions: 2000,
  stored: [1000, 10_000],
  unplaceable: [1000],
  limitMinutes: 20,
}

export type Sizes = typeof fullSizes

export const quickSizes: Sizes = {
  restSeconds: 2,
  calmSeconds: 0,
  repeats: 3,
  instances: 6,
  batchJobs: 6,
  submissions: 64,
  stored: [50],
  unplaceable: [50],
  limitMinutes: 10,
}
