/** The volumes whose files come from config maps, secrets and the pod itself. */

import type { FileSource } from '../../../../protocol/records/job/mount.ts'
import { audiencePrefix } from '../../../cluster/identity/account-bundle.ts'
import { accountAudience } from '../../../cluster/identity/account-token.ts'
import { accountBundle } from './account.ts'
import { downwardFile } from './downward.ts'
import type { Draft } from './draft.ts'
import type { Fields } from './fields.ts'
import type { Pod } from './pod.ts'
import { bundleNamed } from './settings.ts'

type File = Draft<FileSource>

const usualMode = 0o644

/** Returns undefined for a volume of another kind. */
export function projectedFiles(volume: Fields, pod: Pod): File[] | undefined {
  const kind = ['configMap', 'secret', 'downwardAPI', 'projected'].find(
    (each) => volume.child(each).isThere,
  )
  if (kind === undefined) return undefined
  const source = volume.child(kind)
  const mode = source.integer('defaultMode')
  const files =
    kind === 'projected'
      ? source.list('sources').flatMap((each) => filesOf(each, 'name', pod))
      : filesOf(volume, 'secretName', pod)
  return files.map((file) => {
    const wanted = (file.mode ?? mode ?? usualMode) & 0o777
    return { ...file, mode: wanted === usualMode ? undefined : wanted }
  })
}

/** `secretField` is where a secret has its name. */
function filesOf(source: Fields, secretField: string, pod: Pod): File[] {
  const { namespace } = pod
  if (source.child('serviceAccountToken').isThere)
    return tokenFile(source.child('serviceAccountToken'), pod)
  if (source.child('downwardAPI').isThere)
    return source
      .child('downwardAPI')
      .list('items')
      .flatMap((item) => {
        const [as, mode] = [item.required('path'), item.integer('mode')]
        const file = downwardFile(item, pod)
        return file === undefined ? [] : [{ ...file, as, mode }]
      })
  const isSecret = source.child('secret').isThere
  const reference = source.child(isSecret ? 'secret' : 'configMap')
  if (!reference.isThere) return []
  const named = bundleNamed(reference, {
    isSecret,
    namespace,
    field: isSecret ? secretField : 'name',
  })
  // Kubernetes keeps this ConfigMap in each namespace.
  const isAuthority = !isSecret && reference.text('name') === 'kube-root-ca.crt'
  const bundle = isAuthority ? { ...accountBundle(pod), key: 'ca.crt' } : named
  const items = reference.list('items').map((item) => ({
    ...bundle,
    ...{ key: item.required('key'), as: item.required('path'), mode: item.integer('mode') },
  }))
  return items.length > 0 ? items : [bundle]
}

function tokenFile(source: Fields, pod: Pod): File[] {
  const as = source.required('path')
  source.ignore('expirationSeconds', 'the token is valid until its pod ends')
  const audience = source.text('audience') || accountAudience
  const key = audience === accountAudience ? 'token' : audiencePrefix + audience
  return [{ ...accountBundle(pod), key, as }]
}
