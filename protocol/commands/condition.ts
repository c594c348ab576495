/** Checks `If-Match` and `If-None-Match` for a resource that is one record. */
import type { Condition, Problem } from '../contract/request.ts'
import { secretVersion } from '../records/secret.ts'
import type { ReplicaRecord } from '../replication/store/record.ts'
import { refusal } from './command.ts'

/** `what` names the resource, such as `variable shop/mail`. */
export function conditionProblem(
  what: string,
  { mode, ifMatch }: Condition,
  record: ReplicaRecord | undefined,
): Problem | undefined {
  const version = versionOf(record)
  if (mode === 'create' && version !== null)
    return refusal('exists', `${what} exists at version ${version}`)
  if (mode === 'replace' && version === null) return refusal('not-found', `no ${what}`)
  if (typeof ifMatch !== 'string' || ifMatch === version) return undefined
  return refusal(
    'version-mismatch',
    `the version of ${what} is ${version ?? 'none'}, not ${ifMatch}`,
  )
}

export function versionOf(record: ReplicaRecord | undefined): string | null {
  return record === undefined || record.body === null ? null : secretVersion(record)
}
