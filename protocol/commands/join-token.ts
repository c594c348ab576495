/**
 * These commands make, revoke and use join tokens. A member counts the uses that it knows of. So each side of a
 * partition counts for itself, and so do two members that are asked within the time that gossip takes.
 */
import { millisOf } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { check } from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import { type JoinTokenBody, joinTokenSchema, joinTokenState } from '../records/join-token.ts'
import { kinds } from '../records/kinds.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'
import { admit } from './trust.ts'

const keysOf = ({ id }: { readonly id: string }) => [kinds.joinToken.key(id)]

export const joinTokenRules: Rules<'create-join-token' | 'revoke-join-token' | 'use-join-token'> = {
  'create-join-token': { decide: create, keysOf },
  'revoke-join-token': { decide: revoke, keysOf },
  'use-join-token': { decide: use, keysOf },
}

/** A token is kept for a day after its end, so that a machine that comes late is told why it is refused. */
const keptMs = 86_400_000

function create(command: CommandOf<'create-join-token'>, facts: Facts): Outcome {
  const { id, digest, key, uses, ttlMs, parent } = command
  const expiresAt = millisOf(facts.stamp()) + ttlMs
  const body = check(joinTokenSchema, {
    digest,
    key,
    uses,
    expiresAt,
    isRevoked: false,
    ...(parent && { parent }),
  })
  if (!body.ok)
    return {
      problem: { ...refusal('invalid', 'the join token is not valid'), issues: body.issues },
    }
  if (tokenOf(id, facts) !== undefined)
    return { problem: refusal('exists', `a join token ${id} already exists; create another`) }
  const ids = facts.keys(kinds.joinToken.prefix).map((each) => kinds.joinToken.idsOf(each)[0])
  const stale = staleKeys(ids, facts)
  if (ids.length >= limits.joinTokens && stale.length === 0)
    return { problem: refusal('overloaded', tooMany) }
  const deletions = stale.map((each) => ({ key: each, body: null }))
  const writes = [{ key: kinds.joinToken.key(id), body: body.value as Value }, ...deletions]
  return { writes, accepted: () => acceptedOf(id) }
}

const tooMany =
  `there are ${limits.joinTokens} join tokens, and each is kept for a day after it expires: ` +
  'use one token for many machines, with --uses'

/** Returns as many keys of old tokens as fit into one write. A token comes behind its admissions, so it goes last. */
function staleKeys(ids: readonly string[], facts: Facts): string[] {
  const endedBefore = millisOf(facts.stamp()) - keptMs
  const stale = ids.filter((id) => (tokenOf(id, facts)?.expiresAt ?? 0) < endedBefore)
  const admissions = facts.keys(kinds.admission.prefix)
  const keys = stale.flatMap((id) => [
    ...admissions.filter((key) => key.startsWith(kinds.admission.key(id, ''))),
    kinds.joinToken.key(id),
  ])
  return keys.slice(0, limits.recordsPerMessage - 1)
}

function revoke({ id }: CommandOf<'revoke-join-token'>, facts: Facts): Outcome {
  const token = tokenOf(id, facts)
  if (token === undefined) return { problem: refusal('not-found', `no join token ${id}`) }
  const expiresAt = Math.min(token.expiresAt, millisOf(facts.stamp()))
  const body = { ...token, expiresAt, isRevoked: true }
  return { writes: [{ key: kinds.joinToken.key(id), body }], accepted: () => acceptedOf(id) }
}

const endings = { revoked: 'was revoked', expired: 'has expired', 'used-up': 'is used up' }

/** A member that was admitted before may come again, because the answer to it may have been lost. */
function use(command: CommandOf<'use-join-token'>, facts: Facts): Outcome {
  const { id, member, name } = command
  const token = tokenOf(id, facts)
  if (token === undefined) return { problem: refusal('not-found', `no join token ${id}`) }
  const key = kinds.admission.key(id, member)
  const admissions = facts.keys(kinds.admission.key(id, ''))
  const used = admissions.includes(key) ? 0 : admissions.length
  const state = joinTokenState(token, used, millisOf(facts.stamp()))
  if (state !== 'valid')
    return { problem: refusal('invalid', `the join token ${id} ${endings[state]}`) }
  // The token is written again, so that the next use waits until this one is on the disk and can be counted. As a
  // rewording it loses to a revocation that is still on its way here.
  const same = { key: kinds.joinToken.key(id), body: token as Value, isRewording: true } as const
  const writes = [{ key, body: { name } }, same, ...admit(command, facts)]
  return { writes, accepted: () => acceptedOf(id) }
}

function tokenOf(id: string, facts: Facts): JoinTokenBody | undefined {
  return kinds.joinToken.read(facts.record(kinds.joinToken.key(id))?.body ?? null)
}

function acceptedOf(id: string) {
  return { created: false, id, version: null }
}
