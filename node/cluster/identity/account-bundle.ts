/**
 * How a container gets the token of a service account. It names the secret `NAME.kubernetes-account` of its folder,
 * which nobody sets: its node makes that up as a bundle with the keys `token`, `ca.crt` and `namespace`. So the job has
 * no field that an agent of an earlier release could not read.
 */
import type { JobId } from '../../../protocol/base/id.ts'
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import { bundlesOf } from '../../../protocol/records/job/mount.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import type { Account } from './account-token.ts'

/** This stands in the place of a kind in the name of the secret, as `configmap` does in `NAME.configmap`. */
export const accountKind = 'kubernetes-account'

const suffix = `.${accountKind}`

/** Returns the account for which this secret stands. A job gets only the accounts of its own folder. */
export function accountIn(secret: string, job: JobId): Account | undefined {
  const folder = folderOf(secret)
  if (!secret.endsWith(suffix) || folder !== folderOf(job)) return undefined
  const name = secret.slice(secret.lastIndexOf('/') + 1, -suffix.length)
  return { namespace: folder.replaceAll('/', '--') || 'default', name }
}

/** Returns each account once. */
export function accountsOf(job: JobId, tasks: readonly Pick<TaskSpec, 'docker'>[]): Account[] {
  const bundles = tasks.flatMap(({ docker }) => bundlesOf(docker))
  const secrets = new Set(bundles.flatMap(({ kind, name }) => (kind === 'secret' ? name : [])))
  return [...secrets].flatMap((secret) => accountIn(secret, job) ?? [])
}

/** The bundle has a token for another audience under this prefix and the audience, if a container mounts that key. */
export const audiencePrefix = 'token for '

/** Returns the audiences of the tokens that the container mounts from this secret. */
export function audiencesOf({ docker }: Pick<TaskSpec, 'docker'>, secret: string): string[] {
  const files = (docker?.directories ?? []).flatMap((each) => each.files)
  const keys = files.flatMap((file) => (file.secret === secret ? (file.key ?? []) : []))
  return keys.flatMap((key) =>
    key.startsWith(audiencePrefix) ? key.slice(audiencePrefix.length) : [],
  )
}
