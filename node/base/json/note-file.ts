/** Small files of JSON in which an agent notes something for the next one. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import type { Schema } from '../../../protocol/base/schema.ts'
import { readJson } from './shapes.ts'

/** Returns undefined if the file is missing or damaged, as it can be after a power cut. */
export function readNote<T>(file: string, schema: Schema<T>): T | undefined {
  try {
    return readJson(readFileSync(file, 'utf8'), schema)
  } catch {
    return undefined
  }
}

/** An agent that is killed meanwhile leaves the earlier note. */
export function writeNote(file: string, note: unknown): void {
  writeFileSync(`${file}.new`, JSON.stringify(note), { mode: 0o600 })
  renameSync(`${file}.new`, file)
}
