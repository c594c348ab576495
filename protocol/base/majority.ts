/** The one definition of a majority and a minority. */

/** The size of a quorum among so many members. */
export function majorityOf(members: number): number {
  return Math.floor(members / 2) + 1
}

/** Exactly half is a minority, so at most one side of a network partition is not. */
export function isMinority(reached: number, total: number): boolean {
  return reached < majorityOf(total)
}
