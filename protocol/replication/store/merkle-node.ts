/**
 * The nodes of a Merkle tree. They never change: a batch of changes makes new nodes along the paths from the root to
 * its buckets, and keeps all others.
 *
 * Up to `bucketMax` items below a node stay one sorted list, its bucket. The bucket is split when it grows and gathered
 * again when it shrinks, so an empty replica costs one node and 100,000 records cost about 5,000. The rejected
 * alternative, 65,536 leaves from the beginning, costs a megabyte for each of thousands of simulated replicas.
 *
 * In a simulator thousands of replicas hold the same items. Equal nodes are looked for among the latest ones, so these
 * replicas share one tree.
 */
import { compareText } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { limits } from '../../base/limits.ts'
import { isSameList, lowerBound } from '../../base/list.ts'
import { areStepsShared } from '../../base/sharing.ts'
import { fanOut } from './packed-hashes.ts'

export interface TreeItem {
  readonly key: string
  /** A hash of the key, which says where in the tree the item belongs. */
  readonly place: number
  /** The two halves of the hash of the item's contents. */
  readonly high: number
  readonly low: number
}

/** An item's position in the order of the tree: by place, then by key. */
export type Position = Pick<TreeItem, 'place' | 'key'>

export interface TreeNode<T> {
  /** Nodes of two depths are never equal, though they hold the same: one more item splits them by different digits. */
  readonly depth: number
  /** The hashes of all items below the node, combined by XOR. */
  readonly high: number
  readonly low: number
  readonly count: number
  /** A node has either a bucket of items or children. */
  readonly items: readonly T[] | undefined
  readonly children: readonly (TreeNode<T> | undefined)[] | undefined
}

/** Changes in their order. Each item is added or, where `isRemoved` says so, removed. */
export interface Changes<T> {
  readonly items: T[]
  readonly isRemoved: boolean[]
}

/** Digits of a path from the root to the bottom of the tree. */
export const pathDigitsMax = 8
const bucketMax = limits.syncListed

export function emptyRoot<T extends TreeItem>(): TreeNode<T> {
  return bucketWith<T>([], 0)
}

/** Returns the node after the changes, which all have to belong below it. */
export function changed<T extends TreeItem>(node: TreeNode<T>, changes: Changes<T>): TreeNode<T> {
  let { high, low, count } = node
  for (let i = 0; i < changes.items.length; i++) {
    high ^= changes.items[i]!.high
    low ^= changes.items[i]!.low
    count += changes.isRemoved[i] ? -1 : 1
  }
  const { depth } = node
  if (node.children !== undefined && count > bucketMax / 2) {
    const children = changedChildren(node, changes)
    return known({ depth, high, low, count, items: undefined, children })
  }
  const items = changedItems(node.items ?? [...itemsOf(node, undefined)], changes)
  return splitIfLarge({ depth, high, low, count, items, children: undefined })
}

function changedChildren<T extends TreeItem>(
  { children, depth }: TreeNode<T>,
  { items, isRemoved }: Changes<T>,
): (TreeNode<T> | undefined)[] {
  const shares = new Array<Changes<T> | undefined>(fanOut)
  for (let i = 0; i < items.length; i++) {
    const digit = digitAt(items[i]!.place, depth)
    shares[digit] ??= { items: [], isRemoved: [] }
    shares[digit].items.push(items[i]!)
    shares[digit].isRemoved.push(isRemoved[i]!)
  }
  return children!.map((child, digit) => {
    const share = shares[digit]
    if (share === undefined) return child
    const after = changed(child ?? bucketWith<T>([], depth + 1), share)
    return after.count === 0 ? undefined : after
  })
}

function changedItems<T extends TreeItem>(before: readonly T[], changes: Changes<T>): readonly T[] {
  const items = before.slice()
  for (let i = 0; i < changes.items.length; i++) {
    const item = changes.items[i]!
    if (!changes.isRemoved[i]) {
      insert(items, item)
      continue
    }
    const at = indexOfHeld(items, item)
    const next = changes.items[i + 1]
    // Most removals make room for a newer version of the same key.
    if (next?.key === item.key && next.place === item.place && !changes.isRemoved[i + 1]) {
      items[at] = next
      i++
    } else items.splice(at, 1)
  }
  // An array that has grown has spare room.
  return items.length > before.length ? items.slice() : items
}

function insert<T extends TreeItem>(items: T[], item: T): void {
  const at = indexIn(items, item)
  const next = items[at]
  if (next !== undefined && comparePositions(next, item) === 0)
    invariant(false, `${item.key} was added to the Merkle tree twice`)
  items.splice(at, 0, item)
}

function indexOfHeld(items: readonly TreeItem[], item: TreeItem): number {
  const same = items.indexOf(item)
  if (same >= 0) return same
  const at = indexIn(items, item)
  const held = items[at]
  invariant(
    held?.key === item.key && held.high === item.high && held.low === item.low,
    () => `${item.key} was removed from the Merkle tree, which does not have it with this hash`,
  )
  return at
}

function bucketWith<T extends TreeItem>(items: readonly T[], depth: number): TreeNode<T> {
  let high = 0
  let low = 0
  for (const item of items) {
    high ^= item.high
    low ^= item.low
  }
  return { depth, high, low, count: items.length, items, children: undefined }
}

/** The bucket or, where its items are too many for one, a node with a bucket for each digit. */
function splitIfLarge<T extends TreeItem>(bucket: TreeNode<T>): TreeNode<T> {
  const { depth, high, low, count } = bucket
  if (count <= bucketMax || depth === pathDigitsMax) return known(bucket)
  const shares: T[][] = Array.from({ length: fanOut }, () => [])
  for (const item of bucket.items!) shares[digitAt(item.place, depth)]!.push(item)
  const children = shares.map((share) =>
    share.length === 0 ? undefined : splitIfLarge(bucketWith(share.slice(), depth + 1)),
  )
  return known({ depth, high, low, count, items: undefined, children })
}

/** All items below the node in the order of the tree, beginning at `from`. */
export function* itemsOf<T extends TreeItem>(
  node: TreeNode<T>,
  from: Position | undefined,
): Iterable<T> {
  if (node.items !== undefined) {
    for (const item of node.items)
      if (from === undefined || comparePositions(item, from) >= 0) yield item
    return
  }
  const first = from === undefined ? -1 : digitAt(from.place, node.depth)
  for (let digit = Math.max(first, 0); digit < fanOut; digit++) {
    const child = node.children![digit]
    if (child !== undefined) yield* itemsOf(child, digit === first ? from : undefined)
  }
}

/** The digit of a place that says under which child of a node at this depth it is. */
export function digitAt(place: number, depth: number): number {
  return (place >>> (28 - 4 * depth)) & 15
}

function comparePositions(a: Position, b: Position): number {
  return a.place - b.place || compareText(a.key, b.key)
}

/** Where the item is in the sorted list, or where it would be. */
function indexIn(items: readonly TreeItem[], item: TreeItem): number {
  return lowerBound(items, (each) => comparePositions(each, item) < 0)
}

const nodesRemembered = 16_384
let lastNodes: (TreeNode<TreeItem> | undefined)[] | undefined

/** An equal node that another replica of this process has made lately, or else this one. */
function known<T extends TreeItem>(node: TreeNode<T>): TreeNode<T> {
  if (!areStepsShared()) return node
  lastNodes ??= new Array(nodesRemembered)
  const slot = (node.high ^ node.low ^ node.depth) & (nodesRemembered - 1)
  const held = lastNodes[slot]
  const isAlike = held?.high === node.high && held.low === node.low && held.count === node.count
  if (isAlike && held.depth === node.depth && isSame(held, node)) return held as TreeNode<T>
  lastNodes[slot] = node
  return node
}

/** Whether both hold the very same items. Equal hashes are not enough. */
function isSame(a: TreeNode<TreeItem>, b: TreeNode<TreeItem>): boolean {
  if (a === b) return true
  if (a.items !== undefined && b.items !== undefined)
    return a.count === b.count && isSameList(a.items, b.items)
  if (a.children === undefined || b.children === undefined) return false
  for (let i = 0; i < fanOut; i++) {
    const child = a.children[i]
    const other = b.children[i]
    if (child === other) continue
    if (child === undefined || other === undefined || !isSame(child, other)) return false
  }
  return true
}
