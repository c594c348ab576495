/**
 * Decides which moves of a rebalance may be made now, and notes the end of the others. Only the times since which
 * moves are held up are kept here. Another steward begins to count them anew.
 */
import type { JobId, MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import type { Placed } from '../placement/state/placed.ts'
import type { Rebalance } from '../placement/state/rebalance.ts'
import { type Mark, type Move, marks, movesOf } from '../records/rebalance.ts'
import { Judge } from './judge.ts'
import { nameOf, type Sources } from './sources.ts'

/** A move is skipped if it cannot begin for this long. An agent that restarts is back by then. */
const patienceMs = 60_000
/** A node on which so many moves have failed gets no further ones. */
export const failuresMax = 3

const failures: readonly string[] = [marks.failed, marks.notCopied, marks.elsewhere, marks.notBegun]

export class Turns {
  readonly id: string
  /** Since when each move that is under way is held up, and for how long it may be. */
  readonly #held = new Map<number, { readonly since: Millis; readonly limitMs: Millis }>()
  /** Since when no move has been under way. */
  #idleSince: Millis

  constructor(id: string, now: Millis) {
    this.id = id
    this.#idleSince = now
  }

  /** Returns the marks as they are to be now. */
  review(rebalance: Rebalance, moment: Moment): string {
    const moves = movesOf(rebalance.plan)
    const judge = new Judge(rebalance.plan, moment.sources)
    const all = [...rebalance.marks]
    moves.forEach((move, i) => {
      if (all[i] !== marks.moving) return
      all[i] = marks[this.#follow(i, move, { ...moment, judge })]
      this.#idleSince = moment.now
    })
    if (rebalance.isCancelled) return all.join('').replaceAll(marks.waiting, marks.cancelled)
    this.#release(all, rebalance, { ...moment, judge })
    return all.join('')
  }

  #follow(i: number, move: Move, { judge, now, stop }: Look): Mark {
    const finding = judge.moving(move)
    if ('end' in finding) return finding.end
    const { otherwise, undo, limitMs = patienceMs } = finding
    if (otherwise === undefined) this.#held.delete(i)
    else if (this.#held.get(i)?.limitMs !== limitMs) this.#held.set(i, { since: now, limitMs })
    else if (now - this.#held.get(i)!.since >= limitMs) {
      if (undo === undefined) return otherwise
      // The old instance may be about to stop for one that is healthy.
      if (!undo.body.healthy) stop(undo)
    }
    return 'moving'
  }

  /** A move that is held up lets later ones pass. It is given up only if nothing else has moved for a while. */
  #release(all: string[], { plan }: Rebalance, { judge, sources, now }: Look): void {
    const moves = movesOf(plan)
    const moving = moves.filter((_, i) => all[i] === marks.moving)
    const ofJob = countsOf<JobId>(moving.map(({ job }) => job))
    const failed = moves.filter((_, i) => failures.includes(all[i]!))
    const failedAt = countsOf<MemberId>(failed.map(({ to }) => to))
    // A node that also gives instances away may have room for one at a time. It gets them in the order of the plan.
    const givers = new Set(moves.map(({ from }) => from))
    const queued = new Set<MemberId>()
    const isStuck = now - this.#idleSince >= patienceMs
    let free = plan.parallel - moving.length
    let looks: number = limits.rebalanceMovesPerStep
    for (let i = 0; i < moves.length && free > 0 && looks > 0; i++) {
      const move = moves[i]!
      const parallel = sources.inventory.job(move.job)?.spec.update.parallel ?? 1
      if (all[i] !== marks.waiting || queued.has(move.to)) continue
      if (givers.has(nameOf(move.to, sources))) queued.add(move.to)
      if ((ofJob.get(move.job) ?? 0) >= parallel) continue
      looks -= 1
      const isHopeless = (failedAt.get(move.to) ?? 0) >= failuresMax
      const finding = isHopeless ? ({ end: 'targetFails' } as const) : judge.waiting(move)
      if (finding === undefined) {
        all[i] = marks.moving
        ofJob.set(move.job, (ofJob.get(move.job) ?? 0) + 1)
        free -= 1
      } else if ('end' in finding) all[i] = marks[finding.end]
      else if (isStuck) all[i] = marks[finding.otherwise ?? 'notBegun']
      if (all[i] !== marks.waiting && all[i] !== marks.moving) queued.delete(move.to)
    }
  }
}

interface Moment {
  readonly sources: Sources
  readonly now: Millis
  stop(placed: Placed): void
}

interface Look extends Moment {
  readonly judge: Judge
}

function countsOf<T>(all: readonly T[]): Map<T, number> {
  const counts = new Map<T, number>()
  for (const each of all) counts.set(each, (counts.get(each) ?? 0) + 1)
  return counts
}
