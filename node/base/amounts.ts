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
