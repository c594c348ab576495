/**
 * A new node with `--join` is *joining* until it has the records of its cluster. Until then it elects no voters, and
 * starts no instance whose volume may exist elsewhere. Other new nodes cannot help it: they may lack the same records.
 *
 * Every other node is *established*. A joining node becomes established in one of three ways:
 * - It completes a comparison with an established node.
 * - The join addresses lead only to joining nodes, and so do theirs. Then the cluster is new.
 * - An operator forgets all established nodes that it knows.
 *
 * The state is a field of the node record, so it outlasts a restart and other nodes can read it.
 */

import type { MemberId } from '../../base/id.ts'
import { kinds } from '../../records/kinds.ts'
import type { NodeBody } from '../../records/node.ts'
import { votersOf } from '../../records/voters.ts'
import type { PlacementContext } from './context.ts'
import { isGoneForGood } from './forgotten.ts'

/** Why a joining node has no voters. */
export const joiningAdvice =
  'waiting for the node to reach its cluster, or all its join addresses; ' +
  'to start a new cluster, restart one agent without --join'

export interface JoiningInit extends Pick<PlacementContext, 'self' | 'read' | 'stateOf' | 'known'> {
  /** Whether a comparison with an established node has completed. */
  readonly hasJoined: () => boolean
}

export class Joining {
  readonly #init: JoiningInit
  #isActive = false

  constructor(init: JoiningInit) {
    this.#init = init
  }

  get isActive(): boolean {
    return this.#isActive
  }

  /** Call it at the start of a node with `--join`. Releases before 0.3.0 do not record the state. */
  restore(knowsOtherNodes: boolean): void {
    const { self, read } = this.#init
    const held = this.#nodeOf(self)
    const wasAlone = !knowsOtherNodes && !read(kinds.voters.key(votersOf))
    this.#isActive = held === undefined || held.isJoining === true || wasAlone
  }

  /** Returns true if this node has just become established. */
  settle({ joinTargets }: NodeBody): boolean {
    if (!this.#isActive) return false
    if (!this.#init.hasJoined() && !this.#isClusterNew(joinTargets) && !this.#isClusterForgotten())
      return false
    this.#isActive = false
    return true
  }

  /** Whether this node is joining, and the member may have records that it lacks. */
  awaits(member: MemberId): boolean {
    return this.#isActive && !this.#isJoining(member) && !isGoneForGood(this.#init, member)
  }

  /** Whether `awaits` is true of any known member. */
  awaitsAny(): boolean {
    return this.#isActive && this.#others().some((member) => this.awaits(member))
  }

  #isClusterNew(own: readonly MemberId[] = []): boolean {
    const reached = new Set(own)
    for (const member of reached) {
      if (member === this.#init.self) continue
      const node = this.#nodeOf(member)
      if (!node?.isJoining || node.joinTargets === undefined) return false
      for (const target of node.joinTargets) reached.add(target)
    }
    return own.length > 0 && !this.awaitsAny()
  }

  /** A node that the cluster itself has forgotten says nothing about the others. */
  #isClusterForgotten(): boolean {
    const established = this.#others().filter((member) => !this.#isJoining(member))
    const forgottenBy = (member: MemberId): MemberId =>
      this.#init.read(kinds.forgotten.key(member))!.author
    return (
      established.every((member) => isGoneForGood(this.#init, member)) &&
      established.some((member) => this.#isJoining(forgottenBy(member)))
    )
  }

  #others(): MemberId[] {
    return [...this.#init.known()].filter((member) => member !== this.#init.self)
  }

  #isJoining(member: MemberId): boolean {
    return member === this.#init.self || this.#nodeOf(member)?.isJoining === true
  }

  #nodeOf(member: MemberId): NodeBody | undefined {
    return kinds.node.read(this.#init.read(kinds.node.key(member))?.body ?? null)
  }
}
