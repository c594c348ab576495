/** Values as other formats write them, in the form that a job has them. */

import { canonicalLength } from '../../../protocol/base/bytes.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { check } from '../../../protocol/base/schema.ts'
import type { Value } from '../../../protocol/base/value.ts'
import type { Field } from './field.ts'
import { translatedJobSchema } from './translated-job.ts'

const unitMs = new Map(
  Object.entries({ ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1000, m: 60_000, h: 3_600_000 }),
)

/** Reads a duration of Go, such as `1m30s`, and returns milliseconds. */
export function millisOf(field: Field | undefined): number | undefined {
  return field?.as('a duration such as 30s or 1m30s', (text) => {
    if (text === '0') return 0
    if (!/^(\d+(\.\d+)?(ns|us|µs|ms|s|m|h))+$/.test(text)) return undefined
    const parts = [...text.matchAll(/([\d.]+)([^\d.]+)/gy)]
    return Math.ceil(parts.reduce((sum, [, n, unit]) => sum + Number(n) * unitMs.get(unit!)!, 0))
  })
}

/** A job has one number with one unit, so `1m30s` becomes `90s`. */
export function toDuration(ms: number): string {
  const unit = ['h', 'm', 's'].find((each) => ms > 0 && ms % unitMs.get(each)! === 0)
  return unit === undefined ? (ms === 0 ? '0s' : `${ms}ms`) : `${ms / unitMs.get(unit)!}${unit}`
}

export function durationOf(field: Field | undefined): string | undefined {
  const ms = millisOf(field)
  return ms === undefined ? undefined : toDuration(ms)
}

/** Reads a size as Docker does, such as `512m`, `1.5GiB` or a number of bytes. Returns MiB, rounded up. */
export function toMib(text: string): number | undefined {
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?) ?(?:([kmgt])i?)?b?$/i.exec(text) ?? []
  if (amount === undefined) return undefined
  const power = unit === '' ? 0 : 'kmgt'.indexOf(unit.toLowerCase()) + 1
  return Math.ceil(Number(amount) * 1024 ** (power - 2))
}

export function mibOf(field: Field | undefined): number | undefined {
  return field?.as('a size such as 512m or 2g', toMib)
}

/** Makes a name that jobs, tasks, ports, volumes and services may have: `My_DB` becomes `my-db`. */
export function toName(text: string): string {
  const plain = text.toLowerCase().replace(/[^a-z0-9-]/g, '-')
  const name = plain.slice(0, 62).replace(/^-+|(?<!-)-+$/g, '')
  return /^\d*$/.test(name) ? `n${name}` : name
}

/** Leaves out what is undefined, and the lists and objects that are empty then. */
export function pruned<T extends object>(fields: T): Partial<T> {
  const entries: [string, unknown][] = []
  for (const [name, value] of Object.entries(fields)) {
    const isObject = typeof value === 'object' && value !== null
    const kept = isObject && !Array.isArray(value) ? pruned(value) : value
    if (isObject ? Object.keys(kept).length > 0 : kept !== undefined) entries.push([name, kept])
  }
  return Object.fromEntries(entries) as Partial<T>
}

/** What the record of a job has besides it, such as its generation. */
const besideSpecBytes = 256

/** Refuses the field that a job was made from, if an agent would not take that job. */
export function requireValid(job: object, source: Field): void {
  const checked = check(translatedJobSchema, job)
  const bytes = checked.ok ? canonicalLength(checked.value as unknown as Value) : 0
  if (bytes > limits.recordBodyBytes - besideSpecBytes)
    source.remark(
      `A job has at most 64 KiB, and this has ${bytes} bytes. Make its large files artifacts.`,
      true,
    )
  for (const { path, message } of checked.ok ? [] : checked.issues)
    source.remark(`This does not translate to a valid job: its ${path} ${message}.`, true)
}
