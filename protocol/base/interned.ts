/**
 * One string for each text. V8 compares two such strings by their addresses. A string that was cut from another one, or
 * joined from several, is compared character by character and outside of compiled code, in every lookup of a map.
 */
import { areRecordsShared } from './sharing.ts'

/** Returns the string that V8 uses for a property with this name. */
export function interned(text: string): string {
  const names = Object.create(null) as Record<string, true>
  names[text] = true
  return Object.keys(names)[0]!
}

/** The same where many members look the text up. For one agent it costs more than it saves. */
export function internedIfShared(text: string): string {
  return areRecordsShared() ? interned(text) : text
}
