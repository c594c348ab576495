/** Tells another agent which versions this one has of the records that backups and deletions depend on. */
import { hash } from 'node:crypto'
import { hashText } from '../../../protocol/base/hash.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { boolean, type Infer, list, natural, object } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { isGoneForGood } from '../../../protocol/placement/state/forgotten.ts'
import { kindOf, kinds } from '../../../protocol/records/kinds.ts'
import { anyText } from '../../api/shapes.ts'
import { forEachInSlices } from '../../base/slices.ts'

export const versionsPath = '/v1/backup/versions'

/** Keys are compared in groups, and only the groups that differ are listed. */
const groupCount = 21
const hashLength = 12
const open = { keepUnknown: true }
const otherKinds: readonly unknown[] = [kinds.volume, kinds.proven, kinds.outcomes, kinds.scale]

const versionSchema = object(
  { key: anyText, stamp: natural, author: anyText, counter: natural, isDeleted: boolean() },
  open,
)

export const versionsSchema = object(
  { members: list(anyText, limits.members), versions: list(versionSchema, limits.records) },
  open,
)

export type Version = Infer<typeof versionSchema>
export type Versions = Infer<typeof versionsSchema>

/** The nodes that may hold an acknowledged write: all that have not left and are not forgotten. */
export function membersOf(view: ClusterView): MemberId[] {
  return view
    .nodeBriefs()
    .filter(({ id, state }) => state !== 'left' && !isGone(view, id))
    .map(({ id }) => id)
}

export function isGone(view: ClusterView, member: MemberId): boolean {
  const read = (key: string) => (view.record(key)?.body ? view.record(key) : undefined)
  return isGoneForGood({ read, stateOf: (id) => view.memberState(id) }, member)
}

export async function hashesOf(view: ClusterView): Promise<string> {
  return (await groupsOf(view)).map(hashOf).join('')
}

/** `hashes` are those of the asking agent. */
export async function versionsOf(view: ClusterView, hashes: string): Promise<Versions> {
  const differing = (await groupsOf(view)).filter(
    (group, i) => !hashes.startsWith(hashOf(group), i * hashLength),
  )
  return { members: membersOf(view), versions: differing.flat() }
}

async function groupsOf(view: ClusterView): Promise<Version[][]> {
  const groups = Array.from({ length: groupCount }, (): Version[] => [])
  await forEachInSlices([...view.records()], ({ key, stamp, author, counter, body }) => {
    const kind = kindOf(key)
    if (kind?.writer !== 'people' && !otherKinds.includes(kind)) return
    const group = groups[(hashText(key) >>> 0) % groupCount]!
    // The newest version of a key comes first.
    if (group.at(-1)?.key !== key)
      group.push({ key, stamp, author, counter, isDeleted: body === null })
  })
  return groups
}

function hashOf(group: readonly Version[]): string {
  return hash('sha256', JSON.stringify(group), 'base64url').slice(0, hashLength)
}
