/** Checks that an instance which died with its node does not displace its healthy replacement when the node returns. */
import type { AllocationId } from '../../protocol/base/id.ts'
import type { StopTask } from '../../protocol/contract/effect.ts'
import { readReason } from '../../protocol/records/cause.ts'
import type { Machine } from '../machine/machine.ts'
import type { BegunTask, TaskWatcher } from '../machine/task-watcher.ts'

interface Start {
  readonly life: number
  readonly askedUs: number
  readonly atUs: number
  /** An earlier agent had started it, too. */
  readonly isRevival: boolean
}

/** Clocks differ, so nobody can order two starts that are closer than this. */
const marginUs = 2_000_000

export class ReturnChecker implements TaskWatcher {
  readonly #violations: string[]
  readonly #starts = new Map<AllocationId, Start>()
  /** The first request of an agent's life. A start that fails is requested again. */
  readonly #asked = new Map<AllocationId, { life: number; atUs: number }>()
  /** A stop can be repeated, for example after a slow pull. Only the first one is a decision. */
  readonly #givenWay = new Set<AllocationId>()

  constructor(violations: string[]) {
    this.#violations = violations
  }

  onStartAsked({ life, nowUs }: Machine, { allocation }: BegunTask): void {
    if (this.#asked.get(allocation)?.life !== life)
      this.#asked.set(allocation, { life, atUs: nowUs })
  }

  onBegun({ life, nowUs }: Machine, { allocation }: BegunTask): void {
    const last = this.#starts.get(allocation)
    const askedUs = this.#asked.get(allocation)?.atUs ?? nowUs
    if (last?.life !== life)
      this.#starts.set(allocation, { life, askedUs, atUs: nowUs, isRevival: last !== undefined })
  }

  onStopAsked({ id, core, nowUs, life, runtime }: Machine, { allocation }: StopTask): void {
    const last = this.#starts.get(allocation)
    // It has outlived the earlier agent, so its next start is an ordinary restart.
    if (last && runtime.running().some((each) => each.allocation === allocation))
      this.#starts.set(allocation, { ...last, life })
    const view = core.view()
    const body = view.allocation(allocation)?.body
    const reason = body?.wasHealthy ? readReason('stop', body) : undefined
    if (body === undefined || reason?.code !== 'duplicate' || !reason.allocation) return
    if (this.#givenWay.has(allocation)) return
    this.#givenWay.add(allocation)
    const own = this.#starts.get(allocation)
    const other = this.#starts.get(reason.allocation)
    // One that has not run since its own node returned is no healthy replacement.
    if (own?.life !== life || !other?.isRevival) return
    // If both have died, the one that was revived first may win, however long its pull takes.
    if ((own.isRevival ? other.askedUs : other.atUs) < own.atUs + marginUs) return
    const winner = view.allocation(reason.allocation)?.body
    if (winner === undefined || winner.createdStamp > body.createdStamp) return
    // These are better reasons to prefer the other instance.
    const isOtherVersion = winner.specHash !== body.specHash
    const hasToLeave = view.node(id)?.draining || view.nodeBody(id)?.isLeaving
    if (isOtherVersion || body.volumes || hasToLeave) return
    if (view.job(body.job)?.spec.type !== 'service') return
    this.#violations.push(
      `returns: ${allocation} stops for ${reason.allocation}, which had died with its node (at ${nowUs} µs)`,
    )
  }
}
