/** What the fuzzer has to know of a decoder or a parser. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Turns values into the bytes of a format, and back. */
export interface Format {
  decode(bytes: Buffer): unknown
  encode(value: unknown): Uint8Array
}

export interface Target {
  readonly name: string
  /** Sound inputs. The fuzzer fails if `read` refuses all of them. */
  samples(): readonly (string | Uint8Array)[]
  /** Refuses by returning undefined, or by throwing what `isRefusal` allows. Any other error is a crash. */
  read(bytes: Buffer): unknown
  /** `read` returns a promise. */
  readonly isAsync?: boolean
  readonly isRefusal?: (error: unknown) => boolean
  /** Lets the fuzzer change values, too. It is only given samples, and what it has encoded itself. */
  readonly format?: Format
}

export const json: Format = {
  decode: (bytes) => JSON.parse(bytes.toString()),
  encode: (value) => Buffer.from(JSON.stringify(value)),
}

/** Allows errors of exactly these classes, so that `Error` does not let a TypeError through. */
export function oneOf(...classes: readonly object[]): (error: unknown) => boolean {
  return (error) => classes.includes((error as Error).constructor)
}

/** A target that reads UTF-8. */
export function ofText(
  name: string,
  samples: readonly string[] | (() => string[]),
  read: (text: string) => unknown,
  more: Pick<Target, 'isRefusal' | 'format' | 'isAsync'> = {},
): Target {
  const given = () => (typeof samples === 'function' ? samples() : samples)
  return { name, samples: given, read: (bytes) => read(bytes.toString()), ...more }
}

/** A target that reads the value of a JSON text. A text that is no JSON counts as refused. */
export function ofJson(
  name: string,
  samples: readonly unknown[] | (() => readonly unknown[]),
  read: (value: unknown) => unknown,
  isRefusal?: Target['isRefusal'],
): Target {
  const texts = () => asJson(...(typeof samples === 'function' ? samples() : samples))
  const readText = (text: string) => {
    let value: unknown
    try {
      value = JSON.parse(text)
    } catch {
      return undefined
    }
    return read(value)
  }
  return ofText(name, texts, readText, { format: json, ...(isRefusal && { isRefusal }) })
}

/** A target whose reader parses the JSON itself. It may refuse with errors of the classes `refusals`. */
export function ofAnswer(
  name: string,
  samples: unknown[],
  read: (text: string) => unknown,
  ...refusals: object[]
): Target {
  return ofText(name, asJson(...samples), read, { format: json, isRefusal: oneOf(...refusals) })
}

/** The texts of the files of this checkout that fit the pattern. */
export function files(pattern: string): string[] {
  const paths = globSync(join(import.meta.dirname, '../..', pattern)).sort()
  return paths.map((path) => readFileSync(path, 'utf8'))
}

export const asJson = (...values: unknown[]) => values.map((value) => JSON.stringify(value))

/** Streams bring their bytes in any pieces. */
export const halvesOf = (bytes: Buffer) => [
  bytes.subarray(0, bytes.length >> 1),
  bytes.subarray(bytes.length >> 1),
]

/** The value of a check or a decoding, if that has gone well. */
export const accepted = <T>(read: { ok: true; value: T } | { ok: false }) =>
  read.ok ? read.value : undefined
