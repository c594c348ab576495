/** The times in which each of two candidates acted as the leader, and whether they overlap. */

interface Term {
  /** The index of the candidate, which is also that of its machine. */
  readonly candidate: number
  readonly from: number
  to: number
}

export class Terms {
  readonly #all: Term[] = []
  readonly #open = new Map<number, Term>()

  /** The candidate acted as the leader between these times. It extends its open term, or begins one. */
  leads(candidate: number, from: number, to: number): void {
    const open = this.#open.get(candidate)
    if (open !== undefined) {
      open.to = to
      return
    }
    const term: Term = { candidate, from, to }
    this.#open.set(candidate, term)
    this.#all.push(term)
  }

  end(candidate: number): void {
    this.#open.delete(candidate)
  }

  get leaders(): number[] {
    return [...this.#open.keys()]
  }

  /** For each change of the leader, the milliseconds without one. A negative number is a time with two leaders. */
  gaps(): number[] {
    const sorted = this.#all.toSorted((a, b) => a.from - b.from)
    return sorted.flatMap((term, i) => {
      const rivals = sorted.slice(0, i).filter(({ candidate }) => candidate !== term.candidate)
      const gap = term.from - Math.min(term.to, Math.max(...rivals.map(({ to }) => to)))
      const isChange = i > 0 && sorted[i - 1]!.candidate !== term.candidate
      const overlaps = rivals.some(({ to }) => to > term.from)
      return isChange || overlaps ? [gap] : []
    })
  }
}

/** Two programs that elect a leader. */
export interface Pair {
  readonly name: string
  readonly terms: Terms
  /** How long a candidate waits for a lease that is not renewed. */
  readonly leaseMs: number
  start(): Promise<void>
  /** Whether one leads, and the other one could take over. */
  isSettled(): Promise<boolean>
  stop(): Promise<void>
}
