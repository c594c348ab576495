/**
 * Records when the newest backup with a current state began. The minority side of a network partition writes the status
 * too, so that cannot tell it. Each time has a document of its own, because a late write must not replace a newer time.
 */
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { Backend } from '../../../api/backend.ts'
import { toWritten } from '../../../api/shapes.ts'
import { ownDocuments } from '../state/items.ts'

const prefix = ownDocuments.witness

/** Returns 0 if there was no such backup. */
export function witnessedAt(view: ClusterView): number {
  return Math.max(0, ...view.documents(prefix).map(({ name }) => timeIn(name)))
}

/** Rejects with a RequestProblem. */
export async function witness(backend: Backend, at: number): Promise<void> {
  const earlier = backend
    .view()
    .documents(prefix)
    .filter(({ name }) => timeIn(name) < at)
  const documents = [
    { name: `${prefix}:${at}`, body: { text: '' } },
    ...earlier.map(({ name }) => ({ name, body: null })),
  ]
  toWritten(await backend.request({ type: 'write-together', documents, steps: [], copies: null }))
}

function timeIn(name: string): number {
  return Number(name.slice(prefix.length + 1)) || 0
}
