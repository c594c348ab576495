/** CPU and memory, as tasks use them or ask for them. */

export interface Amounts {
  /** Millicores. */
  readonly cpu: number
  /** MiB. */
  readonly memory: number
}

export function sumAmounts(all: readonly Amounts[]): Amounts {
  const total = (of: keyof Amounts) => all.reduce((total, each) => total + each[of], 0)
  return { cpu: total('cpu'), memory: total('memory') }
}

/** Adds up limits, of which 0 is unlimited and undefined is unknown. */
export function sumLimits(limits: readonly (number | undefined)[]): number | undefined {
  if (limits.includes(0)) return 0
  return limits.every((each) => each !== undefined) ? limits.reduce((a, b) => a + b, 0) : undefined
}

interface TimedAmounts extends Amounts {
  readonly at: number
}

/** Adds up the samples that have the same time. The oldest comes first. */
export function sumByTime(samples: readonly TimedAmounts[]): TimedAmounts[] {
  const times = [...Map.groupBy(samples, ({ at }) => at)].sort(([a], [b]) => a - b)
  return times.map(([at, same]) => ({ at, ...sumAmounts(same) }))
}
