/**
 * The versions that agents have shown, where an object's own records do not give them. They are spread over a fixed
 * number of documents by the object's key. An agent adds its entry again if a concurrent write has dropped it.
 */

import { compareText, type Stamp } from '../../../../protocol/base/id.ts'
import { remembered } from '../../../../protocol/base/remembered.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { DocumentBody } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'

/** There are 256 documents, each of at most 4 KiB. */
const floorsPerDocument = 60

export interface Floor {
  /** The key and the digest of the content are hexadecimal. */
  readonly key: string
  readonly digest: string
  readonly version: Stamp
  readonly written: Stamp
}

export function floorDocumentOf(key: string): string {
  return `version-floors:${key.slice(0, 2)}`
}

export function floorOf(view: ClusterView, key: string): Floor | undefined {
  return floorsIn(bodyOf(view, floorDocumentOf(key))).get(key)
}

/** The highest versions stay, so agents agree on what a full document drops. Returns nothing if nothing changes. */
export function raiseFloors(
  view: ClusterView,
  name: string,
  added: Iterable<Floor>,
  latest: Stamp,
): DocumentChange[] {
  const body = bodyOf(view, name)
  const sorted = [...floorsIn(body).values(), ...added]
    .filter(({ version }) => version <= latest)
    .sort((a, b) => b.version - a.version || compareText(a.key, b.key))
  const text = [...Map.groupBy(sorted, ({ key }) => key).values()]
    .slice(0, floorsPerDocument)
    .map(([highest]) => format(highest!))
    .join(' ')
  return text === body.text ? [] : [{ name, body: { text } }]
}

const empty: DocumentBody = { text: '' }

function bodyOf(view: ClusterView, name: string): DocumentBody {
  return kinds.document.read(view.record(kinds.document.key(name))?.body ?? null) ?? empty
}

function format({ key, digest, version, written }: Floor): string {
  return `${key}:${digest}:${version}:${written}`
}

const floorsIn = remembered(({ text }: DocumentBody): ReadonlyMap<string, Floor> => {
  const floors = new Map<string, Floor>()
  for (const entry of text.split(' ')) {
    const [, key, digest, version, written] = /^(\w+):(\w+):(\d+):(\d+)$/.exec(entry) ?? []
    if (key && digest)
      floors.set(key, { key, digest, version: Number(version), written: Number(written) })
  }
  return floors
})
