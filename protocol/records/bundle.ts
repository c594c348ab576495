/**
 * A bundle is a variable or a secret with several values, each under a key. Its text is a JSON object, such as
 * `{"user":"shop","key.der":{"base64":"MIIB"}}`, so all of its values change at once and any key is possible.
 *
 * A bundle that is too long for one value goes on in `NAME.part-1`, `NAME.part-2` and so on. `NAME` then says how many
 * parts there are and has their fingerprint, because they may arrive one by one.
 *
 * A long bundle does not fit into one message, so it cannot be replaced at once. Its parts are `NAME.part-ID-1` and so
 * on, with an id that is new for each version. They are written first, and `NAME` has the id too.
 */
import { fingerprint } from '../base/hash.ts'
import { limits } from '../base/limits.ts'

export type BundleValue = string | { readonly base64: string }

export interface Bundle {
  readonly [key: string]: BundleValue
}

/** 16 parts of 16 KiB are 352 KiB when they are sealed, which fits into one message. */
const shortPartsMax = 16
/** 1 MiB in base64 takes 86 parts. */
const partsMax = 99
export const bundleLengthMax = partsMax * limits.variableLength

const head = /^parts (\d{1,2}) (\w+)(?: ([0-9a-f]{8}))?$/

/**
 * Returns the values to set, by their names, or undefined if the bundle is too long. `id` has eight hexadecimal digits,
 * and only a long bundle uses it.
 */
export function writeBundle(
  name: string,
  bundle: Bundle,
  id: string,
): { [name: string]: string } | undefined {
  const size = limits.variableLength
  const plain = JSON.stringify(bundle)
  // The limit of a secret is in bytes, and a character takes up to three.
  const text = plain.length * 3 <= size ? plain : inAscii(plain)
  if (text.length <= size) return { [name]: text }
  if (text.length > bundleLengthMax) return undefined
  const count = Math.ceil(text.length / size)
  const isLong = count > shortPartsMax
  const parts = partNames(name, count, isLong ? id : undefined).map((part, i) => [
    part,
    text.slice(i * size, (i + 1) * size),
  ])
  const first = `parts ${count} ${fingerprint(text)}`
  return { ...Object.fromEntries(parts), [name]: isLong ? `${first} ${id}` : first }
}

/** Returns the names of the parts if `value`, which is that of `name`, begins a long bundle. */
export function longPartsOf(name: string, value: string | undefined): string[] {
  const [, count, , id] = head.exec(value ?? '') ?? []
  return id === undefined ? [] : partNames(name, Number(count), id)
}

export function isPartOf(bundle: string, name: string): boolean {
  return (
    name.startsWith(bundle) && /^\.part-([0-9a-f]{8}-)?\d{1,2}$/.test(name.slice(bundle.length))
  )
}

/** Whether a Kubernetes ConfigMap or Secret becomes a bundle of this name. Users may give any name to others. */
export function isOfObject(name: string): boolean {
  return /\.(configmap|secret)$/.test(name)
}

/** Returns the name of the bundle of a ConfigMap or Secret that `name` is a part of, if it is one. */
export function objectOfPart(name: string): string | undefined {
  const bundle = name.slice(0, Math.max(0, name.lastIndexOf('.part-')))
  return isOfObject(bundle) && isPartOf(bundle, name) ? bundle : undefined
}

/** Returns the name of the long bundle that `name` is a part of, if it is one. */
export function bundleOfLongPart(name: string): string | undefined {
  const at = name.search(/\.part-[0-9a-f]{8}-\d{1,2}$/)
  return at < 0 ? undefined : name.slice(0, at)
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
  const [, count, print, id] = head.exec(first) ?? []
  if (count === undefined) return parse(first)
  const parts = partNames(name, Number(count), id).map(read)
  const text = parts.join('')
  return fingerprint(text) === print ? parse(text) : 'incomplete'
}

function partNames(name: string, count: number, id: string | undefined): string[] {
  const prefix = id === undefined ? `${name}.part` : `${name}.part-${id}`
  return Array.from({ length: count }, (_, i) => `${prefix}-${i + 1}`)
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
