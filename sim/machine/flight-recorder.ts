/**
 * Records the lives of a simulated member, as node/cluster/recorder.ts records those of an agent. If a life began warm,
 * with what another core knew, there is no journal at its beginning. Such a record can be read, but not run again.
 */
import { closeSync, openSync, writeSync } from 'node:fs'
import type { Millis } from '../../protocol/base/id.ts'
import { limits } from '../../protocol/base/limits.ts'
import type { Effect } from '../../protocol/contract/effect.ts'
import type { Event } from '../../protocol/contract/event.ts'
import {
  encodeSafely,
  type Frame,
  framesOfStart,
  type SealNotes,
  type StepFrame,
  stepFrame,
  watchedSeal,
} from '../../protocol/contract/flight-record.ts'
import type { SimulatedInit } from '../../protocol/quiet/quiet-core.ts'

interface Step {
  readonly now: Millis
  readonly event: Event
  readonly notes: SealNotes
}

export class FlightRecorder {
  readonly file: string
  readonly #descriptor: number
  #bytesLeft: number = limits.recordFileBytes
  #current: Step | undefined

  constructor(file: string) {
    this.file = file
    this.#descriptor = openSync(file, 'w')
  }

  /** Records the start of a life. Returns the init with a seal that records signatures. */
  begin(init: SimulatedInit): SimulatedInit {
    const { config, self, seed, node, seal, journal, like, shareWeight } = init
    this.#endStep(null)
    const writes = like === undefined ? [...journal] : undefined
    const life = { config, self, seed, node, ...(shareWeight !== undefined && { shareWeight }) }
    for (const frame of framesOfStart(life, writes)) this.#write(frame)
    return { ...init, seal: watchedSeal(seal, () => this.#current?.notes) }
  }

  onEvent(event: Event, now: Millis): void {
    this.#current = { event, now, notes: { signatures: [], forged: [] } }
  }

  onStepped(effects: readonly Effect[]): void {
    this.#endStep(effects)
  }

  /** Ends the record. If the last step threw, it has no effects. */
  close(): void {
    this.#endStep(null)
    closeSync(this.#descriptor)
  }

  #endStep(effects: StepFrame['effects']): void {
    if (this.#current !== undefined) this.#write(stepFrame(this.#current, effects))
    this.#current = undefined
  }

  #write(frame: Frame): void {
    if (this.#bytesLeft <= 0) return
    const bytes = encodeSafely(frame)
    this.#bytesLeft -= bytes.length
    writeSync(this.#descriptor, bytes)
    if (this.#bytesLeft <= 0) writeSync(this.#descriptor, encodeSafely({ type: 'full' }))
  }
}
