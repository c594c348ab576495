/** The results of the last writes at this agent. A watch replays those that came after its list. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import type { Held, Resource } from '../kinds/resource.ts'

const writesMax = 128
/** A larger object is not kept, so a watch gets only its last state. */
const objectBytesMax = 16 * 1024

export interface RecentWrite {
  readonly resource: Resource
  readonly key: string
  /** It is undefined if the object is gone. */
  readonly held: Held | undefined
  readonly stamp: Stamp
}

export class RecentWrites {
  readonly #writes: RecentWrite[] = []
  #count = 0

  /** The number of all writes so far, which serves as a position. */
  get count(): number {
    return this.#count
  }

  add(write: RecentWrite): void {
    if (write.held && JSON.stringify(write.held.object).length > objectBytesMax) return
    this.#count++
    if (this.#writes.push(write) > writesMax) this.#writes.shift()
  }

  between(from: number, to: number, { apiVersion, plural }: Resource): RecentWrite[] {
    const dropped = this.#count - this.#writes.length
    return this.#writes
      .slice(Math.max(0, from - dropped), Math.max(0, to - dropped))
      .filter(({ resource }) => resource.apiVersion === apiVersion && resource.plural === plural)
  }
}
