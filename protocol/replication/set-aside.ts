/**
 * A record over which the core crashes would end every agent, again at each start. So a crash names the records that
 * were being worked on, and the agent can tell its next core to set them aside.
 *
 * A record that is set aside is kept, hashed and passed on, so replicas stay equal. Only its body counts as one that
 * this version cannot read, which all parts expect of later versions: the tasks of such a job go on.
 */
import type { MemberId } from '../base/id.ts'
import { blamedKeys } from '../base/invariant.ts'
import { limits } from '../base/limits.ts'
import { isPlainObject } from '../base/schema.ts'
import type { StoreWrite } from '../contract/effect.ts'
import { kindOf, kinds, ownerOf } from '../records/kinds.ts'
import { dotName, type ReplicaRecord } from './store/record.ts'

export interface Suspect {
  readonly key: string
  /** The write, as `dotName` gives it. A later write of the key is read again. */
  readonly dot: string
}

const prefix = 'set-aside/'
const suspects = new WeakMap<object, readonly Suspect[]>()

/** Like the salt, this is handed to a core with its journal, and is never stored. */
export function setAsideWrite({ key, dot }: Suspect): StoreWrite {
  return { key: `${prefix}${key}#${dot}`, value: true }
}

/** Returns a function that gives each record as it is to be held. */
export function settingAside(
  journal: Iterable<StoreWrite>,
): (record: ReplicaRecord) => ReplicaRecord {
  const named = new Set<string>()
  for (const { key } of journal) if (key.startsWith(prefix)) named.add(key)
  if (named.size === 0) return asItIs
  return (record) => {
    const { key, body } = record
    if (!isPlainObject(body) || !named.has(setAsideWrite({ key, dot: dotName(record) }).key))
      return record
    const unread = { ...body }
    kindOf(key)?.refuseToRead(unread)
    return { ...record, body: unread }
  }
}

const asItIs = (record: ReplicaRecord) => record

/** Notes which writes the keys had that the error blames. What a member says of itself is never suspected. */
export function nameSuspects(
  error: unknown,
  replica: { readonly self: MemberId; get(key: string): ReplicaRecord | undefined },
): void {
  const keys = blamedKeys(error)
  if (keys.length === 0 || keys.length > limits.suspectsPerCrash) return
  const found = [...new Set(keys.flatMap(withSpec))].flatMap((key) => {
    const record = ownerOf(key) === replica.self ? undefined : replica.get(key)
    return record && kindOf(key)?.read(record.body) ? [{ key, dot: dotName(record) }] : []
  })
  suspects.set(error as object, found)
}

export function suspectsOf(error: unknown): readonly Suspect[] {
  return suspects.get(error as object) ?? []
}

/** A job that lacked only its count or its pause would be changed. Without its spec it stays as it is. */
function withSpec(key: string): string[] {
  const kind = kindOf(key)
  return kind?.prefix === kinds.spec.prefix ? [kinds.spec.key(kind.idsOf(key)[0]!), key] : [key]
}
