/** What the command line of DC/OS asks of a cluster before anything else: who it is, and how to log in. */

import { optional } from '../../../../protocol/base/schema.ts'
import { uidOf } from '../../shared/uid.ts'
import { bodyOf, type Call, plainText, type Routes, read } from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'
import { fields, longText } from '../schema/parts.ts'

/** Clients choose their requests by this. It is the last release before `dcos` needed plug-ins from the cluster. */
const release = '1.11.0'

export const adminRoutes: Routes = [
  [
    /^\/metadata$/,
    { GET: (call) => ({ CLUSTER_ID: clusterIdOf(call), PUBLIC_IPV4: ownHost(call) }) },
  ],
  [
    /^\/dcos-metadata\/dcos-version\.json$/,
    { GET: () => ({ version: release, 'dcos-variant': 'open' }) },
  ],
  [/^\/ca\/dcos-ca\.crt$/, { GET: (call) => plainText(call, call.authority()) }],
  // A client asks for this only to learn whether it has to log in.
  [/^\/pkgpanda\/active\.buildinfo\.full\.json$/, { GET: () => ({}) }],
  [/^\/acs\/api\/v1\/auth\/providers$/, { GET: () => ({}) }],
  [/^\/acs\/api\/v1\/auth\/login$/, { POST: logIn }],
]

/** The command line lists only clusters whose id looks like a UUID of version 4. */
function clusterIdOf({ cluster }: Call): string {
  return uidOf(cluster).replace(/^(.{14})./, (_, before) => `${before}4`)
}

export function ownHost({ backend }: Call): string {
  return backend.view().node(backend.self)?.body?.host ?? ''
}

const loginSchema = fields({ password: optional(longText), token: optional(longText) })

/**
 * The password is a token of Starling, and is given back unseen. This route is open to all, so it must not tell whether
 * a guess is right. The gate checks the token with the next request, and counts wrong ones.
 */
function logIn(call: Call) {
  const { password, token = password } = read(loginSchema, bodyOf(call)).value
  if (token) return { token }
  throw invalidField('password', 'Use a token from `starling token` as the password.')
}
