/**
 * Tells when this member has to wait because it reaches too few others. "All others have died" looks the same as "my
 * cable is unplugged", so it is believed only after `isolatedWaitMs`. There are two cases:
 *
 * - `stale`: the agent has started, and has not reached its cluster since. Its records may be days old, so it decides
 *   nothing about the jobs that it knew before its start. Its own service instances start again.
 * - `minority`: it has lost most of its cluster while it ran. It replaces the instances of services at once, as that
 *   can be undone. It begins no batch work, preempts nothing, and gives up no version.
 *
 * Batches also wait while a member that has started does not know what happened in its downtime (downtime.ts).
 *
 * A job that somebody submits to this member meanwhile is placed at once. A cluster of one node never waits.
 */

import type { Config } from '../../base/config.ts'
import type { MemberId, Millis, Stamp } from '../../base/id.ts'
import { isMinority } from '../../base/majority.ts'
import { jobOfRun } from '../../records/job/job-id.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Job } from '../job/job.ts'
import { plainTime } from '../timetable/compact-time.ts'
import type { PlacementContext } from './context.ts'
import { Downtime } from './downtime.ts'
import { expectedMembers } from './forgotten.ts'
import type { Inventory } from './inventory.ts'

export interface IsolationInit {
  readonly config: Pick<
    Config,
    'isolatedWaitMs' | 'unknownMemberMs' | 'placementSettleMs' | 'fullMeshMax'
  >
  readonly context: PlacementContext
  readonly inventory: Inventory
  /** The members to which a link is open. */
  linked(): readonly MemberId[]
}

export interface IsolationWait {
  /** When the wait ends if no other node answers before, in the cluster's time. */
  readonly endsAt: Millis
  /** When to ask again. */
  readonly reviewAt: Millis
  readonly reason: Reason
}

/** Its times are steady times, because `now` leaps when a peer corrects a clock that was behind. */
interface Episode {
  readonly type: 'stale' | 'minority'
  readonly since: Millis
  /** Jobs that were changed after this stamp were changed on this side. */
  readonly knownUpTo: Stamp
  /** Set once the cluster is reached again. The records that were missed have arrived by then. */
  readonly settledAt?: Millis
}

const reviewMs = 250
const askAgainMs = 1000
/** In a large cluster a member has links to a few others only. */
const linksEnough = 3

export class Isolation {
  readonly #init: IsolationInit
  #episode: Episode | undefined
  #downtime: Downtime | undefined
  #reviewAt: Millis | undefined

  constructor(init: IsolationInit) {
    this.#init = init
  }

  start(now: Millis): void {
    const { context, inventory } = this.#init
    if (inventory.nodeCount <= 1 || this.#expected() <= 1) return
    const since = context.steadyTime(now)
    let knownUpTo: Stamp = 0
    for (const id of inventory.jobIds()) knownUpTo = Math.max(knownUpTo, inventory.job(id)!.stamp)
    this.#episode = { type: 'stale', since, knownUpTo }
    // In a larger cluster a member has no link to most others, so it cannot tell soon that all are back.
    if (this.#expected() <= this.#init.config.fullMeshMax)
      this.#downtime = new Downtime(this.#init, knownUpTo, since)
    this.#reviewAt = now + reviewMs
  }

  deadline(): Millis | undefined {
    return this.#reviewAt
  }

  onDeadlines(now: Millis): void {
    if (this.#reviewAt !== undefined && now >= this.#reviewAt) this.review(now)
  }

  /** To be called when members have changed. */
  review(now: Millis): void {
    this.#reviewAt = undefined
    this.#reviewEpisode(now)
    if (this.#downtime === undefined) return
    const reached = this.#reached()
    const areAllBack = reached.length + 1 >= this.#expected()
    const steady = this.#init.context.steadyTime(now)
    if (this.#downtime.review(reached, areAllBack, steady)) this.#downtime = undefined
    else this.#reviewAt = now + reviewMs
  }

  #reviewEpisode(now: Millis): void {
    const { config, context } = this.#init
    const episode = this.#episode
    const steady = context.steadyTime(now)
    if (episode === undefined || episode.settledAt !== undefined) {
      if (this.#isCutOff())
        this.#episode = { type: 'minority', since: steady, knownUpTo: context.stamp(now) }
      return
    }
    const isOver = steady >= episode.since + config.isolatedWaitMs
    const isStale = episode.type === 'stale' && !isOver
    if (isStale ? this.#isInformed() : !this.#isCutOff()) {
      const wasLong = !isOver && steady - episode.since > config.unknownMemberMs
      const settledAt = steady + (wasLong ? 2 * config.placementSettleMs : 0)
      this.#episode = { ...episode, settledAt }
    } else if (isStale) this.#reviewAt = now + reviewMs
  }

  /** Returns the wait if the steward may decide nothing about the job, and a host may begin no work of it. */
  ofJob(job: Job, now: Millis): IsolationWait | undefined {
    return this.#ofEpisode(job, now) ?? this.#ofDowntime(job, now)
  }

  #ofEpisode(job: Job, now: Millis): IsolationWait | undefined {
    const episode = this.#episode
    if (episode === undefined) return undefined
    if (episode.type === 'minority' && job.spec.type !== 'batch') return undefined
    if (this.#submittedAt(job) > episode.knownUpTo) return undefined
    // Of two nodes, the loss of the other one is an ordinary failure.
    if (episode.type === 'minority' && this.#expected() <= 2) return undefined
    return this.#waitOf(episode, 'acts on this job', now)
  }

  #ofDowntime(job: Job, now: Millis): IsolationWait | undefined {
    const { context, inventory } = this.#init
    const downtime = this.#downtime
    if (downtime === undefined || job.spec.type !== 'batch') return undefined
    if (this.#submittedAt(job) > downtime.knownUpTo) return undefined
    const name = inventory.node(context.self)?.name ?? context.self
    const endsAt = this.#toNow(downtime.waitsUntil) - context.toNow(0)
    return {
      endsAt,
      reviewAt: now + reviewMs,
      reason: {
        code: 'waiting-for-nodes',
        message:
          `${name} was off, and an absent node may have done this work meanwhile, ` +
          `so it waits for that node until ${plainTime(endsAt)}`,
      },
    }
  }

  #submittedAt(job: Job): Stamp {
    return (job.scheduled ? (this.#init.inventory.job(jobOfRun(job.id)) ?? job) : job).stamp
  }

  /** Returns the wait if no instance may be preempted, and no version given up. */
  ofAnyHarm(now: Millis): IsolationWait | undefined {
    return this.#episode && this.#waitOf(this.#episode, 'stops other instances', now)
  }

  get isStale(): boolean {
    return this.#episode?.type === 'stale'
  }

  #waitOf(episode: Episode, act: string, now: Millis): IsolationWait | undefined {
    const { config, context, inventory } = this.#init
    const until = this.#toNow(episode.settledAt ?? episode.since + config.isolatedWaitMs)
    if (now >= until) return undefined
    // A link may have opened, or somebody may have forgotten a node, since the last review.
    const isOpen = episode.type === 'minority' && episode.settledAt === undefined
    if (isOpen && !this.#isCutOff()) return undefined
    const name = inventory.node(context.self)?.name ?? context.self
    const what =
      episode.type === 'stale'
        ? 'has not reached its cluster since it started'
        : 'reaches too few other nodes'
    const endsAt = until - context.toNow(0)
    return {
      endsAt,
      reviewAt: Math.min(until, now + (episode.type === 'stale' ? reviewMs : askAgainMs)),
      reason: {
        code: 'waiting-for-nodes',
        message: `${name} ${what}, so it waits for them until ${plainTime(endsAt)} before it ${act}`,
      },
    }
  }

  #toNow(steady: Millis): Millis {
    return steady - this.#init.context.steadyTime(0)
  }

  /** Two nodes that were off together know no more than each of them, unless they are a majority. */
  #isInformed(): boolean {
    const expected = this.#expected()
    const reached = this.#reached().length
    if (expected <= 1 || reached >= linksEnough) return true
    if (reached === 0) return false
    if (!isMinority(reached + 1, expected)) return true
    return this.#downtime === undefined && expected <= this.#init.config.fullMeshMax
  }

  #isCutOff(): boolean {
    const { config, context, inventory } = this.#init
    if (inventory.nodeCount <= 1) return false
    if (this.#reached().length === 0) return this.#expected() > 1
    // The deaths of one network partition are noticed one after the other, so suspects do not count.
    const present =
      context.presentCount() > config.fullMeshMax
        ? context.presentCount()
        : context.present().filter((member) => context.stateOf(member) === 'alive').length
    return isMinority(present, inventory.nodeCount) && isMinority(present, this.#expected())
  }

  #reached(): MemberId[] {
    const { context, linked } = this.#init
    return linked().filter((member) => context.stateOf(member) === 'alive')
  }

  /** How many members should be there: all but those that have left, or that somebody has forgotten. */
  #expected(): number {
    const { context, inventory } = this.#init
    return expectedMembers(context, inventory.nodeIds()).length
  }
}
