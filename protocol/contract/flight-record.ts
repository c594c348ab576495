/**
 * A flight record has the init of a core and then every step with its effects. So an incident can be run again, and
 * what comes of it can be compared with what came of it then. It is a row of frames, each of canonical bytes after
 * its length in four bytes.
 *
 * The private key is not in it. Instead, each step has the signatures that were made in it, and the names of those
 * that it found to be wrong. A record that was kept in memory for a crash has no effects. If its agent had run for a
 * while, it has only the last steps, and no journal to start from.
 */
import { decodeCanonical, encodeCanonical, hexOf } from '../base/bytes.ts'
import type { Config } from '../base/config.ts'
import { hashText, hex32 } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import {
  anything,
  boolean,
  bytes,
  check,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  type Schema,
  text,
  union,
} from '../base/schema.ts'
import type { Seal } from '../base/seal.ts'
import type { Value } from '../base/value.ts'
import type { NodeBody } from '../records/node.ts'
import type { Effect, StoreWrite } from './effect.ts'
import type { Event } from './event.ts'

/** Raised when older readers would misread the record. */
export const recordVersion = 2

/** A life of the core begins. After a restart there is another one in the same record. */
export interface InitFrame {
  readonly type: 'init'
  readonly version: number
  readonly config: Config
  readonly self: MemberId
  readonly seed: number
  readonly node: NodeBody
  readonly news?: 'all'
  readonly shareWeight?: number
  /** False if the journal and the first steps are missing. */
  readonly complete: boolean
}

/** A part of the journal that the core was made from. */
interface JournalFrame {
  readonly type: 'journal'
  readonly writes: readonly StoreWrite[]
}

export interface StepFrame {
  readonly type: 'step'
  readonly now: Millis
  readonly event: Event
  /** Those that were made in the step, in order. */
  readonly signatures: readonly Uint8Array[]
  /** The names (see `sealName`) of signatures that were not their author's. */
  readonly forged?: readonly string[]
  /** null if they were not kept, or if the step did not come to its end. */
  readonly effects: readonly Effect[] | null
}

/** The record has reached its largest size and ends here. */
interface FullFrame {
  readonly type: 'full'
}

export type Frame = InitFrame | JournalFrame | StepFrame | FullFrame

/** A short name for a signature by an author over some bytes. */
export function sealName(author: MemberId, signed: Uint8Array, signature: Uint8Array): string {
  const parts = [author, hexOf(signed), hexOf(signature)]
  return parts.map((part) => hex32(hashText(part))).join('')
}

/** The signatures that a core makes in a step, and the names of those that it finds wrong. */
export interface SealNotes {
  readonly signatures: Uint8Array[]
  readonly forged: string[]
}

/** A seal that does what this one does, and notes it for the step under way. */
export function watchedSeal(seal: Seal, notes: () => SealNotes | undefined): Seal {
  return {
    sign: (signed) => {
      const signature = seal.sign(signed)
      notes()?.signatures.push(signature)
      return signature
    },
    verify: (author, signed, signature) => {
      const isGenuine = seal.verify(author, signed, signature)
      if (!isGenuine) notes()?.forged.push(sealName(author, signed, signature))
      return isGenuine
    },
  }
}

const lengthBytes = 4

export function encodeFrame(frame: Frame): Uint8Array {
  const body = encodeCanonical(frame as unknown as Value)
  const bytes = new Uint8Array(lengthBytes + body.length)
  new DataView(bytes.buffer).setUint32(0, body.length)
  bytes.set(body, lengthBytes)
  return bytes
}

/** Encodes also what has no canonical form (see `canonicalForm`), and leaves out effects that are too large. */
export function encodeSafely(frame: Frame): Uint8Array {
  const plain = canonicalForm(frame) as unknown as Frame
  const bytes = encodeFrame(plain)
  if (bytes.length <= limits.frameBytes || plain.type !== 'step') return bytes
  return encodeFrame({ ...plain, effects: null })
}

/** The frames with which a life begins. Without a journal it begins in the middle. */
export function framesOfStart(
  life: Omit<InitFrame, 'type' | 'version' | 'complete'>,
  journal: readonly StoreWrite[] | undefined,
): Frame[] {
  const init = { type: 'init', version: recordVersion, ...life } as const
  const frames: Frame[] = [{ ...init, complete: journal !== undefined }]
  const each = limits.journalEntriesPerFrame
  for (let i = 0; i < (journal?.length ?? 0); i += each)
    frames.push({ type: 'journal', writes: journal!.slice(i, i + each) })
  return frames
}

export function stepFrame(
  { now, event, notes }: { now: Millis; event: Event; notes: SealNotes },
  effects: StepFrame['effects'],
): StepFrame {
  const { signatures, forged } = notes
  const wrong = forged.length > 0 && { forged }
  return { type: 'step', now, event, signatures, ...wrong, effects }
}

export type ReadFrame =
  | { readonly frame: Frame; readonly bytes: number }
  /** The frame goes on after the end of the bytes. */
  | { readonly torn: true }
  | { readonly broken: string }

/** Reads the frame with which the bytes begin. */
export function readFrame(bytes: Uint8Array): ReadFrame {
  if (bytes.length < lengthBytes) return { torn: true }
  const length = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint32(0)
  if (length > limits.frameBytes) return { broken: `a frame of ${length} bytes` }
  const end = lengthBytes + length
  if (end > bytes.length) return { torn: true }
  const value = decodeCanonical(bytes.subarray(lengthBytes, end), limits.frameBytes)
  if (value === undefined) return { broken: 'bytes that are no canonical value' }
  const checked = check(frameSchema, value)
  if (checked.ok) return { frame: checked.value as unknown as Frame, bytes: end }
  const { path, message } = checked.issues[0]!
  return { broken: `${path} ${message}`.trim() }
}

/** All frames up to the first that is torn or broken. */
export function* readFrames(bytes: Uint8Array): Iterable<Frame> {
  for (let at = 0; ;) {
    const read = readFrame(bytes.subarray(at))
    if (!('frame' in read)) return
    yield read.frame
    at += read.bytes
  }
}

/**
 * A value that has a canonical form: without fields that are undefined, and with null in place of a number that is not
 * finite. Effects leave fields undefined, and a client may submit either.
 */
export function canonicalForm(value: unknown): Value {
  if (typeof value === 'number') return Number.isFinite(value) ? value : null
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array)
    return (value ?? null) as Value
  if (Array.isArray(value)) return value.map(canonicalForm)
  const fields = Object.entries(value).filter(([, field]) => field !== undefined)
  return Object.fromEntries(fields.map(([name, field]) => [name, canonicalForm(field)]))
}

const open = { keepUnknown: true }
const typed = object({ type: text({ max: 64 }) }, open)
const writeShape = object({ key: text({ max: 1024 }), value: anything() })
const initShape = object(
  {
    type: literal('init'),
    version: natural,
    config: object({}, open),
    self: text({ min: 1, max: limits.memberIdLength }),
    seed: natural,
    node: object({}, open),
    news: optional(literal('all')),
    shareWeight: optional(natural),
    complete: boolean(),
  },
  open,
)
const stepShape = object({
  type: literal('step'),
  now: natural,
  event: typed,
  signatures: list(bytes(64), limits.signaturesPerStep),
  forged: optional(list(text({ max: 24 }), limits.signaturesPerStep)),
  effects: nullable(list(typed, limits.effectsPerStep)),
})
const frameSchema: Schema<unknown> = union('type', {
  init: initShape,
  journal: object({
    type: literal('journal'),
    writes: list(writeShape, limits.journalEntriesPerFrame),
  }),
  step: stepShape,
  full: object({ type: literal('full') }),
})
