/**
 * Makes and reads access tokens. A token is `stl_ID_SECRET`: the id finds its record, and the secret has 192 random
 * bits. Scanners for secrets can know it by its beginning.
 */

import { createHash, randomBytes } from 'node:crypto'
import { limits } from '../../../protocol/base/limits.ts'
import { refine, text } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import {
  type AccessTokenBody,
  type AccessTokenState,
  accessTokenState,
} from '../../../protocol/records/access-token.ts'
import { duration, durationMs } from '../../../protocol/records/job/duration.ts'
import { idProblem, newIdProblem } from '../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../protocol/records/kinds.ts'

export interface KnownToken extends AccessTokenBody {
  readonly id: string
  readonly state: AccessTokenState
}

type View = Pick<ClusterView, 'record' | 'time'>

const prefix = 'stl_'
const form = /^stl_([0-9a-f]{12})_[0-9a-f]{48}$/

const ttlMax = '8760h'

export const ttlSchema = refine(duration, (ttl, path, complain) => {
  if (durationMs(ttl) < 1000 || durationMs(ttl) > durationMs(ttlMax))
    complain(path, `must be from 1s to ${ttlMax}`)
})

export const folderSchema = refine(
  text({ min: 1, max: limits.jobIdLength - 2 }),
  (name, path, complain) => {
    if (idProblem(`${name}/a`) ?? newIdProblem(`${name}/a`))
      complain(
        path,
        'must be a folder, such as shop or shop/eu: in lower case, without `--`, and not `default`',
      )
  },
)

export function newAccessToken(): { id: string; token: string; digest: string } {
  const id = randomBytes(6).toString('hex')
  const token = `${prefix}${id}_${randomBytes(24).toString('hex')}`
  return { id, token, digest: digestOf(token) }
}

/** Whether somebody has meant this as an access token, even if it was cut short. */
export function isMeantAsAccessToken(token: string): boolean {
  return token.startsWith(prefix)
}

export function idIn(token: string): string | undefined {
  return form.exec(token)?.[1]
}

export function digestOf(token: string): string {
  return createHash('sha256').update(token).digest('hex')
}

/** The `expiresAt` of the result is when it really ends, which may be with its parent. */
export function findAccessToken(view: View, id: string): KnownToken | undefined {
  const body = bodyOf(view, id)
  if (body === undefined) return undefined
  const parent = body.parent === undefined ? undefined : bodyOf(view, body.parent)
  const expiresAt = Math.min(body.expiresAt, parent?.expiresAt ?? Infinity)
  return { ...body, id, expiresAt, state: accessTokenState(body, parent, view.time()) }
}

/** Returns them by id. */
export function allAccessTokens(view: View & Pick<ClusterView, 'keys'>): KnownToken[] {
  const keys = view.keys(kinds.accessToken.prefix).filter((key) => kinds.accessToken.isKindOf(key))
  const ids = keys.map((key) => kinds.accessToken.idsOf(key)[0])
  return ids.sort().flatMap((id) => findAccessToken(view, id) ?? [])
}

function bodyOf(view: View, id: string): AccessTokenBody | undefined {
  return kinds.accessToken.read(view.record(kinds.accessToken.key(id))?.body ?? null)
}

/** A join token gives more than any access token, so it must not outlast the one with which it was made. */
export function hasMakerEnded(
  { parent }: { readonly parent?: string | undefined },
  view: Parameters<typeof findAccessToken>[0],
): boolean {
  return parent !== undefined && findAccessToken(view, parent)?.state !== 'valid'
}
