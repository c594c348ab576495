/** The schedule of backups and their status. Each is one encrypted document in the replicated state. */
import {
  boolean,
  type Infer,
  integer,
  list,
  literal,
  natural,
  optional,
  type Schema,
  text,
} from '../../../../protocol/base/schema.ts'
import type { Reply } from '../../../../protocol/contract/request.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Backend } from '../../../api/backend.ts'
import { anyText } from '../../../api/shapes.ts'
import { readStoredJson } from '../../../base/json/note-file.ts'
import { having } from '../../../base/json/shapes.ts'
import { sealedAs } from '../../../tasks/secrets/sealer.ts'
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

/**
 * When the newest backup with a current state began. The minority side of a network partition writes the status too,
 * but never this.
 */
const witnessSchema = having({ at: natural })

export type Schedule = Infer<typeof scheduleSchema>
export type Attempt = Infer<typeof attemptSchema>
export type Status = Infer<typeof statusSchema>

class Document<T> {
  readonly #backend: Backend
  readonly #name: string
  readonly #schema: Schema<T>
  #opened: { readonly text: string; readonly value: T | undefined } | undefined

  constructor(backend: Backend, name: string, schema: Schema<T>) {
    this.#backend = backend
    this.#name = name
    this.#schema = schema
  }

  exists(): boolean {
    return Boolean(this.#backend.view().record(this.#key)?.body)
  }

  read(): T | undefined {
    const { view, sealer } = this.#backend
    const body = kinds.document.read(view().record(this.#key)?.body ?? null)
    if (body?.text === this.#opened?.text) return this.#opened?.value
    const json = body?.key && sealer.open(sealedAs(this.#name), { key: body.key, text: body.text })
    if (!json) return undefined
    this.#opened = { text: body.text, value: readStoredJson(this.#name, json, this.#schema) }
    return this.#opened.value
  }

  async readLatest(): Promise<T | undefined> {
    await this.#backend.request({ type: 'read-latest', key: this.#key })
    return this.read()
  }

  /** It is refused if another agent has a newer version than this one. */
  write(value: T | undefined): Promise<Reply> {
    const name = this.#name
    const held = this.#backend.view().record(this.#key)
    const body = value ? this.#backend.sealer.seal(sealedAs(name), JSON.stringify(value)) : null
    const documents = [{ name, body, ifStamp: held?.body ? held.stamp : 0 }]
    return this.#backend.request({ type: 'write-together', documents, steps: [], copies: null })
  }

  get #key(): string {
    return kinds.document.key(this.#name)
  }
}

export interface Documents {
  readonly schedule: Document<Schedule>
  readonly status: Document<Status>
  readonly witness: Document<Infer<typeof witnessSchema>>
}

export function documentsOf(backend: Backend): Documents {
  return {
    schedule: new Document(backend, ownDocuments.schedule, scheduleSchema),
    status: new Document(backend, ownDocuments.status, statusSchema),
    witness: new Document(backend, ownDocuments.witness, witnessSchema),
  }
}
