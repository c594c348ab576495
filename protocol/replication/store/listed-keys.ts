/**
 * Which keys of a member end by its list of what it keeps (see records/kept.ts). They are sorted by member, so that
 * a new list does not cost a look at all keys.
 */
import type { BigMap, BigMaps } from '../../base/big-map.ts'
import { compareText, type MemberId } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { inserted, lowerBound, removed } from '../../base/list.ts'
import { shared } from '../../base/sharing.ts'
import { kindOf, ownerOf } from '../../records/kinds.ts'

const none: readonly string[] = []

export class ListedKeys {
  readonly #maps: BigMaps
  /** The lists are replaced and never changed, because simulated members share them. */
  #byOwner: BigMap<readonly string[]>

  constructor(maps: BigMaps) {
    this.#maps = maps
    this.#byOwner = maps.create('members')
  }

  adopt(other: ListedKeys): void {
    this.#byOwner = this.#maps.copy(other.#byOwner)
  }

  /** Sorted. */
  of(owner: MemberId): readonly string[] {
    return this.#byOwner.get(owner) ?? none
  }

  /** Does nothing for a key of another kind, and so does `remove`. */
  add(key: string): void {
    if (!isListed(key)) return
    const owner = ownerOf(key)!
    const keys = this.of(owner)
    this.#byOwner.set(owner, keys.length === 0 ? [key] : withKey(keys, key))
  }

  remove(key: string): void {
    if (!isListed(key)) return
    const owner = ownerOf(key)!
    const left = withoutKey(this.of(owner), key)
    if (left.length > 0) this.#byOwner.set(owner, left)
    else this.#byOwner.delete(owner)
  }
}

/** Whether records of the key end by their owner's list. */
export function isListed(key: string): boolean {
  return kindOf(key)?.isListed === true
}

const withKey = shared((keys: readonly string[], key: string): readonly string[] =>
  inserted(keys, indexIn(keys, key), key),
)

const withoutKey = shared((keys: readonly string[], key: string): readonly string[] => {
  const at = indexIn(keys, key)
  invariant(keys[at] === key, () => `${key} was removed from its owner's keys, and was not there`)
  return removed(keys, at)
})

/** Where the key is in the sorted list, or where it would be. */
function indexIn(keys: readonly string[], key: string): number {
  return lowerBound(keys, (each) => compareText(each, key) < 0)
}
