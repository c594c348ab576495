/** The annotation that keeps the template which a client wrote, if webhooks on pods have changed it. */
import { type Fields, without } from '../objects/object.ts'
import { templateHash } from '../translate/names.ts'
import type { Revision } from './documents.ts'

export const reviewNote = 'starling/template-before-webhooks'

/** Returns the template that the client wrote, if one of the annotations notes that webhooks made this one of it. */
export function writtenTemplate(
  template: Fields,
  notes: readonly (Fields | undefined)[],
): Fields | undefined {
  for (const text of notes.flatMap((annotations) => annotations?.[reviewNote] ?? []))
    try {
      const { reviewed, written } = JSON.parse(text)
      if (reviewed === templateHash(template)) return written
    } catch {
      // An agent of an earlier release stores any annotation.
    }
  return undefined
}

/** `kubectl rollout undo` writes the template of a revision again, so that must be without the webhooks' changes. */
export function asWritten(revision: Revision): Revision {
  const { template, annotations } = revision
  if (annotations?.[reviewNote] === undefined) return revision
  return {
    ...revision,
    template: writtenTemplate(template, [annotations]) ?? template,
    annotations: without(annotations, reviewNote),
  }
}
