/**
 * Records when disks were destroyed or rolled back. The guarantees cover the loss of one disk at a time, so the
 * checkers need to know which losses came before the cluster could copy a write again.
 */

interface Loss {
  readonly atUs: number
  /** The time of the copy to which the disk was rolled back. Undefined if it was destroyed. */
  readonly copiedUs: number | undefined
  /** The last time before the loss at which all nodes had the same state. */
  readonly agreedUs: number
}

export class DiskLosses {
  /** The last time at which at least two nodes were left, and all had the same state. */
  agreedUs = Number.NEGATIVE_INFINITY
  readonly #losses: Loss[] = []

  note(atUs: number, copiedUs?: number): void {
    this.#losses.push({ atUs, copiedUs, agreedUs: this.agreedUs })
  }

  /** Whether a disk must still have a write that was sent and then acknowledged with so many copies. */
  hasKept(sentUs: number, acknowledgedUs: number, copies: number): boolean {
    let left = copies
    let countedUs = acknowledgedUs
    for (const { atUs, agreedUs } of this.#losses) {
      if (atUs < sentUs) continue
      if (agreedUs > countedUs) left = Math.max(left, 2)
      if (--left <= 0) return false
      countedUs = Math.max(countedUs, atUs)
    }
    return true
  }

  /**
   * Whether each quorum must know of a quorum write. A voter with an old disk cannot know what it has lost, so it can
   * form a quorum with nodes that never had the write.
   */
  hasKeptQuorum(sentUs: number, acknowledgedUs: number, copies: number): boolean {
    const isForgottenBy = ({ atUs, copiedUs = Infinity, agreedUs }: Loss): boolean =>
      copiedUs <= acknowledgedUs && sentUs <= atUs && agreedUs <= acknowledgedUs
    return (
      !this.#losses.some(isForgottenBy) && this.hasKept(sentUs, acknowledgedUs, Math.min(2, copies))
    )
  }
}
