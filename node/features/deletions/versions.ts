/** Tells another agent which versions this one has of the records that backups and deletions depend on. */

import { hash } from 'node:crypto'
import { hashText } from '../../../protocol/base/hash.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { boolean, type Infer, list, natural, object } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { hasLeft, isGoneForGood, isMissing } from '../../../protocol/placement/state/forgotten.ts'
import { conditionOf } from '../../../protocol/records/condition.ts'
import { kindOf, kinds } from '../../../protocol/records/kinds.ts'
import { anyText } from '../../api/shapes.ts'
import { forEachInSlices } from '../../base/slices.ts'
import { changeMarkOf } from '../../cluster/checked-view.ts'
import { conditions as cloudConditions } from '../cloud/conditions.ts'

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
  { members: list(anyText, limits.members), versions: list(versionSchema, limits.listedRecords) },
  open,
)

export type Version = Infer<typeof versionSchema>
export type Versions = Infer<typeof versionsSchema>

/**
 * The nodes that may hold an acknowledged write. Nodes that were shut down may be back behind a network partition, so
 * they count as if they were down.
 */
export function membersOf(view: ClusterView): MemberId[] {
  const asIfDown = { ...factsOf(view), stateOf: () => 'down' as const }
  const listed = view
    .nodeBriefs()
    .flatMap(({ id, state }) => (state === 'left' || isGone(view, id) ? [] : id))
  const recorded = view
    .keys(kinds.node.prefix)
    .map((key) => kinds.node.idsOf(key)[0])
    .filter((id) => isMissing(asIfDown, id) && !isReclaimed(view, id))
  return [...new Set([...listed, ...recorded])]
}

export function absentMembers(
  view: ClusterView,
  members: MemberId[] = membersOf(view),
): MemberId[] {
  return members.filter((id) => !isPresent(view.memberState(id)))
}

/** The cloud removes such machines every day, and they would block every proof. */
function isReclaimed(view: ClusterView, member: MemberId): boolean {
  const notice = conditionOf(view.nodeBody(member) ?? {}, cloudConditions.reclaimed.code)
  return notice !== undefined && hasLeft(factsOf(view), member)
}

export function isGone(view: ClusterView, member: MemberId): boolean {
  return isGoneForGood(factsOf(view), member)
}

export function factsOf(view: ClusterView): Parameters<typeof isMissing>[0] {
  return {
    read: (key) => (view.record(key)?.body ? view.record(key) : undefined),
    stateOf: (id) => view.memberState(id),
  }
}

export async function hashesOf(view: ClusterView): Promise<string> {
  return (await scanOf(view)).map(({ hash }) => hash).join('')
}

/** `hashes` are those of the asking agent. */
export async function versionsOf(view: ClusterView, hashes: string): Promise<Versions> {
  const differing = (await scanOf(view)).filter(
    ({ hash }, i) => !hashes.startsWith(hash, i * hashLength),
  )
  return { members: membersOf(view), versions: differing.flatMap(({ versions }) => versions) }
}

type Scan = Promise<{ readonly hash: string; readonly versions: readonly Version[] }[]>

const scans = new WeakMap<ClusterView, { readonly state: string; readonly scan: WeakRef<Scan> }>()

/** All proofs share a scan until a record changes. It is held weakly, so that an idle agent does not keep it. */
function scanOf(view: ClusterView): Scan {
  const state = changeMarkOf(view)
  const last = scans.get(view)
  const scan =
    (last?.state === state && last.scan.deref()) ||
    groupsOf(view).then((groups) =>
      groups.map((versions) => ({ hash: hashOf(versions), versions })),
    )
  scans.set(view, { state, scan: new WeakRef(scan) })
  return scan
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
