/**
 * Checks S2 for every write of an object: its creation, edits and deletion. Each write names the one that its node
 * showed at the time, so the writes form a tree. Any concurrent write may win, but a replaced one never comes back.
 */
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { DiskLosses } from '../machine/disk-losses.ts'
import type { Machine } from '../machine/machine.ts'

export interface TrackedWrite {
  /** It is unique for the object. Undefined for a deletion or revocation. */
  readonly value: string | undefined
  readonly replaces: TrackedWrite | undefined
  readonly sentUs: number
  acknowledged?: { readonly atUs: number; readonly copies: number }
}

/** Returns undefined if the object is absent or revoked. */
type Reader = (view: ClusterView) => string | undefined

export class History {
  readonly #subject: string
  readonly #read: Reader
  readonly #writes: TrackedWrite[] = []
  /** What each agent has shown last. A crash may lose what was not acknowledged, so only one life counts. */
  readonly #shown = new Map<Machine, { life: number; write: TrackedWrite; isGone: boolean }>()

  constructor(subject: string, read: Reader) {
    this.#subject = subject
    this.#read = read
  }

  /** The write whose value the node shows. */
  shownBy({ core }: Machine): TrackedWrite | undefined {
    const value = this.#read(core.view())
    return value === undefined ? undefined : this.#writes.find((each) => each.value === value)
  }

  /** Notes a write that is about to be sent to the node. */
  add(machine: Machine, value: string | undefined): TrackedWrite {
    const write = { value, replaces: this.shownBy(machine), sentUs: machine.nowUs }
    this.#writes.push(write)
    return write
  }

  /** Returns a violation if the node has gone back to an earlier state since the last look. */
  look(machine: Machine): string | undefined {
    const { life, name } = machine
    const write = this.shownBy(machine)
    const last = this.#shown.get(machine)
    if (write !== undefined) this.#shown.set(machine, { life, write, isGone: false })
    if (last?.life !== life) return undefined
    if (write === undefined) {
      const isNews = !last.isGone
      last.isGone = true
      return isNews && !this.#hasDeletion() ? `S2: ${name} has dropped ${this.#subject}` : undefined
    }
    if (follows(last.write, write)) return `S2: ${name} has undone an edit of ${this.#subject}`
    const deletions = this.#writes.filter(({ value }) => value === undefined)
    const isBack =
      last.isGone && deletions.length > 0 && deletions.every((each) => follows(each, write))
    return isBack ? `S2: deleted ${this.#subject} is back on ${name}` : undefined
  }

  /** Returns a violation if the node lacks an acknowledged write. Call it when the cluster has converged. */
  judge(machine: Machine, losses: DiskLosses, tombstoneTtlUs: number): string | undefined {
    const owed = this.#writes.filter(({ value, sentUs, acknowledged }) => {
      if (acknowledged === undefined) return false
      const { atUs, copies } = acknowledged
      const fromUs = value === undefined ? losses.deletionSpreadsFrom(atUs, tombstoneTtlUs) : atUs
      return losses.hasKept(sentUs, fromUs, copies)
    })
    const shown = this.shownBy(machine)
    if (shown === undefined) {
      const isLost = owed.length > 0 && !this.#hasDeletion()
      return isLost ? `S2: ${this.#subject} was acknowledged and is gone` : undefined
    }
    const undone = owed.findLast((each) => follows(each, shown))
    if (undone === undefined) return undefined
    return undone.value === undefined
      ? `S2: deleted ${this.#subject} is back`
      : `S2: ${this.#subject} has lost an acknowledged edit`
  }

  #hasDeletion(): boolean {
    return this.#writes.some(({ value }) => value === undefined)
  }
}

function follows(later: TrackedWrite, earlier: TrackedWrite): boolean {
  for (let each = later.replaces; each !== undefined; each = each.replaces)
    if (each === earlier) return true
  return false
}
