/**
 * Persistent maps that share what is equal. All maps of a kind number their keys in the same way. A map is the root of
 * a radix tree over these numbers, with 32 children a node, whose nodes never change. A change makes new nodes on one
 * path, and the old nodes remember them: the next map that makes the same change to the same node gets the same new
 * nodes. Nodes with equal contents are one node (hash-consing), so maps are the same again after the same changes in
 * another order. 10,000 maps of 10,000 entries take little more memory than one.
 *
 * Busy members make their changes in different orders, so their trees would have little to share. A key that many
 * maps write therefore gets a column: a place in an array of each map, where a write costs 8 bytes and no new node.
 *
 * Decision: a tree with 32 children a node. Instead of: a list of chunks of 1,024 entries for each map. Why: it costs
 * one pointer a map instead of a list, and copies 1 kB instead of 8 when a change is new.
 */
import type { BigMap, BigMaps } from '../../protocol/base/big-map.ts'
import { mix32 } from '../../protocol/base/hash.ts'
import { invariant } from '../../protocol/base/invariant.ts'
import { isSameList } from '../../protocol/base/list.ts'
import {
  type ColumnRule,
  KeyDirectory,
  type KeyEntry,
  noColumn,
  noColumns,
  oneOf,
} from './key-directory.ts'
import { itemAt, type PagedArray, setItem } from './paged-array.ts'

const bits = 5
const fanOut = 1 << bits
const digit = fanOut - 1
/** How many nodes are compared with new ones: enough for the concurrent versions of some hundred changes. */
const consed = 32_768

interface Node {
  readonly slots: readonly unknown[]
  /** Entries below. */
  readonly count: number
  readonly hash: number
  /** No other node has this number. */
  readonly number: number
  /** The last change of this node, and the node that it made. */
  ordinal: number
  value: unknown
  result: Node | undefined
}

/** Stands in a column for a key that was deleted. */
const deleted = Symbol('deleted')

export class SharedMaps implements BigMaps {
  readonly #directories = new Map<string, KeyDirectory>()
  readonly rule: ColumnRule

  constructor(rule: ColumnRule = noColumns) {
    this.rule = rule
  }

  /** The first map of a kind decides about the columns of all. */
  create<V>(kind: string, rule = this.rule): SharedMap<V> {
    let directory = this.#directories.get(kind)
    if (directory === undefined) {
      directory = new KeyDirectory(rule)
      this.#directories.set(kind, directory)
    }
    return new SharedMap<V>(directory)
  }

  copy<V>(map: BigMap<V>): SharedMap<V> {
    return (map as SharedMap<V>).copy()
  }
}

export class SharedMap<V> implements BigMap<V> {
  readonly #directory: KeyDirectory
  #root: Node = empty
  /** Bits of an ordinal above the root's digit are zero. */
  #shift = 0
  /** What was written to keys with a column. It hides what the tree has for them. */
  #columns: PagedArray<V | typeof deleted> | undefined
  /** How many entries the map has more than its tree. */
  #added = 0

  constructor(directory: KeyDirectory) {
    this.#directory = directory
  }

  copy(): SharedMap<V> {
    const copy = new SharedMap<V>(this.#directory)
    copy.#root = this.#root
    copy.#shift = this.#shift
    copy.#columns = this.#columns?.map((page) => page?.slice())
    copy.#added = this.#added
    return copy
  }

  get size(): number {
    return this.#root.count + this.#added
  }

  /** The same object as long as, and wherever, the contents are the same: what is derived can be kept by it. */
  get identity(): object {
    invariant(this.#columns === undefined, 'a map with columns has no identity')
    return this.#root
  }

  get(key: string): V | undefined {
    const entry = this.#directory.find(key)
    return entry === undefined ? undefined : this.#valueOf(entry)
  }

  #valueOf({ column, ordinal }: KeyEntry): V | undefined {
    const own = column === noColumn ? undefined : this.#columns && itemAt(this.#columns, column)
    if (own === undefined) return this.#at(ordinal)
    return own === deleted ? undefined : own
  }

  #at(ordinal: number): V | undefined {
    if (ordinal >>> this.#shift >= fanOut) return undefined
    let held: unknown = this.#root
    for (let shift = this.#shift; shift >= 0 && held !== undefined; shift -= bits)
      held = (held as Node).slots[(ordinal >>> shift) & digit]
    return held as V | undefined
  }

  has(key: string): boolean {
    return this.get(key) !== undefined
  }

  set(key: string, value: V): this {
    const entry = this.#directory.toWrite(key)
    const { ordinal, column } = entry
    if (column !== noColumn) {
      if (this.#valueOf(entry) === undefined) this.#added++
      this.#setColumn(column, oneOf(entry, value) as V)
      return this
    }
    while (ordinal >>> this.#shift >= fanOut) {
      if (this.#root.count > 0) this.#root = changed(empty, slotFor(0, empty, this.#root))
      this.#shift += bits
    }
    this.#root =
      lastResult(this.#root, ordinal, value) ??
      changedAt(this.#root, this.#shift, ordinal, oneOf(entry, value))
    return this
  }

  delete(key: string): boolean {
    const entry = this.#directory.find(key)
    if (entry === undefined || this.#valueOf(entry) === undefined) return false
    if (entry.column === noColumn)
      this.#root = changedAt(this.#root, this.#shift, entry.ordinal, undefined)
    else {
      this.#added--
      this.#setColumn(entry.column, deleted)
    }
    return true
  }

  #setColumn(column: number, value: V | typeof deleted): void {
    this.#columns ??= []
    setItem(this.#columns, column, value)
  }

  *keys(): Iterable<string> {
    for (const { key } of this.#entries()) yield key
  }

  *values(): Iterable<V> {
    for (const entry of this.#entries()) yield this.#valueOf(entry)!
  }

  *#entries(): Iterable<KeyEntry> {
    if (this.size === 0) return
    const { byOrdinal, byColumn } = this.#directory
    for (const ordinal of ordinalsOf(this.#root, this.#shift, 0)) {
      const entry = byOrdinal[ordinal]!
      if (entry.column === noColumn || this.#valueOf(entry) !== undefined) yield entry
    }
    if (this.#columns === undefined) return
    for (const entry of byColumn)
      if (this.#valueOf(entry) !== undefined && this.#at(entry.ordinal) === undefined) yield entry
  }
}

const empty: Node = {
  slots: new Array(fanOut).fill(undefined),
  count: 0,
  hash: 0,
  number: 0,
  ordinal: 0,
  value: undefined,
  result: undefined,
}

/** What became of the node, if that is the change that was made of it last. */
function lastResult(node: Node, ordinal: number, value: unknown): Node | undefined {
  return node.ordinal === ordinal && node.value === value ? node.result : undefined
}

/** The node with another value under the ordinal; undefined takes the entry away. */
function changedAt(node: Node, shift: number, ordinal: number, value: unknown): Node {
  const last = lastResult(node, ordinal, value)
  if (last !== undefined) return last
  const index = (ordinal >>> shift) & digit
  const held = node.slots[index]
  let result: Node
  if (shift === 0) {
    if (held === value) return node
    const added = Number(value !== undefined) - Number(held !== undefined)
    const mark = markOf(index, numberOf(value)) - markOf(index, numberOf(held))
    result = changed(node, { index, value, mark, added })
  } else {
    const child = (held as Node | undefined) ?? empty
    const after = changedAt(child, shift - bits, ordinal, value)
    if (after === child) return node
    result = changed(node, slotFor(index, child, after))
  }
  // The empty node stands at every level, so it has nothing to remember.
  if (node === empty) return result
  node.ordinal = ordinal
  node.value = value
  node.result = result
  return result
}

const known = new Array<Node | undefined>(consed).fill(undefined)

interface SlotChange {
  readonly index: number
  readonly value: unknown
  /** What it adds to the node's hash. */
  readonly mark: number
  readonly added: number
}

/** A child for another one; the empty one is not kept. */
function slotFor(index: number, child: Node, after: Node): SlotChange {
  return {
    index,
    value: after === empty ? undefined : after,
    mark: markOf(index, after.number) - markOf(index, child.number),
    added: after.count - child.count,
  }
}

function changed(node: Node, { index, value, mark, added }: SlotChange): Node {
  const count = node.count + added
  if (count === 0) return empty
  const slots = node.slots.slice()
  slots[index] = value
  const hash = (node.hash + mark) | 0
  const place = (hash >>> 0) % consed
  const held = known[place]
  if (
    held !== undefined &&
    held.hash === hash &&
    held.count === count &&
    isSameList(held.slots, slots)
  )
    return held
  const fresh: Node = {
    slots,
    count,
    hash,
    number: ++lastNumber,
    ordinal: 0,
    value: undefined,
    result: undefined,
  }
  known[place] = fresh
  return fresh
}

function markOf(index: number, number: number): number {
  return number === 0 ? 0 : mix32(Math.imul(index + 1, 0x9e3779b1) ^ number) | 0
}

/** Objects are told apart by numbers that are given out as they appear: speed depends on them, results never. */
const numbers = new WeakMap<object, number>()
let lastNumber = 0

/** Of a value; 0 for none. */
function numberOf(value: unknown): number {
  if (value === undefined) return 0
  if (typeof value === 'number') return (value << 1) | 1
  if (typeof value !== 'object' || value === null) return 1
  let number = numbers.get(value)
  if (number === undefined) {
    number = ++lastNumber
    numbers.set(value, number)
  }
  return number
}

function* ordinalsOf(node: Node, shift: number, above: number): Iterable<number> {
  for (let i = 0; i < fanOut; i++) {
    const slot = node.slots[i]
    if (slot === undefined) continue
    if (shift === 0) yield above + i
    else yield* ordinalsOf(slot as Node, shift - bits, above + i * 2 ** shift)
  }
}
