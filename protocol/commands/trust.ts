/** These commands issue certificates, lock the cluster, and announce a new key (records/trust.ts). */
import { type MemberId, millisOf } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { check } from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import { kinds } from '../records/kinds.ts'
import { rotationSchema, wholeCluster } from '../records/trust.ts'
import {
  type CommandOf,
  type Facts,
  type Outcome,
  type Rules,
  refusal,
  type Write,
} from './command.ts'

const lockKey = kinds.lock.key(wholeCluster)
const rotationKey = kinds.rotation.key(wholeCluster)

export const trustRules: Rules<'certify-nodes' | 'lock-cluster' | 'rotate-key'> = {
  'certify-nodes': { decide: certify, keysOf: () => [rotationKey] },
  'lock-cluster': { decide: ({ isLocked }) => written([lock(isLocked)]), keysOf: () => [lockKey] },
  'rotate-key': { decide: rotate, keysOf: () => [rotationKey, lockKey] },
}

/** A machine that has been admitted is a member within seconds, unless it never starts. */
const arrivalMs = 600_000
const listedMs = 86_400_000

function rotate({ rotation, isLocking }: CommandOf<'rotate-key'>): Outcome {
  const body = check(rotationSchema, rotation)
  if (!body.ok)
    return { problem: { ...refusal('invalid', 'the rotation is not valid'), issues: body.issues } }
  const announcement = { key: rotationKey, body: body.value as Value }
  return written(isLocking ? [announcement, lock(true)] : [announcement])
}

/** It makes as many changes as fit into one message. `created` is true in its answer if there may be more. */
function certify({ isPruning }: CommandOf<'certify-nodes'>, facts: Facts): Outcome {
  const rotation = kinds.rotation.read(facts.record(rotationKey)?.body ?? null)
  const revoked = new Set(rotation?.revoked.map(({ member }) => member))
  // After a rotation, a missing node may lack its certificate because that was withdrawn.
  const belongs = (member: MemberId): boolean =>
    facts.isMember(member) || (rotation === undefined && facts.isMissing(member))
  const issued = facts
    .keys(kinds.node.prefix)
    .map((key) => kinds.node.idsOf(key)[0])
    .filter((member) => belongs(member) && !revoked.has(member))
    .flatMap((member) => certificateIfMissing(member, facts))
  const withdrawn = certified(facts)
    .filter((member) => revoked.has(member) || (isPruning && hasLapsed(member, facts)))
    .map(withdrawal)
  const writes = [...withdrawn, ...issued].slice(0, limits.recordsPerMessage)
  if (writes.length === 0) return { accepted: accepted(false) }
  return { writes, accepted: () => accepted(writes.length === limits.recordsPerMessage) }
}

/**
 * Returns what has to be written when a machine is admitted. The first machine of a cluster is locked by its data
 * directory alone, so with its first admission it tells the others of that, and certifies itself.
 */
export function admit(
  { member, name, isLocked }: CommandOf<'use-join-token'>,
  facts: Facts,
): readonly Write[] {
  const all = certified(facts)
  const lapsed = all.length < limits.certificates ? [] : all.filter((id) => hasLapsed(id, facts))
  const isUntold = isLocked === true && facts.record(lockKey) === undefined
  return [
    { key: kinds.certificate.key(member), body: { name } },
    ...(isUntold ? [lock(true), ...certificateIfMissing(facts.self, facts)] : []),
    ...lapsed
      .filter((id) => id !== member)
      .slice(0, 2)
      .map(withdrawal),
  ]
}

function certificateIfMissing(member: MemberId, facts: Facts): Write[] {
  const key = kinds.certificate.key(member)
  if (facts.record(key)?.body) return []
  const name = kinds.node.read(facts.record(kinds.node.key(member))?.body ?? null)?.name ?? ''
  return [{ key, body: { name } }]
}

function certified(facts: Facts): MemberId[] {
  return facts.keys(kinds.certificate.prefix).map((key) => kinds.certificate.idsOf(key)[0])
}

/**
 * Members stop listing a node a day after it has left. But they never list one that had gone before they came, so a
 * member that has come within that day judges only machines that have never been there.
 */
function hasLapsed(member: MemberId, facts: Facts): boolean {
  const now = millisOf(facts.stamp())
  const ageOf = (id: MemberId) => {
    const stamp = facts.record(kinds.certificate.key(id))?.stamp
    return stamp === undefined ? 0 : now - millisOf(stamp)
  }
  if (facts.isMember(member) || facts.isMissing(member) || ageOf(member) < arrivalMs) return false
  return !facts.record(kinds.node.key(member))?.body || ageOf(facts.self) > listedMs
}

function withdrawal(member: MemberId): Write {
  return { key: kinds.certificate.key(member), body: null }
}

function lock(isLocked: boolean): Write {
  return { key: lockKey, body: { isLocked } }
}

function written(writes: readonly Write[]): Outcome {
  return { writes, accepted: () => accepted(false) }
}

function accepted(created: boolean) {
  return { created, id: wholeCluster, version: null }
}
