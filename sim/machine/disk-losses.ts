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

/** The longest interval between two tries to copy the causal context. */
const contextCopiedUs = 60_000_000

export class DiskLosses {
  readonly #agreements: number[] = []
  readonly #losses: Loss[] = []

  /** The last time at which at least two nodes were left, and all had the same records. */
  get agreedUs(): number {
    return this.#agreements.at(-1) ?? Number.NEGATIVE_INFINITY
  }

  noteAgreement(atUs: number): void {
    this.#agreements.push(atUs)
  }

  /**
   * From when on equal records show that a deletion was copied. If its tombstone has expired before the nodes agreed,
   * only the causal context has it, and that is copied after the records.
   */
  deletionSpreadsFrom(acknowledgedUs: number, tombstoneTtlUs: number): number {
    const firstUs = this.#agreements.find((atUs) => atUs > acknowledgedUs) ?? acknowledgedUs
    return firstUs < acknowledgedUs + tombstoneTtlUs ? acknowledgedUs : firstUs + contextCopiedUs
  }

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
