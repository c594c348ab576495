/** Commands about a secret. Its value comes sealed, so no rule here can depend on it. */

import { check } from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import type { Notification } from '../contract/effect.ts'
import type { Problem } from '../contract/request.ts'
import { byDocument } from '../placement/state/document-index.ts'
import { kinds } from '../records/kinds.ts'
import { type SecretBody, secretName, secretVersion, valueIdOf } from '../records/secret.ts'
import {
  type Accepted,
  type CommandOf,
  type Facts,
  type Outcome,
  type Rules,
  refusal,
  type Write,
} from './command.ts'

type SecretCommand = 'set-secret' | 'reseal-secret' | 'delete-secret'

const keysOf = ({ name }: { readonly name: string }) => [kinds.secret.key(name)]

export const secretRules: Rules<SecretCommand> = {
  'set-secret': { decide: set, keysOf },
  'reseal-secret': { decide: reseal, keysOf },
  'delete-secret': { decide: remove, keysOf },
}

/** By default the same value again is a new write, since whoever reads the events should see it. */
function set(command: CommandOf<'set-secret'>, facts: Facts): Outcome {
  const { name, sealed, valueId, mode, ifMatch } = command
  const checked = check(secretName, name)
  if (!checked.ok) {
    const issues = checked.issues.map((issue) => ({ ...issue, path: 'name' }))
    return { problem: { ...refusal('invalid', 'the name is not valid'), issues } }
  }
  const held = find(name, facts)
  if (mode === 'create' && held !== undefined)
    return { problem: refusal('exists', `secret ${name} exists at version ${held.version}`) }
  if (mode === 'replace' && held === undefined) return { problem: noSuchSecret(name) }
  const problem = mismatch(name, ifMatch, held)
  if (problem !== undefined) return { problem }
  if (command.ifChanged && held !== undefined && valueIdOf(held.body) === valueId)
    return {
      accepted: { created: false, id: name, version: held.version },
      confirm: keysOf(command),
    }
  const before = held && valueInUse(name, held.body, valueId, facts)
  const body: SecretBody = { sealed, valueId, ...(before && { before }), setBy: facts.self }
  const write = { key: kinds.secret.key(name), body: body as Value }
  return written(name, write, held === undefined, secretChanged(name, 'set', facts))
}

/** The earlier value that instances of some job still start with. No other one is kept. */
function valueInUse(
  name: string,
  held: SecretBody,
  next: string,
  facts: Facts,
): SecretBody['before'] {
  const key = kinds.secret.key(name)
  const users = facts.index(byDocument).idsWith(key)
  const inUse = new Set(users.map((id) => facts.job(id)!.proven?.settings?.values[key]))
  const { sealed, before } = held
  const kept = [{ sealed, valueId: valueIdOf(held) }, ...(before ? [before] : [])]
  return kept.find(({ valueId }) => valueId !== next && inUse.has(valueId))
}

/** The same value under another key. It changes nothing that anybody has set since. */
function reseal(command: CommandOf<'reseal-secret'>, facts: Facts): Outcome {
  const { name, sealed, before, ifMatch } = command
  const held = find(name, facts)
  if (held === undefined) return { problem: noSuchSecret(name) }
  const problem = mismatch(name, ifMatch, held)
  if (problem !== undefined) return { problem }
  const earlier = before && { before: { ...held.body.before, sealed: before } }
  const body = { ...held.body, sealed, ...earlier } as Value
  return written(name, { key: kinds.secret.key(name), body, isRewording: true }, false)
}

function remove({ name, ifMatch, mayBeAbsent }: CommandOf<'delete-secret'>, facts: Facts): Outcome {
  const held = find(name, facts)
  if (held === undefined && mayBeAbsent)
    return { accepted: { created: false, id: name, version: null }, confirm: [] }
  if (held === undefined) return { problem: noSuchSecret(name) }
  const problem = mismatch(name, ifMatch, held)
  if (problem !== undefined) return { problem }
  const accepted = { created: false, id: name, version: held.version }
  return {
    writes: [{ key: kinds.secret.key(name), body: null }],
    notifications: [secretChanged(name, 'deleted', facts)],
    accepted: () => accepted,
  }
}

interface Held {
  readonly body: SecretBody
  readonly version: string
}

function find(name: string, facts: Facts): Held | undefined {
  const record = facts.record(kinds.secret.key(name))
  const body = kinds.secret.read(record?.body ?? null)
  if (record === undefined || body === undefined) return undefined
  return { body, version: secretVersion(record) }
}

function written(id: string, write: Write, created: boolean, notification?: Notification): Outcome {
  const accepted = ([dot]: readonly { author: string; counter: number }[]): Accepted => ({
    created,
    id,
    version: secretVersion(dot!),
  })
  return { writes: [write], accepted, notifications: notification ? [notification] : [] }
}

function mismatch(
  name: string,
  ifMatch: string | null,
  held: Held | undefined,
): Problem | undefined {
  if (ifMatch === null || ifMatch === held?.version) return undefined
  const version = held?.version ?? 'none'
  return refusal('version-mismatch', `the version of secret ${name} is ${version}, not ${ifMatch}`)
}

function noSuchSecret(name: string): Problem {
  return refusal('not-found', `no secret ${name}`)
}

function secretChanged(secret: string, change: 'set' | 'deleted', { self }: Facts): Notification {
  return { type: 'secret-changed', secret, member: self, change }
}
