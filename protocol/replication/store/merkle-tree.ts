/**
 * A fingerprint of all that a replica holds, which says where two replicas differ: a Merkle tree with 16 children a
 * node over hashed keys. A node's hash is the XOR of the hashes of all items below it. So replicas with equal
 * contents have an equal root, whatever the order in which the contents came, and one difference costs a walk from
 * the root to one bucket.
 *
 * A path is a text of hexadecimal digits, the first ones of an item's place; the root's path is empty. There is an
 * answer for every path, whether or not the tree has a node there, so two trees can be compared that are split
 * differently.
 *
 * The root hash is needed all the time, and the nodes only for a comparison. So changes wait, and are made together.
 *
 * Its 64 bits resist accidents, not adversaries (see base/hash.ts).
 */
import { hashName } from '../../base/hash.ts'
import { compareText } from '../../base/id.ts'
import { areRecordsShared } from '../../base/sharing.ts'
import {
  type Changes,
  changed,
  digitAt,
  emptyRoot,
  itemsOf,
  type Position,
  pathDigitsMax,
  type TreeItem,
  type TreeNode,
} from './merkle-node.ts'
import { fanOut } from './packed-hashes.ts'

/**
 * So many changes may wait. Each keeps an item in memory that may be gone otherwise. Simulated members share their
 * items, so there it costs nothing.
 */
const waitingMax = { own: 32, shared: 4096 }

export class MerkleTree<T extends TreeItem> {
  #root: TreeNode<T> = emptyRoot<T>()
  /** The changes that the nodes do not have yet, and the hash of everything with them. */
  #waiting: Changes<T> | undefined
  #high = 0
  #low = 0
  #name: string | undefined

  copy(): MerkleTree<T> {
    const copy = new MerkleTree<T>()
    copy.#root = this.#currentRoot()
    copy.#high = this.#high
    copy.#low = this.#low
    copy.#name = this.root()
    return copy
  }

  /** The hash of everything, as sixteen hexadecimal digits. */
  root(): string {
    this.#name ??= nameOf(this.#high, this.#low)
    return this.#name
  }

  add(item: T): void {
    this.#note(item, false)
  }

  /** The item must have the hash with which it was added. */
  remove(item: T): void {
    this.#note(item, true)
  }

  #note(item: T, isRemoved: boolean): void {
    this.#high ^= item.high
    this.#low ^= item.low
    this.#name = undefined
    this.#waiting ??= { items: [], isRemoved: [] }
    this.#waiting.isRemoved.push(isRemoved)
    const count = this.#waiting.items.push(item)
    if (count >= (areRecordsShared() ? waitingMax.shared : waitingMax.own)) this.#currentRoot()
  }

  #currentRoot(): TreeNode<T> {
    if (this.#waiting !== undefined) this.#root = changed(this.#root, this.#waiting)
    this.#waiting = undefined
    return this.#root
  }

  /** The number of items below the path. */
  count(path: string): number {
    const found = this.#find(path)
    if (found === undefined) return 0
    if (found.depth === path.length) return found.count
    let items = 0
    for (const item of found.items!) if (isBelow(item, path)) items += 1
    return items
  }

  /** The high and the low half of the hash of each child of the path, both zero for an empty child. */
  children(path: string): Uint32Array {
    const words = new Uint32Array(2 * fanOut)
    const found = this.#find(path)
    if (found === undefined) return words
    if (found.children !== undefined)
      found.children.forEach((child, digit) => {
        if (child !== undefined) addHash(words, digit, child)
      })
    else
      for (const item of found.items!)
        if (isBelow(item, path)) addHash(words, digitAt(item.place, path.length), item)
    return words
  }

  /** The items below the path in the order of the tree, beginning at `from`. */
  *items(path: string, from?: Position): Iterable<T> {
    const found = this.#find(path)
    if (found === undefined) return
    const order = from === undefined ? 1 : compareText(path, pathOf(from.place, path.length))
    if (order < 0) return
    for (const item of itemsOf(found, order === 0 ? from : undefined))
      if (found.depth === path.length || isBelow(item, path)) yield item
  }

  /** The node of the path or, where the tree is not split that far, the bucket that holds what is below the path. */
  #find(path: string): TreeNode<T> | undefined {
    let node: TreeNode<T> | undefined = this.#currentRoot()
    for (let depth = 0; depth < path.length; depth++) {
      if (node.children === undefined) return node
      node = node.children[Number.parseInt(path[depth]!, fanOut)]
      if (node === undefined) return undefined
    }
    return node
  }
}

const namesKept = 256
const lastNames = new Array<{ high: number; low: number; name: string } | undefined>(namesKept)

/** Simulated replicas with the same hash get the same string, which is compared without a look at its characters. */
function nameOf(high: number, low: number): string {
  const slot = low & (namesKept - 1)
  const held = lastNames[slot]
  if (held?.high === high && held.low === low) return held.name
  const name = hashName(high, low)
  lastNames[slot] = { high, low, name }
  return name
}

/** The first digits of the path to a place. */
export function pathOf(place: number, digits: number): string {
  return place.toString(16).padStart(pathDigitsMax, '0').slice(0, digits)
}

function isBelow(item: TreeItem, path: string): boolean {
  return path === '' || item.place >>> (32 - 4 * path.length) === Number.parseInt(path, 16)
}

function addHash(
  words: Uint32Array,
  digit: number,
  { high, low }: Pick<TreeItem, 'high' | 'low'>,
): void {
  words[2 * digit]! ^= high
  words[2 * digit + 1]! ^= low
}
