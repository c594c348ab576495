/** Finds the jobs that an uninstall would leave without a job that they name in `needs` or `after`. */
interface ListedJob {
  readonly id: string
  readonly awaits?: readonly string[] | undefined
}

export function dependentsOf(own: readonly string[], all: readonly ListedJob[]): string[] {
  return all
    .filter(({ id, awaits = [] }) => !own.includes(id) && awaits.some((job) => own.includes(job)))
    .map(({ id }) => id)
}
