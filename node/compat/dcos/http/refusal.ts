/** Errors in the form that Marathon has: a message, and for a body that is not valid the fields with their reasons. */

import type { Issue } from '../../../../protocol/base/schema.ts'
import type { Note } from '../../shared/conversion.ts'
import { Refusal } from '../../shared/refusal.ts'
import { pathText } from '../../shared/warning-headers.ts'

export function invalid(notes: readonly Note[]): Refusal {
  return new Refusal(422, 'Object is not valid', { details: detailsOf(notes) })
}

export function invalidField(path: string, text: string): Refusal {
  return invalid([{ path, text }])
}

export function notesOf(issues: readonly Issue[]): Note[] {
  return issues.map(({ path, message }) => ({ path, text: `This ${message}.`, isRefusal: true }))
}

export function detailsOf(notes: readonly Note[]) {
  return [...Map.groupBy(notes, ({ path }) => pathText(path))].map(([path, ofField]) => ({
    path,
    errors: ofField.map(({ text }) => text),
  }))
}

/** Returns the notes with the path of the definition within the body before their own. */
export function within(place: string, notes: readonly Note[]): Note[] {
  const joined = (path: string) => [place, path].filter(Boolean).join('.')
  return notes.map((note) => ({ ...note, path: joined(note.path) }))
}
