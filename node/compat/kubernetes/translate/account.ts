/** The service account of a pod: the token that its containers find, and the logins for their images. */
import { posix } from 'node:path'
import type { DirectorySpec } from '../../../../protocol/records/job/mount.ts'
import { accountKind } from '../../../cluster/identity/account-bundle.ts'
import type { Draft } from './draft.ts'
import type { Fields } from './fields.ts'
import { jobIdOf } from './names.ts'
import { nameOf, objectsOf, type Pod, runningJob } from './pod.ts'

const usualPlace = '/var/run/secrets/kubernetes.io/serviceaccount'

export function accountNameOf({ spec }: Pod): string {
  const names = [spec.text('serviceAccountName'), spec.text('serviceAccount')]
  return names.find(Boolean) ?? 'default'
}

function accountOf(pod: Pod): Fields | undefined {
  return objectsOf(pod, 'ServiceAccount').find((each) => nameOf(each) === accountNameOf(pod))
}

/** It is optional, so that an agent of an earlier release starts the pod without it. */
export function accountBundle(pod: Pod) {
  return { secret: jobIdOf(accountKind, pod.namespace, accountNameOf(pod)), optional: true }
}

/** A change of the account must replace no pod, so it counts only from the next template on. */
function runningTasks(pod: Pod) {
  return runningJob(pod)?.tasks
}

/** Returns the directory with the token, unless the container is to have none, or mounts something else there. */
export function tokenDirectories(container: Fields, pod: Pod): Draft<DirectorySpec>[] {
  const field = 'automountServiceAccountToken'
  const asked = pod.spec.flag(field) ?? accountOf(pod)?.flag(field) ?? true
  const isTaken = container
    .list('volumeMounts')
    .some((mount) => posix.resolve('/', mount.text('mountPath') ?? '') === usualPlace)
  if (isTaken) return []
  const running = runningTasks(pod)
  if (running === undefined)
    return asked ? [{ target: usualPlace, files: [accountBundle(pod)] }] : []
  // Nobody is asked when a job is translated again, so it must not get an account that it has not had.
  const { directories = [] } =
    running.find(({ name }) => name === container.text('name'))?.docker ?? {}
  return directories.filter(({ target }) => target === usualPlace)
}

/** A pod without `imagePullSecrets` has those of its account. */
export function loginsOf(pod: Pod): string[] {
  const namedIn = (object: Fields | undefined) =>
    (object?.list('imagePullSecrets') ?? [])
      .flatMap((each) => each.text('name') ?? [])
      .map((name) => jobIdOf('Secret', pod.namespace, name))
  if (namedIn(pod.spec).length > 0) return namedIn(pod.spec)
  const [before] = runningTasks(pod) ?? []
  return before ? [...(before.docker?.logins ?? [])] : namedIn(accountOf(pod))
}
