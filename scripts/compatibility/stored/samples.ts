/** Samples of what a release has sent and stored, in the bytes that it made. A file has one sample in each line. */
import { readFileSync, writeFileSync } from 'node:fs'
import { check, isPlainObject } from '../../../protocol/base/schema.ts'
import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import { formOf, type Layout } from './layout.ts'

export interface Sample {
  /** `message`, `broadcast`, `record`, or `entry` for any other entry of the journal. */
  readonly sort: string
  /** The type of a message, the form of a record's key, or the key of an entry. */
  readonly name: string
  readonly bytes: Uint8Array
}

/** Larger samples only repeat the same fields. */
export const sampleBytesMax = 4096

export function writeSamples(file: string, samples: readonly Sample[]): void {
  const lines = samples.map(
    ({ sort, name, bytes }) => `${sort} ${name} ${Buffer.from(bytes).toString('base64')}\n`,
  )
  writeFileSync(file, lines.sort().join(''))
}

export function readSamples(file: string): Sample[] {
  return readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const [sort, name, bytes] = line.split(' ')
      return { sort: sort!, name: name!, bytes: new Uint8Array(Buffer.from(bytes!, 'base64')) }
    })
}

/** Returns undefined for a deletion, and for a record that the release itself could not read. */
export function describeWrite(
  { key, value }: StoreWrite,
  layout: Layout,
): Omit<Sample, 'bytes'> | undefined {
  if (value === null) return undefined
  if (!key.startsWith('record/'))
    return { sort: 'entry', name: key.replace(/^(?!self\/)(.*?)\/.*/, '$1/…') }
  const record = value as { key: string; body: unknown }
  const name = formOf(record.key, layout)
  const isSound = name !== undefined && check(layout.records[name]!, record.body).ok
  return isSound ? { sort: 'record', name } : undefined
}

/** Returns the names of its fields, and of those of a record's body. */
function fieldsOf(value: unknown): string[] {
  if (!isPlainObject(value)) return []
  const ofBody = isPlainObject(value.body) ? Object.keys(value.body) : []
  return [...Object.keys(value), ...ofBody.map((name) => `body.${name}`)]
}

/** Keeps a sample if it is the first of its name, or has a field that those before it lack. */
export class SampleSet {
  readonly samples: Sample[] = []
  readonly #seen = new Set<string>()

  add({ sort, name }: Omit<Sample, 'bytes'>, value: unknown, encode: () => Uint8Array): void {
    const fields = ['', ...fieldsOf(value)].map((field) => `${sort} ${name} ${field}`)
    if (fields.every((field) => this.#seen.has(field))) return
    const bytes = encode()
    if (bytes.length > sampleBytesMax) return
    for (const field of fields) this.#seen.add(field)
    this.samples.push({ sort, name, bytes })
  }

  has(sort: string, name: string): boolean {
    return this.#seen.has(`${sort} ${name} `)
  }
}
