/**
 * The alerts that a receiver has got, and whose end it still has to get. Each is a document of its own, so those of
 * both sides of a network partition survive.
 */
import { fingerprint } from '../../../protocol/base/hash.ts'
import { boolean, type Infer } from '../../../protocol/base/schema.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Backend } from '../../api/backend.ts'
import { having, readJson, unlimitedText } from '../../base/json/shapes.ts'
import { findingSchema } from '../doctor/rules/facts.ts'
import { keyOf } from './problems.ts'
import { openPrefix } from './receivers.ts'

/** It is written with `isSent: false` before its message, so that no crash can lose its end. */
const alertSchema = having({ receiver: unlimitedText, finding: findingSchema, isSent: boolean() })

export type OpenAlert = Infer<typeof alertSchema>

export class OpenAlerts {
  readonly #backend: Backend
  /** An agent whose disk is full still has to send each message only once. Null is a deletion. */
  readonly #unwritten = new Map<string, OpenAlert | null>()

  constructor(backend: Backend) {
    this.#backend = backend
  }

  all(): OpenAlert[] {
    const view = this.#backend.view()
    const stored = view.keys(kinds.document.key(openPrefix)).flatMap((key) => {
      const text = kinds.document.read(view.record(key)?.body ?? null)?.text ?? ''
      return readJson(Buffer.from(text, 'base64').toString(), alertSchema) ?? []
    })
    return [
      ...stored.filter((alert) => !this.#unwritten.has(nameOf(alert))),
      ...[...this.#unwritten.values()].filter((alert) => alert !== null),
    ]
  }

  /** Also retries what could not be written before. */
  async write(kept: readonly OpenAlert[], removed: readonly OpenAlert[] = []): Promise<void> {
    for (const alert of kept) this.#unwritten.set(nameOf(alert), alert)
    for (const alert of removed) this.#unwritten.set(nameOf(alert), null)
    const writes = [...this.#unwritten].map(async ([name, alert]) => {
      const body = alert && { text: Buffer.from(JSON.stringify(alert)).toString('base64') }
      const documents = [{ name, body }]
      const command = { type: 'write-together', documents, steps: [], copies: null } as const
      const { ok } = await this.#backend.request(command)
      if (ok && this.#unwritten.get(name) === alert) this.#unwritten.delete(name)
    })
    await Promise.all(writes)
  }
}

function nameOf({ receiver, finding }: OpenAlert): string {
  return `${openPrefix}${receiver}:${fingerprint(keyOf(finding))}`
}
