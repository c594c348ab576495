/** Small files of JSON in which an agent notes something for the next one. */
import { channel } from 'node:diagnostics_channel'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import type { Schema } from '../../../protocol/base/schema.ts'
import { attempt } from '../attempt.ts'
import { readJson } from './shapes.ts'

const unreadable = channel('starling.unreadable-file')

/** Calls `listener` for each stored file that is there, but damaged or of an unknown shape. */
export function onUnreadableFile(listener: (file: string) => void): void {
  unreadable.subscribe((file) => listener(file as string))
}

/** Like `readJson`, for the text of a file that an agent has stored. Reports the file if it cannot be read. */
export function readStoredJson<T>(file: string, json: string, schema: Schema<T>): T | undefined {
  const read = readJson(json, schema)
  if (read === undefined) unreadable.publish(file)
  return read
}

/** Returns undefined if the file is missing or damaged, as it can be after a power cut. */
export function readNote<T>(file: string, schema: Schema<T>): T | undefined {
  return attempt(() => readStoredJson(file, readFileSync(file, 'utf8'), schema))
}

/** An agent that is killed meanwhile leaves the earlier note. */
export function writeNote(file: string, note: unknown): void {
  writeFileSync(`${file}.new`, JSON.stringify(note), { mode: 0o600 })
  renameSync(`${file}.new`, file)
}
