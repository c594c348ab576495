/**
 * Migrates a data directory of format 1 (release 6ea7c189). Records are signed, so none is rewritten: the schemas read
 * the old field names. This finds what the stored jobs need besides that to keep their meaning. That release had no
 * policy, and had other rules for `$NAME` in commands.
 */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import { readOnlyMark } from '../../../protocol/placement/fit/policy/paths.ts'
import type { Wish } from '../../../protocol/placement/fit/policy/rules.ts'
import { wishesOfJob } from '../../../protocol/placement/fit/policy/wishes.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { NodeBody } from '../../../protocol/records/node.ts'
import { all, type Policy, policyLimits, usual } from '../../../protocol/records/policy.ts'
import { journaledRecords } from '../../../protocol/replication/journaled-records.ts'
import { compareRecords, type ReplicaRecord } from '../../../protocol/replication/store/record.ts'
import { succeeds } from '../../base/attempt.ts'
import { NodePolicy } from '../../tasks/runtime/policy/node-policy.ts'
import type { Inherited } from './data-format.ts'
import { dependsOnFormat, fingerprintOf } from './format-1-tasks.ts'

export interface MigrationInit {
  readonly self: MemberId
  readonly entries: readonly StoreWrite[]
  readonly own: { readonly data: string; readonly key: string | undefined }
}

/** Every later release tells the names of its cluster keys. */
export function hasFormat1(node: NodeBody): boolean {
  return node.keys === undefined
}

/** Resolves with undefined unless the last agent of the directory had format 1. */
export async function migrateFormat1({
  self,
  entries,
  own,
}: MigrationInit): Promise<Inherited | undefined> {
  const ownNode = newestNodes(entries, kinds.node.key(self)).get(self)
  if (ownNode === undefined || !hasFormat1(ownNode)) return undefined
  const stored = storedJobs(entries)
  const nodes = newestNodes(entries, kinds.node.prefix)
  // In a mixed cluster, an upgraded node has written jobs by the later rules. It has migrated its earlier ones itself.
  const isUpgraded = (member: MemberId): boolean => {
    const node = nodes.get(member)
    return nodes.has(member) && (node === undefined || !hasFormat1(node))
  }
  const tasks = stored
    .filter(({ author }) => !isUpgraded(author))
    .flatMap(({ spec }) =>
      spec.tasks.filter(dependsOnFormat).map((task) => fingerprintOf(spec.id, task)),
    )
  const wishes = stored.flatMap(({ spec }) => wishesOfJob(spec))
  return { policy: await policyFor(wishes, own), tasks: [...new Set(tasks)].sort() }
}

/** A node whose newest record is deleted or unreadable is there as undefined. */
function newestNodes(
  entries: readonly StoreWrite[],
  prefix: string,
): Map<MemberId, NodeBody | undefined> {
  const records = recordsOf(entries, prefix).filter(({ key }) => kinds.node.isKindOf(key))
  return new Map(
    records
      .sort(compareRecords)
      .map(({ key, body }) => [kinds.node.idsOf(key)[0], kinds.node.read(body)]),
  )
}

function recordsOf(entries: readonly StoreWrite[], prefix: string): ReplicaRecord[] {
  // Checking a record takes time, so the others are left out first.
  return [...journaledRecords(entries.filter(({ key }) => key.includes(`/${prefix}`)))]
}

/** Returns all kept versions of the jobs that are not deleted. An earlier version may still run. */
function storedJobs(entries: readonly StoreWrite[]): { author: MemberId; spec: JobSpec }[] {
  const records = recordsOf(entries, kinds.spec.prefix).filter(({ key }) =>
    kinds.spec.isKindOf(key),
  )
  return [...Map.groupBy(records, ({ key }) => key).values()].flatMap((versions) => {
    const deletion = versions.sort(compareRecords).findLastIndex(({ body }) => body === null)
    return versions.slice(deletion + 1).flatMap(({ author, body }) => {
      const spec = kinds.spec.read(body)?.spec
      return spec === undefined ? [] : [{ author, spec }]
    })
  })
}

/** Returns the narrowest policy that allows these wishes. */
async function policyFor(wishes: readonly Wish[], own: MigrationInit['own']): Promise<Policy> {
  const has = (...rules: Wish['rule'][]): boolean => wishes.some(({ rule }) => rules.includes(rule))
  const mounts = wishes.filter(({ rule }) => rule === 'host-path')
  const needsPaths = !(await allows({}, mounts, own))
  return {
    ...(needsPaths && { 'host-paths': await pathsFor(mounts, own) }),
    ...(has('host-network') && { 'host-network': [all] }),
    ...(has('process', 'plain-process') && { processes: ['plain'] }),
  }
}

/** Only `all` allows a path such as `/`, which contains the sockets and keys of the machine. */
async function pathsFor(mounts: readonly Wish[], own: MigrationInit['own']): Promise<string[]> {
  const paths = mounts.map(({ value, isReadOnly }) => value + (isReadOnly ? readOnlyMark : ''))
  const entries = [usual, ...new Set(paths.sort())]
  const fits =
    entries.length <= policyLimits.entries &&
    Buffer.byteLength(JSON.stringify(entries)) <= policyLimits.bytes / 2
  return fits && (await allows({ 'host-paths': entries }, mounts, own)) ? entries : [all]
}

async function allows(
  policy: Policy,
  wishes: readonly Wish[],
  own: MigrationInit['own'],
): Promise<boolean> {
  const node = new NodePolicy({ policy, own })
  await node.open()
  return await succeeds(node.require(wishes))
}
