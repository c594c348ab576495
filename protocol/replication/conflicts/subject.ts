/** Which keys are watched for lost writes, and how a conflict is named. */
import { fingerprint } from '../../base/hash.ts'
import { isSameContent, type Value } from '../../base/value.ts'
import type { ConflictSide, ConflictSubject } from '../../contract/conflict.ts'
import { objectOfPart } from '../../records/bundle.ts'
import { type ConflictBody, type ConflictWrite, revivals } from '../../records/conflict.ts'
import { belongsToJob } from '../../records/document.ts'
import { kindOf, kinds } from '../../records/kinds.ts'
import { dotName, type ReplicaRecord } from '../store/record.ts'

/** Agents write these by themselves: Mesos framework state, Kubernetes intents, backup status, and open alerts. */
const ofAgents =
  /^(job\/mesos%2F|document\/(mesos:|mesos%2F|k8s-intents:|node-readiness:|version-floors:|backup:status|backup:witness|alerts:open:))/

/** Returns undefined for a key that is not watched. */
export function subjectOf(key: string): ConflictSubject | undefined {
  const kind = kindOf(key)
  if (kind?.writer !== 'people' || ofAgents.test(key)) return undefined
  const name = kind.idsOf(key)[0]!
  if (isPart(key, name)) return undefined
  if (kinds.spec.isKindOf(key)) return { kind: 'job', name, job: name }
  if (kinds.count.isKindOf(key)) return { kind: 'count', name, job: name }
  if (kinds.pause.isKindOf(key)) return { kind: 'pause', name, job: name }
  if (kinds.drain.isKindOf(key)) return { kind: 'drain', name }
  if (kinds.labels.isKindOf(key)) return { kind: 'labels', name }
  if (kinds.variable.isKindOf(key)) return { kind: 'variable', name }
  if (kinds.secret.isKindOf(key)) return { kind: 'secret', name }
  if (kinds.quota.isKindOf(key)) return { kind: 'quota', name }
  if (!kinds.document.isKindOf(key)) return undefined
  return { kind: 'document', name, ...(belongsToJob(name) && { job: name }) }
}

/** An access token is written once and then revoked, so it is reported only if it comes back. */
export function subjectOfConflict(
  conflict: Pick<ConflictBody, 'key' | 'revival'>,
): ConflictSubject | undefined {
  const { key } = conflict
  const revival = revivals.find((each) => each === conflict.revival)
  const subject = subjectOf(key)
  if (revival === undefined) return subject
  if (!kinds.accessToken.isKindOf(key)) return subject && { ...subject, revival }
  return { kind: 'token', name: kinds.accessToken.idsOf(key)[0], revival }
}

/** A part of a large Kubernetes object means nothing alone. The record that names it is watched. */
function isPart(key: string, name: string): boolean {
  if (kinds.document.isKindOf(key)) return name.startsWith('k8s-part:')
  const isValue = kinds.variable.isKindOf(key) || kinds.secret.isKindOf(key)
  return isValue && objectOfPart(name) !== undefined
}

/** These have no effect without the spec of their job. */
const dependentKinds = [kinds.count, kinds.pause]
const noKeys: readonly string[] = []

/** The key without which this one has no effect, if any. */
export function parentOf(key: string): string | undefined {
  for (const kind of dependentKinds)
    if (kind.isKindOf(key)) return kinds.spec.key(kind.idsOf(key)[0])
  return undefined
}

/** The keys that lose their effect by this record. */
export function dependentsOf({ key, body }: ReplicaRecord): readonly string[] {
  if (body !== null || !kinds.spec.isKindOf(key)) return noKeys
  return dependentKinds.map((kind) => kind.key(kinds.spec.idsOf(key)[0]))
}

/** Deleting a job also deletes its other keys. Only the deletion of the spec is reported. */
export function isSideEffect({ key, body }: ReplicaRecord): boolean {
  return body === null && !kinds.spec.isKindOf(key) && subjectOf(key)?.job !== undefined
}

/** Whether two bodies of the key ask for the same, so that nothing is lost if one replaces the other. */
export function isSameChange(key: string, a: Value, b: Value): boolean {
  return isSameContent(requestedPart(key, a), requestedPart(key, b))
}

function requestedPart(key: string, body: Value): Value {
  if (kinds.spec.isKindOf(key)) return (kinds.spec.read(body)?.spec as Value | undefined) ?? body
  if (kinds.variable.isKindOf(key)) return kinds.variable.read(body)?.value ?? body
  if (kinds.secret.isKindOf(key)) return kinds.secret.read(body)?.valueId ?? body
  if (body === null) return body
  const { byQuorum, ...requested } = body as { readonly [field: string]: Value }
  return requested
}

export function conflictId({ loser, revival }: ConflictBody): string {
  return fingerprint(dotName(loser) + (revival === undefined ? '' : ' revival'))
}

export function changeOf({ isDeletion }: ConflictWrite): ConflictSide['change'] {
  return isDeletion ? 'deleted' : 'set'
}
