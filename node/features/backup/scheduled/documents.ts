/** The schedule of backups and their status. Each is one encrypted document in the replicated state. */

import {
  boolean,
  type Infer,
  integer,
  list,
  literal,
  natural,
  optional,
  text,
} from '../../../../protocol/base/schema.ts'
import type { Backend } from '../../../api/backend.ts'
import { SealedDocument } from '../../../api/sealed-document.ts'
import { anyText } from '../../../api/shapes.ts'
import { having } from '../../../base/json/shapes.ts'
import { locationFields } from '../bucket/location.ts'
import { ownDocuments } from '../state/items.ts'

export const notesMax = 16
export const noteLength = 512
export const savedVolumesMax = 2000
const notes = list(text({ max: noteLength }), notesMax)

export const scheduleFields = {
  ...locationFields,
  /** The public key. It is not shown, because it would let a writer of the bucket forge a backup. */
  recipient: text({ max: 4096, pattern: /^age1[a-z0-9]+$/, hint: 'must be an age public key' }),
  cron: text({ min: 1, max: 256 }),
  timezone: text({ min: 1, max: 64 }),
  keep: integer(1, 1000),
  /** Jobs, or folders with a final slash, whose volumes are left out. */
  exclude: list(text({ min: 1, max: 256 }), 64),
}

export const scheduleSchema = having(scheduleFields)

export const attemptSchema = having({
  id: anyText,
  member: anyText,
  startedAt: natural,
  endedAt: optional(natural),
  state: literal('running', 'complete', 'partial', 'failed'),
  bytes: natural,
  problems: notes,
  /** Volumes that were copied while in use, without a snapshot command. */
  live: notes,
  /** Somebody has started it, or it retries such a backup. */
  isManual: optional(boolean()),
  isCancelled: optional(boolean()),
  /** Set while it runs and no data moves. */
  waitsFor: optional(having({ step: text({ max: noteLength }), since: natural })),
})

const statusSchema = having({
  series: anyText,
  /** When backups were switched on, or got another location or key. */
  since: natural,
  last: optional(attemptSchema),
  /** When the newest complete backup began. */
  completeAt: optional(natural),
  /** Attempts since the newest complete backup. */
  failures: natural,
  /** The newest complete backup, with hashes of the names of its volumes. */
  complete: optional(having({ id: anyText, at: natural, volumes: list(natural, savedVolumesMax) })),
  /** The member that had the first problem since the last success. */
  reporter: optional(anyText),
})

export type Schedule = Infer<typeof scheduleSchema>
export type Attempt = Infer<typeof attemptSchema>
export type Status = Infer<typeof statusSchema>

export interface Documents {
  readonly schedule: SealedDocument<Schedule>
  readonly status: SealedDocument<Status>
}

export function documentsOf(backend: Backend): Documents {
  return {
    schedule: new SealedDocument(backend, ownDocuments.schedule, scheduleSchema),
    status: new SealedDocument(backend, ownDocuments.status, statusSchema),
  }
}
