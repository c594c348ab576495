/**
 * Parses CPU, sizes and durations as people write them. Records hold only millicores, MiB and durations of one unit.
 * A schema names its unit, so that input/normalize.ts can convert the other forms before the check.
 */
import { integer, type Schema } from './schema.ts'

export type AmountUnit = 'millicores' | 'MiB'
export type Unit = AmountUnit | 'duration'

/** Why a text is no amount. The problem follows the name of the field in a message. */
export interface WrongAmount {
  readonly problem: string
}

const decimal = '([0-9]{1,15}(?:\\.[0-9]{1,9})?|\\.[0-9]{1,9})'
const durationPart = `${decimal} ?(us|ms|s|m|h|d|w)`

export const unitPatterns: { readonly [unit in Unit]: RegExp } = {
  millicores: new RegExp(`^${decimal}\\s?(m|cores?)?$`),
  MiB: new RegExp(`^${decimal}\\s?([KMGTkmgt]i?[Bb]?)?$`),
  duration: new RegExp(`^(?:${durationPart} ?){1,7}$`),
}

/** A larger fraction is more likely a computed number of millicores. */
const bareCoresMax = 64

export function parseAmount(unit: AmountUnit, text: string): number | WrongAmount {
  const [, number, suffix] = unitPatterns[unit].exec(text.trim()) ?? []
  if (number === undefined) return { problem: hints[unit] }
  if (suffix === undefined && !number.includes('.')) return Number(number)
  return unit === 'MiB' ? mebibytesOf(number, suffix) : millicoresOf(number, suffix)
}

const hints: { readonly [unit in AmountUnit]: string } = {
  millicores: 'must be millicores such as 500 or 500m, or cores such as 0.5 or 2 cores',
  MiB: 'must be a whole number of MiB, or a size such as 512Mi, 1.5Gi or 1GB',
}

function millicoresOf(number: string, suffix: string | undefined): number | WrongAmount {
  const value = Number(number)
  if (suffix === undefined && (Number.isInteger(value) || value > bareCoresMax))
    return { problem: `is ambiguous: write ${value} cores, or ${Math.ceil(value)}m for millicores` }
  const { ceiling, isExact } = scale(number, suffix === 'm' ? 1n : 1000n)
  return isExact ? ceiling : { problem: 'must not be finer than one millicore' }
}

function mebibytesOf(number: string, suffix: string | undefined): number | WrongAmount {
  if (suffix === undefined) return { problem: hints.MiB }
  const letter = suffix[0]!.toUpperCase()
  // Docker reads 512m as 512 MiB, and Kubernetes as half a byte.
  if (/^[mgt]$/.test(suffix))
    return { problem: `is ambiguous: write ${number}${letter}i or ${number}${letter}B` }
  const base = suffix.includes('i') ? 1024n : 1000n
  return scale(number, base ** BigInt('KMGT'.indexOf(letter) + 1), 1_048_576n).ceiling
}

/** Multiplies a decimal number without floating-point errors. */
function scale(
  number: string,
  factor: bigint,
  divisor = 1n,
): { ceiling: number; isExact: boolean } {
  const [whole = '', fraction = ''] = number.split('.')
  const above = BigInt(whole + fraction) * factor
  const below = divisor * 10n ** BigInt(fraction.length)
  return { ceiling: Number((above + below - 1n) / below), isExact: above % below === 0n }
}

export const unitsUs: { readonly [unit: string]: number } = {
  us: 1,
  ms: 1000,
  s: 1_000_000,
  m: 60_000_000,
  h: 3_600_000_000,
  d: 86_400_000_000,
  w: 604_800_000_000,
}
const durationParts = new RegExp(durationPart, 'g')

/** Returns the microseconds of `10s`, `1m30s`, `1.5h` or `1d`, and undefined for any other text. */
export function parseDurationUs(text: string): number | undefined {
  if (!unitPatterns.duration.test(text)) return undefined
  let sum = 0
  for (const [, number, unit] of text.matchAll(durationParts))
    sum += scale(number!, BigInt(unitsUs[unit!]!)).ceiling
  return sum
}

/** Writes a duration in the largest unit that is exact. */
export function durationFrom(us: number): string {
  for (const unit of ['h', 'm', 's', 'ms']) {
    const unitUs = unitsUs[unit]!
    if (us >= unitUs && us % unitUs === 0) return `${us / unitUs}${unit}`
  }
  return `${us}us`
}

/** Turns `1m30s` into `90s`. It keeps `60s`, because the text is part of a job's hash, and what is no duration. */
export function normalizeDuration(text: string): string {
  const us = /^[0-9]+(us|ms|s|m|h)$/.test(text) ? undefined : parseDurationUs(text.trim())
  if (us === undefined) return text
  return us === 0 ? '0s' : durationFrom(us)
}

export function withUnit<T>(unit: Unit, schema: Schema<T>): Schema<T> {
  return { ...schema, json: { ...schema.json, 'x-unit': unit } }
}

export function millicores(min: number, max: number): Schema<number> {
  return amount('millicores', min, max)
}

export function mebibytes(min: number, max: number): Schema<number> {
  return amount('MiB', min, max)
}

/** Accepts only integers, and explains why another value could not be converted to one. */
function amount(unit: AmountUnit, min: number, max: number): Schema<number> {
  const plain = withUnit(unit, integer(min, max, unit))
  return {
    json: plain.json,
    read(value, path, issues) {
      const before = issues.length
      const read = plain.read(value, path, issues)
      if (issues.length === before || Number.isInteger(value)) return read
      const parsed = parseAmount(unit, typeof value === 'object' ? '' : String(value))
      if (typeof parsed !== 'number') issues[before] = { path, message: parsed.problem }
      return read
    },
  }
}

/** The warning for so few millicores that cores were probably meant. */
export function fewMillicores(cpu: number): string {
  return `${cpu} means ${cpu}/1000 of a core. If you meant whole cores, write ${cpu * 1000}.`
}
