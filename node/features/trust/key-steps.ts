/**
 * Each agent takes three steps in a rotation: it accepts the new key, it uses it, and it stops accepting the others.
 * It takes a step when all present nodes have taken the one before, so any two of them can always be linked.
 */
import type { Millis } from '../../../protocol/base/id.ts'
import type { Rotation } from '../../../protocol/records/trust.ts'
import { keyName } from '../../cluster/identity/cluster-key.ts'
import { formerLimit, type Keyring, keysMax } from '../../cluster/identity/keyring.ts'

export type Keys = Pick<Keyring, 'keys' | 'former'>

/** One node that is stuck must not keep the old key alive. It keeps its links, and can fetch the key later. */
export const patienceMs = 30_000

export interface Situation {
  readonly rotation: Pick<Rotation, 'key' | 'graceUntil'>
  readonly now: Millis
  /** So long ago has this agent taken its last step. */
  readonly waitedMs: number
  /** Returns the names of the keys that each other present node accepts, first the one in use. */
  others(): readonly (readonly string[])[]
}

/** Returns undefined if there is nothing to do now, or if the agent has to fetch the key first. */
export function nextKeys(held: Keys, { rotation, now, waitedMs, others }: Situation) {
  const fresh = findKey(held, rotation.key)
  if (fresh === undefined) return undefined
  if (!held.keys.includes(fresh)) return accepting(held, fresh)
  const isOverdue = waitedMs >= patienceMs
  if (held.keys[0] !== fresh) {
    const all = others()
    const lacking = all.filter((keys) => !keys.includes(rotation.key)).length
    // Secrets are sealed with the key in use, so it must not be one that could be lost with a few nodes.
    const isSpread = 2 * lacking < all.length + 1
    const isDue = lacking === 0 || all.some(isUsing(rotation)) || (isOverdue && isSpread)
    return isDue ? using(held, fresh) : undefined
  }
  if (held.keys.length === 1 || now < rotation.graceUntil) return undefined
  return isOverdue || others().every(isUsing(rotation)) ? keeping(held, [fresh]) : undefined
}

/** Takes in the keys of another agent. Only that of the rotation is accepted, and the others open old secrets. */
export function mergedKeys(ours: Keys, theirs: Keys, rotation: Pick<Rotation, 'key'> | undefined) {
  const wanted = rotation?.key ?? keyName(theirs.keys[0])
  const fresh = findKey(ours, wanted) ?? findKey(theirs, wanted)
  const isUnknown = (key: Uint8Array) => key !== fresh && findKey(ours, keyName(key)) === undefined
  const all = [...theirs.keys, ...theirs.former]
  // Their keys behind one that we share are old ones that we have dropped, and must not push out those that we kept.
  const shared = all.findIndex(
    (key, i) => i >= theirs.keys.length - 1 && key !== fresh && !isUnknown(key),
  )
  const isAhead = findKey(theirs, wanted) !== undefined
  const recent = shared >= 0 ? shared : isAhead ? all.length : theirs.keys.length
  const [newer, older] = [
    all.slice(0, recent).filter(isUnknown),
    all.slice(recent).filter(isUnknown),
  ]
  const merged = { keys: ours.keys, former: distinct([...newer, ...ours.former, ...older]) }
  if (fresh === undefined) return keeping(merged, merged.keys)
  return keyName(theirs.keys[0]) === wanted ? using(merged, fresh) : accepting(merged, fresh)
}

export function findKey({ keys, former }: Keys, name: string): Uint8Array | undefined {
  return [...keys, ...former].find((key) => keyName(key) === name)
}

/** After several rotations in a row, the oldest key that is not in use makes room. */
export function accepting(held: Keys, fresh: Uint8Array): Keys {
  const [first, ...rest] = distinct([...held.keys, fresh])
  return keeping(held, [first!, ...rest.slice(1 - keysMax)])
}

/** The key that was in use counts as a former one from now on, so what it has sealed is sealed anew. */
function using(held: Keys, fresh: Uint8Array): Keys {
  const others = distinct([fresh, ...held.keys]).slice(1, keysMax)
  return keeping({ keys: held.keys, former: [held.keys[0], ...held.former] }, [fresh, ...others])
}

function keeping(held: Keys, keys: Keyring['keys']): Keys {
  const dropped = held.keys.filter((key) => !keys.includes(key))
  const former = distinct([keys[0], ...dropped, ...held.former]).slice(1)
  return { keys, former: former.slice(0, formerLimit) }
}

function distinct(keys: readonly Uint8Array[]): Uint8Array[] {
  const names = keys.map(keyName)
  return keys.filter((_, i) => names.indexOf(names[i]!) === i)
}

function isUsing({ key }: Pick<Rotation, 'key'>) {
  return (keys: readonly string[]) => keys[0] === key
}

/** Whether a node that accepts these keys has taken all steps to `key`. During a grace it keeps the earlier one. */
export function hasRotated(
  keys: readonly string[] | undefined,
  key: string,
  hasGrace: boolean,
): boolean {
  return keys?.[0] === key && (hasGrace || keys.length === 1)
}
