/**
 * Which keys of a member end by its list of what it keeps (see records/kept.ts). They are sorted by member, so that
 * a new list does not cost a look at all keys.
 */
import type { BigMaps } from '../../base/big-map.ts'
import { compareText, type MemberId } from '../../base/id.ts'
import { SortedLists } from '../../base/sorted-lists.ts'
import { kindOf, ownerOf } from '../../records/kinds.ts'

export class ListedKeys {
  readonly #byOwner: SortedLists<string>

  constructor(maps: BigMaps) {
    this.#byOwner = new SortedLists<string>(maps, 'members', compareText)
  }

  adopt(other: ListedKeys): void {
    this.#byOwner.adopt(other.#byOwner)
  }

  /** Sorted. */
  of(owner: MemberId): readonly string[] {
    return this.#byOwner.get(owner)
  }

  /** Does nothing for a key of another kind, and so does `remove`. */
  add(key: string): void {
    if (isListed(key)) this.#byOwner.put(ownerOf(key)!, key)
  }

  remove(key: string): void {
    if (isListed(key)) this.#byOwner.remove(ownerOf(key)!, key)
  }
}

/** Whether records of the key end by their owner's list. */
export function isListed(key: string): boolean {
  return kindOf(key)?.isListed === true
}
