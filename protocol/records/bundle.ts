/**
 * A bundle is a variable or a secret with several values, each under a key. Its text is a JSON object, such as
 * `{"user":"shop","key.der":{"base64":"MIIB"}}`, so all of its values change at once and any key is possible.
 *
 * A bundle that is too long for one value goes on in `NAME.part-1`, `NAME.part-2` and so on. `NAME` then says how many
 * parts there are and has their fingerprint, because they may arrive one by one.
 */
import { fingerprint } from '../base/hash.ts'
import { limits } from '../base/limits.ts'

export type BundleValue = string | { readonly base64: string }

export interface Bundle {
  readonly [key: string]: BundleValue
}

/** 16 parts of 16 KiB are 352 KiB when they are sealed, which fits into one message. */
const partsMax = 16
export const bundleLengthMax = partsMax * limits.variableLength

/** Returns the values to set, by their names, or undefined if the bundle is too long. */
export function writeBundle(name: string, bundle: Bundle): { [name: string]: string } | undefined {
  const size = limits.variableLength
  const plain = JSON.stringify(bundle)
  // The limit of a secret is in bytes, and a character takes up to three.
  const text = plain.length * 3 <= size ? plain : inAscii(plain)
  if (text.length <= size) return { [name]: text }
  if (text.length > bundleLengthMax) return undefined
  const count = Math.ceil(text.length / size)
  const parts = partNames(name, count).map((part, i) => [
    part,
    text.slice(i * size, (i + 1) * size),
  ])
  return { ...Object.fromEntries(parts), [name]: `parts ${count} ${fingerprint(text)}` }
}

/** `incomplete`: one of its parts is missing, or belongs to another version. */
export type BundleTrouble = 'not set' | 'incomplete' | 'no bundle'

/** `read` returns the value of a variable or a secret, or undefined if that is not set. */
export function readBundle(
  name: string,
  read: (name: string) => string | undefined,
): Bundle | BundleTrouble {
  const first = read(name)
  if (first === undefined) return 'not set'
  const [, count, print] = /^parts (\d{1,2}) (\w+)$/.exec(first) ?? []
  if (count === undefined) return parse(first)
  const parts = partNames(name, Number(count)).map(read)
  const text = parts.join('')
  return fingerprint(text) === print ? parse(text) : 'incomplete'
}

function partNames(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${name}.part-${i + 1}`)
}

function inAscii(json: string): string {
  const escaped = (sign: string) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`
  return json.replace(/[^ -~]/g, escaped)
}

function parse(text: string): Bundle | 'no bundle' {
  try {
    const read: unknown = JSON.parse(text)
    const isMap = typeof read === 'object' && read !== null && !Array.isArray(read)
    return isMap && Object.values(read).every(isValue) ? (read as Bundle) : 'no bundle'
  } catch {
    return 'no bundle'
  }
}

function isValue(value: { readonly base64?: unknown } | string | null): boolean {
  return typeof value === 'string' || typeof value?.base64 === 'string'
}
