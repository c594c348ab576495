/** Finds the documents of Kubernetes objects that a restore by name or by folder has to take along. */
import { securityPrefix } from '../../../../protocol/placement/job/security-level.ts'
import type { Restorable } from '../../../features/backup/state/items.ts'
import { folderOf, jobIdOf } from '../translate/names.ts'
import { parseDocumentName, partsNamedBy } from './documents.ts'

const kindOfPlural = new Map([
  ['secrets', 'Secret'],
  ['configmaps', 'ConfigMap'],
])

/** Returns the name of the document's variable or secret, or else its folder with a final slash. */
function placeOf(document: string): string | undefined {
  if (document.startsWith(securityPrefix)) return `${document.slice(securityPrefix.length)}/`
  const { plural = '', namespace = '', name = '' } = parseDocumentName(document) ?? {}
  if (plural === 'namespaces') return `${folderOf(name)}/`
  if (namespace === '') return undefined
  const kind = kindOfPlural.get(plural)
  return kind === undefined ? `${folderOf(namespace)}/` : jobIdOf(kind, namespace, name)
}

/** `isNamed` tells whether the user has asked for a name or a folder. The parts of an object come first. */
export function documentsFor(
  items: readonly Restorable[],
  isNamed: (place: string) => boolean,
): Restorable[] {
  const documents = items.filter(({ kind }) => kind === 'document' || kind === 'documentValue')
  const heads = documents.filter(({ name }) => isNamed(name) || isNamed(placeOf(name) ?? name))
  const parts = new Set(
    heads.flatMap((head) => (head.kind === 'document' ? partsNamedBy(head.body.text) : [])),
  )
  return [...documents.filter(({ name }) => parts.has(name)), ...heads]
}
