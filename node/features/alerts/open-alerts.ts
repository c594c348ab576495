/**
 * The alerts that a receiver has got, and whose end it still has to get. Each is a document of its own, so those of
 * both sides of a network partition survive.
 *
 * The deletion of that document can be late, and overwrite a new alert of the same problem. So each delivery also
 * leaves a receipt with a unique name. An end deletes only the receipts that its sender has seen. An alert of which
 * only a receipt is left counts as not sent, so its start or its end is sent again.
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

export type Alert = Infer<typeof alertSchema>

export interface OpenAlert extends Alert {
  /** The names of its receipts. */
  readonly receipts: readonly string[]
}

export class OpenAlerts {
  readonly #backend: Backend
  /** An agent whose disk is full still has to send each message only once. Null is a deletion. */
  readonly #unwritten = new Map<string, Alert | null>()

  constructor(backend: Backend) {
    this.#backend = backend
  }

  all(): OpenAlert[] {
    const documents = this.#documents()
    const byAlert = Map.groupBy(documents, ([, alert]) => nameOf(alert))
    return [...byAlert].map(([name, group]) => ({
      ...(documents.get(name) ?? group[0]![1]),
      receipts: group.map(([each]) => each).filter((each) => each !== name),
    }))
  }

  /** Also retries what could not be written before. */
  async write(kept: readonly Alert[], removed: readonly OpenAlert[] = []): Promise<void> {
    const view = this.#backend.view()
    for (const alert of kept) {
      this.#unwritten.set(nameOf(alert), alert)
      if (!alert.isSent) continue
      const receipt = `${nameOf(alert)}:${fingerprint(`${view.self} ${view.time()}`)}`
      this.#unwritten.set(receipt, { ...alert, isSent: false })
    }
    for (const alert of removed) {
      this.#unwritten.set(nameOf(alert), null)
      for (const receipt of alert.receipts)
        if (view.record(kinds.document.key(receipt))) this.#unwritten.set(receipt, null)
        else this.#unwritten.delete(receipt)
    }
    const writes = [...this.#unwritten].map(async ([name, alert]) => {
      const body = alert && { text: Buffer.from(JSON.stringify(alert)).toString('base64') }
      const documents = [{ name, body }]
      const command = { type: 'write-together', documents, steps: [], copies: null } as const
      const { ok } = await this.#backend.request(command)
      if (ok && this.#unwritten.get(name) === alert) this.#unwritten.delete(name)
    })
    await Promise.all(writes)
  }

  #documents(): Map<string, Alert> {
    const view = this.#backend.view()
    const documents = new Map<string, Alert>()
    for (const key of view.keys(kinds.document.key(openPrefix))) {
      const text = kinds.document.read(view.record(key)?.body ?? null)?.text ?? ''
      const alert = readJson(Buffer.from(text, 'base64').toString(), alertSchema)
      if (alert) documents.set(kinds.document.idsOf(key)[0], alert)
    }
    for (const [name, alert] of this.#unwritten)
      if (alert) documents.set(name, alert)
      else documents.delete(name)
    return documents
  }
}

function nameOf({ receiver, finding }: Alert): string {
  return `${openPrefix}${receiver}:${fingerprint(keyOf(finding))}`
}
