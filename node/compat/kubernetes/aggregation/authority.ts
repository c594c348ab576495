/**
 * How an extension API knows who asks. An agent shows a client certificate, and names the user in headers. The
 * authority of that certificate follows from the cluster's key, and extension APIs read it from a ConfigMap.
 */
import { createHash } from 'node:crypto'
import { p256 } from '@noble/curves/nist.js'
import { remembered } from '../../../../protocol/base/remembered.ts'
import type { Backend } from '../../../api/backend.ts'
import { certify, type Holder, privateKeyPem } from '../../../cluster/identity/certificate.ts'
import { uidOf } from '../../shared/uid.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { keyOf } from '../objects/object.ts'
import { forbidden } from '../objects/refusals.ts'
import type { State } from '../store/state.ts'
import { sortedStems } from '../store/stems.ts'
import { proxiedApis } from './api-services.ts'

export const userHeader = 'X-Remote-User'
export const groupHeader = 'X-Remote-Group'

const clientName = 'front-proxy-client'
const settings = { namespace: 'kube-system', name: 'extension-apiserver-authentication' }

interface Credentials {
  readonly authority: string
  readonly cert: string
  readonly key: string
}

export function proxyCredentials(sealer: Backend['sealer']): Credentials {
  return credentialsOf(sealer, sealer.key)
}

const credentialsOf = remembered((sealer: Backend['sealer'], key: string): Credentials => {
  const seed = createHash('sha384').update(sealer.macOf('front proxy authority', key)!).digest()
  const issuer: Holder = {
    name: 'Starling front proxy',
    secretKey: p256.utils.randomSecretKey(seed),
  }
  const client: Holder = { name: clientName, secretKey: p256.utils.randomSecretKey() }
  return {
    authority: certify(issuer, issuer),
    cert: certify(client, issuer, []),
    key: privateKeyPem(client),
  }
})

/** The ConfigMap is there while an APIService is. */
function settingsIn(state: State): Held[] {
  const times = proxiedApis(state).map(({ metadata }) => metadata.creationTimestamp)
  if (times.length === 0) return []
  const data = {
    'requestheader-client-ca-file': proxyCredentials(state.backend.sealer).authority,
    'requestheader-allowed-names': JSON.stringify([clientName]),
    'requestheader-username-headers': JSON.stringify([userHeader]),
    'requestheader-group-headers': JSON.stringify([groupHeader]),
    'requestheader-extra-headers-prefix': JSON.stringify(['X-Remote-Extra-']),
  }
  const metadata = { ...settings, uid: uidOf(keyOf(settings)), creationTimestamp: times.sort()[0] }
  return [{ object: { apiVersion: 'v1', kind: 'ConfigMap', metadata, data }, written: 1 }]
}

/** Adds that ConfigMap to the others. Whoever could write it could act as any user at an extension API. */
export function withProxyAuthority(resource: Resource): Resource {
  if (resource.kind !== 'ConfigMap') return resource
  const requireOther = ({ namespace = '', name }: { namespace?: string; name: string }): void => {
    if (keyOf({ namespace, name }) === keyOf(settings))
      throw forbidden(resource, name, 'it follows from the cluster key and cannot be changed')
  }
  return {
    ...resource,
    stems: (state, scope) => [sortedStems([settings], scope), ...resource.stems(state, scope)],
    objectsAt: (state, stem) =>
      keyOf(stem) === keyOf(settings) ? settingsIn(state) : resource.objectsAt(state, stem),
    write(state, object, held) {
      requireOther(object.metadata)
      return resource.write!(state, object, held)
    },
    remove(state, held, how) {
      requireOther(held.object.metadata)
      return resource.remove!(state, held, how)
    },
  }
}
