/** Asks all nodes, or a named one, for data that each keeps on its own disk. */
import type { Schema } from '../../protocol/base/schema.ts'
import type { Backend } from './backend.ts'
import { findNode } from './find.ts'
import { askNodes, type Missing } from './proxy.ts'

interface Question<T> {
  readonly path: string
  readonly schema: Schema<T>
  readonly node: string | undefined
  readOwn(): Promise<T>
}

export async function askEveryNode<T extends { readonly missing: readonly Missing[] }>(
  backend: Backend,
  { path, schema, node, readOwn }: Question<T>,
  signal: AbortSignal,
): Promise<{ answers: readonly T[]; missing: Missing[] }> {
  const view = backend.view()
  const members =
    node === undefined
      ? view.nodeBriefs().flatMap(({ id, state }) => (state === 'left' ? [] : id))
      : [findNode(view, node).id]
  const others = members.filter((member) => member !== backend.self)
  const asked = await askNodes(backend, others, { path, schema, instead: 'name a node' }, signal)
  const answers = members.includes(backend.self)
    ? [await readOwn(), ...asked.answers]
    : asked.answers
  return { answers, missing: [...asked.missing, ...answers.flatMap((each) => each.missing)] }
}
