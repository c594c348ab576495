/**
 * Runs a flight record again. The same init and the same events at the same times must give the same effects, byte for
 * byte. It stops at the first step that gives others.
 */
import type { Seal } from '../../protocol/base/seal.ts'
import type { Value } from '../../protocol/base/value.ts'
import type { Effect, StoreWrite } from '../../protocol/contract/effect.ts'
import {
  canonicalForm,
  type Frame,
  type InitFrame,
  type StepFrame,
  sealName,
} from '../../protocol/contract/flight-record.ts'
import { type Core, createCore } from '../../protocol/core.ts'
import { type Difference, firstDifference } from './difference.ts'

export interface Replay {
  readonly self: string
  readonly name: string
  /** The steps that were read, up to the one that stopped the replay. */
  readonly steps: number
  /** Steps that could not be run, because the record does not have the beginning of their life. */
  readonly skipped: number
  /** Steps whose effects are in the record, and were compared. */
  readonly compared: number
  readonly fromMs: number
  readonly untilMs: number
  readonly lives: number
  readonly outcome: Outcome
}

export type Outcome =
  | { readonly type: 'same' }
  /** The record has the beginning of no life, so no step was run. */
  | { readonly type: 'headless' }
  | { readonly type: 'different'; readonly step: DifferentStep }
  /** The core threw an exception. `isKnown` is true if the record ends there, so it did so then as well. */
  | { readonly type: 'broke'; readonly step: StepFrame; readonly error: string; isKnown: boolean }

export interface DifferentStep {
  readonly frame: StepFrame
  readonly expected: readonly Value[]
  readonly actual: readonly Value[]
  readonly first: Difference
}

export function replay(frames: Iterable<Frame>): Replay {
  const player = new Player()
  for (const frame of frames) if (!player.play(frame)) break
  return player.result()
}

class Player {
  #init: InitFrame | undefined
  #journal: StoreWrite[] = []
  #core: Core | undefined
  readonly #seal = new RecordedSeal()
  #isHeadless = false
  #steps = 0
  #skipped = 0
  #compared = 0
  #lives = 0
  #fromMs: number | undefined
  #untilMs = 0
  #outcome: Outcome = { type: 'same' }
  /** The step that threw, as long as no frame has come after it. */
  #broken: Extract<Outcome, { type: 'broke' }> | undefined

  /** Plays the next frame. Returns false if the replay is over. */
  play(frame: Frame): boolean {
    if (this.#broken !== undefined) {
      // The recorded core went on after this step.
      this.#broken = { ...this.#broken, isKnown: false }
      return false
    }
    if (frame.type === 'init') this.#begin(frame)
    if (frame.type === 'journal') this.#journal.push(...frame.writes)
    return frame.type === 'step' ? this.#step(frame) : true
  }

  result(): Replay {
    const { self = '', node } = this.#init ?? {}
    return {
      self,
      name: node?.name ?? self,
      steps: this.#steps,
      skipped: this.#skipped,
      compared: this.#compared,
      fromMs: this.#fromMs ?? 0,
      untilMs: this.#untilMs,
      lives: this.#lives,
      outcome: this.#outcomeOfAll(),
    }
  }

  #outcomeOfAll(): Outcome {
    if (this.#broken !== undefined) return this.#broken
    const isUnplayed = this.#isHeadless && this.#skipped === this.#steps
    return isUnplayed ? { type: 'headless' } : this.#outcome
  }

  #begin(init: InitFrame): void {
    this.#init = init
    this.#journal = []
    this.#core = undefined
    this.#lives++
    this.#isHeadless = !init.complete
  }

  #step(frame: StepFrame): boolean {
    this.#steps++
    this.#fromMs ??= frame.now
    this.#untilMs = frame.now
    if (this.#isHeadless) {
      this.#skipped++
      return true
    }
    this.#seal.load(frame)
    let effects: readonly Effect[]
    try {
      this.#core ??= this.#createCore()
      effects = this.#core.step(frame.event, frame.now)
    } catch (error) {
      const isKnown = frame.effects === null
      this.#broken = { type: 'broke', step: frame, error: textOf(error), isKnown }
      return true
    }
    return frame.effects === null || this.#compare(frame, frame.effects, effects)
  }

  #createCore(): Core {
    const { config, self, seed, node, news, shareWeight } = this.#init!
    const init = { config, self, seed, node, seal: this.#seal, journal: this.#journal }
    return createCore({ ...init, shareWeight, ...(news && { news }) })
  }

  #compare(frame: StepFrame, then: readonly Effect[], now: readonly Effect[]): boolean {
    this.#compared++
    const expected = then.map(canonicalForm)
    const actual = now.map(canonicalForm)
    const first = firstDifference(expected, actual) ?? this.#seal.difference()
    if (first === undefined) return true
    this.#outcome = { type: 'different', step: { frame, expected, actual, first } }
    return false
  }
}

/** A seal without a key. It returns the recorded signatures, and rejects those that were rejected then. */
class RecordedSeal implements Seal {
  #signatures: readonly Uint8Array[] = []
  #used = 0
  #forged: readonly string[] = []

  load({ signatures, forged = [] }: StepFrame): void {
    this.#signatures = signatures
    this.#used = 0
    this.#forged = forged
  }

  sign(): Uint8Array {
    const signature = this.#signatures[this.#used] ?? new Uint8Array(64)
    this.#used++
    return signature
  }

  verify(author: string, bytes: Uint8Array, signature: Uint8Array): boolean {
    return this.#forged.length === 0 || !this.#forged.includes(sealName(author, bytes, signature))
  }

  difference(): Difference | undefined {
    const { length } = this.#signatures
    if (this.#used === length) return undefined
    return { path: 'signatures made', expected: length, actual: this.#used }
  }
}

function textOf(error: unknown): string {
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error)
}
