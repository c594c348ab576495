/** These commands make and revoke access tokens. The agent has checked that the client may do that. */
import { millisOf } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { check } from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import { type AccessTokenBody, accessTokenSchema } from '../records/access-token.ts'
import { kinds } from '../records/kinds.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'

const keysOf = ({ id }: { readonly id: string }) => [kinds.accessToken.key(id)]

export const accessTokenRules: Rules<'create-access-token' | 'revoke-access-token'> = {
  'create-access-token': { decide: create, keysOf },
  'revoke-access-token': { decide: revoke, keysOf },
}

/** A token is kept for a day after its end, so that whoever still uses it is told why it is refused. */
const keptMs = 86_400_000

function create(command: CommandOf<'create-access-token'>, facts: Facts): Outcome {
  const { id, digest, grant, parent, ttlMs } = command
  const [key, now] = [kinds.accessToken.key(id), millisOf(facts.stamp())]
  const fields = { ...grant, digest, ...(parent !== null && { parent }), isRevoked: false }
  const body = check(accessTokenSchema, { ...fields, expiresAt: now + ttlMs })
  if (!body.ok)
    return { problem: { ...refusal('invalid', 'the token is not valid'), issues: body.issues } }
  if (facts.record(key) !== undefined)
    return { problem: refusal('exists', `a token ${id} already exists; create another`) }
  const all = facts.keys(kinds.accessToken.prefix).map((each) => [each, read(each, facts)] as const)
  // A token that this release cannot read is of a later one, and stays.
  const isStale = (token?: AccessTokenBody) => token !== undefined && token.expiresAt < now - keptMs
  const kept = all.flatMap(([, token]) => (isStale(token) ? [] : [token?.parent]))
  const excess = excessOf(kept, parent)
  if (excess !== undefined) return { problem: refusal('invalid', excess) }
  const stale = all.filter(([, token]) => isStale(token)).slice(0, limits.recordsPerMessage - 1)
  const deletions = stale.map(([each]) => ({ key: each, body: null }))
  const writes = [{ key, body: body.value as Value }, ...deletions]
  return { writes, accepted: () => ({ created: true, id, version: null }) }
}

/** `parents` has the parent of each token that is kept. */
function excessOf(parents: readonly (string | undefined)[], parent: string | null) {
  const advice =
    'and each counts until a day after it expires: give them shorter lifetimes, and reuse them'
  if (parents.length >= limits.accessTokens)
    return `there are ${limits.accessTokens} tokens, ${advice}`
  // The admin of one folder must not be able to keep root from making tokens, or people from logging in.
  const madeMax = (3 * limits.accessTokens) / 4
  if (parent !== null && parents.filter((each) => each !== undefined).length >= madeMax)
    return `tokens have created ${madeMax} others, ${advice}. Root on a node can still create one`
  if (parents.filter((each) => each === parent).length >= limits.tokensPerToken)
    return `this token has created ${limits.tokensPerToken} others, ${advice}`
  return undefined
}

function revoke({ id }: CommandOf<'revoke-access-token'>, facts: Facts): Outcome {
  const key = kinds.accessToken.key(id)
  const token = read(key, facts)
  if (token === undefined) return { problem: refusal('not-found', `no token ${id}`) }
  const expiresAt = Math.min(token.expiresAt, millisOf(facts.stamp()))
  const writes = [{ key, body: { ...token, expiresAt, isRevoked: true } as Value }]
  return { writes, accepted: () => ({ created: false, id, version: null }) }
}

function read(key: string, facts: Facts): AccessTokenBody | undefined {
  return kinds.accessToken.read(facts.record(key)?.body ?? null)
}
