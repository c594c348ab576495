/** Chooses the block that a member claims. */
import { hashText } from '../base/hash.ts'
import type { MemberId } from '../base/id.ts'
import type { MeshRecords } from '../placement/state/mesh.ts'
import type { BlockClaim } from '../records/mesh.ts'
import { blockAt, blockCount } from '../records/mesh-range.ts'

const blockSalt = 0x626c6f63

/**
 * The search begins at the hash of the member, so members that do not see each other rarely choose the same block. A
 * released block is taken only if no other is free. Returns undefined if the range is full.
 */
export function freeBlock(
  member: MemberId,
  mesh: Pick<MeshRecords, 'range' | 'winnerOf'>,
  hasReleased: (holder: MemberId) => boolean,
): Omit<BlockClaim, 'claimedAt'> | undefined {
  const { range } = mesh
  if (range === undefined) return undefined
  const [start, count] = [hashText(member, blockSalt), blockCount(range)]
  let released: Omit<BlockClaim, 'claimedAt'> | undefined
  for (let i = 0; i < count; i++) {
    const cidr = blockAt(range, (start + i) % count)
    const winner = mesh.winnerOf(cidr)
    if (winner === undefined) return { cidr, generation: 0 }
    if (released === undefined && hasReleased(winner.member))
      released = { cidr, generation: winner.generation + 1 }
  }
  return released
}
