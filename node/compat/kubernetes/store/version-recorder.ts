/** Persists the versions that only this agent knows, before a client sees them. Concurrent reads share a write. */

import { stampAt } from '../../../../protocol/base/id.ts'
import { within } from '../../../base/within.ts'
import { fromCore } from '../../../http/problem.ts'
import { shownVersionsOf } from './shown-versions.ts'
import type { State } from './state.ts'
import { type Floor, floorDocumentOf, raiseFloors } from './version-floors.ts'

const documentsPerWrite = 16
/** An agent with a stalled disk still serves reads. */
const longestWaitMs = 5000

interface Write {
  readonly done: Promise<void>
  /** Resolves when the write has ended in any way, or is overdue. */
  readonly waited: Promise<void>
}

export class VersionRecorder {
  readonly #state: () => State
  #write: Write | undefined

  constructor(state: () => State) {
    this.#state = state
  }

  /** Never rejects. The controller in version-sharing.ts repeats and reports a failed write. */
  async beforeSend(): Promise<void> {
    // A write that is under way may lack the caller's versions.
    await this.#write?.waited
    await this.#begin()?.waited
  }

  async record(): Promise<void> {
    await this.#begin()?.done
  }

  #begin(): Write | undefined {
    if (this.#write !== undefined) return this.#write
    const state = this.#state()
    const { unshared } = shownVersionsOf(state.backend.view())
    if (unshared.size === 0 || !state.backend.ready()) return undefined
    // An older agent would report concurrent writes as a conflict.
    if (state.olderNode('hasNeighbours')) return undefined
    const done = this.#writeAll(unshared).finally(() => {
      this.#write = undefined
    })
    this.#write = { done, waited: within(done, longestWaitMs, () => {}).catch(() => {}) }
    return this.#write
  }

  async #writeAll(unshared: Map<string, Floor>): Promise<void> {
    const due = [...Map.groupBy(unshared.values(), ({ key }) => floorDocumentOf(key))]
    while (due.length > 0) {
      const batch = due.splice(0, documentsPerWrite)
      const { backend, view, now } = this.#state()
      const latest = stampAt(now + backend.config.maxClockDriftMs)
      const documents = batch.flatMap(([name, floors]) => raiseFloors(view, name, floors, latest))
      if (documents.length > 0) {
        const reply = await backend.request({
          type: 'write-together',
          documents,
          steps: [],
          isRewording: false,
          copies: 1,
        })
        if (!reply.ok) throw fromCore(reply.problem)
      }
      for (const floor of batch.flatMap(([, floors]) => floors))
        if (unshared.get(floor.key) === floor) unshared.delete(floor.key)
    }
  }
}
