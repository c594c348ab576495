/** What plugs into the controller fuzzer: some controllers, with their workload and their checkers. */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import type { Node } from './node.ts'
import type { World } from './world.ts'

/** A checker calls `world.fail` from any of these, or from a model at the moment of a deletion. */
export interface Subject {
  /** Runs the controllers of a new life of an agent. */
  start?(node: Node): void
  /** Is called once, before the faults. */
  setUp?(node: Node): Promise<void>
  /** One operation of a client, at a random node, every few seconds while the faults last. Operations may overlap. */
  act?(node: Node): Promise<void>
  /** What an admin does when the faults have ended. */
  repair?(node: Node): Promise<void>
  /** Returns what the controllers still have to do. Within a time limit after the faults, that must be nothing. */
  pending?(): string | undefined
  /** The last check. */
  check?(): void
  /** Copies what the model keeps on this machine. The returned function puts the copy back. */
  copyDisk?(member: MemberId): () => void
  /** The machine has started from its old disk. */
  onRolledBack?(member: MemberId): void
  onEffect?(member: MemberId, effect: Effect): void
}

export type SubjectClass<T extends object = Subject> = new (world: World) => T

/** Copies some entries of a model. The returned function puts them back, and removes those that were added. */
export function copyEntries<V>(
  map: Map<string, V>,
  isCopied: (key: string, value: V) => boolean = () => true,
): () => void {
  const entries = (): [string, V][] => [...map].filter(([key, value]) => isCopied(key, value))
  const copy = structuredClone(entries())
  return () => {
    for (const [key] of entries()) map.delete(key)
    for (const [key, value] of copy) map.set(key, value)
  }
}
