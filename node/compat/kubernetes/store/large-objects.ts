/** Limits the sum of the large objects, because every agent holds all of them. Sizes are those of the JSON. */
import { withCode } from '../objects/refusals.ts'

const mib = 1024 * 1024
export const largeBytes = mib / 4
/** Sealed, that is up to 85 MiB, which fits into the share of one node. A large helm release takes 0.8 MiB. */
export const largeBytesMax = 64 * mib
/** An object may always grow by this much, so that it can be labelled and deleted. */
const slackBytes = 4096
const advice = 'delete some, such as old helm revisions (helm upgrade --history-max)'

export class LargeObjects {
  #sum = 0

  /** A size is 0 if there is no such object. */
  replace(before: number, after: number): void {
    this.#sum += counted(after) - counted(before)
  }

  /** Throws 403 if an object cannot grow from `before` to `bytes`. */
  requireRoom(bytes: number, before: number): void {
    if (counted(bytes) <= counted(before) + slackBytes) return
    if (this.#sum + bytes - counted(before) <= largeBytesMax) return
    throw withCode(403, `there is no room for this object: ${this.#usage()}; ${advice}`)
  }

  warningsFor(bytes: number): string[] {
    const isNearlyFull = counted(bytes) > 0 && this.#sum >= 0.8 * largeBytesMax
    return isNearlyFull ? [`${this.#usage()}: ${advice}`] : []
  }

  #usage(): string {
    const used = Math.ceil(this.#sum / mib)
    return `objects above ${largeBytes / 1024} KiB take ${used} of ${largeBytesMax / mib} MiB`
  }
}

function counted(bytes: number): number {
  return bytes > largeBytes ? bytes : 0
}
