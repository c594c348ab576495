/**
 * When the nodes of a job's losses went down, and a bystander. That tells one round of losses from the next, and
 * from an outage. A node knows only the time of its reboot, and the others forget what they saw when they restart.
 * So the steward writes it into a record.
 */
import type { JobId, MemberId, Millis } from '../../base/id.ts'
import type { Value } from '../../base/value.ts'
import { type Death, deathsMax } from '../../records/deaths.ts'
import { kinds } from '../../records/kinds.ts'
import type { PlacementContext } from '../state/context.ts'
import { type Bystanders, sameOutageMs } from './bystanders.ts'

export class DeathTimes {
  readonly #context: PlacementContext
  readonly #seen: Bystanders

  constructor(context: PlacementContext, seen: Bystanders) {
    this.#context = context
    this.#seen = seen
  }

  /** The member's last death after `from` and up to `to`, in this member's time. Infinite if none is known. */
  between(job: JobId, member: MemberId, from: Millis, to: Millis): Millis {
    const recorded = this.#recorded(job).filter(({ at }) => this.#context.toNow(at) > from)
    const times = [...recorded, ...this.#unrecorded(member, recorded)]
      .filter((death) => death.member === member)
      .map(({ at }) => this.#context.toNow(at))
      .filter((at) => at > from && at <= to)
    return times.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...times)
  }

  /** Returns another member that, by the record, went down together with the last death of one of these. */
  bystanderOf(job: JobId, victims: readonly MemberId[]): MemberId | undefined {
    const recorded = this.#recorded(job)
    const lastDeaths = victims.flatMap(
      (each) => recorded.findLast(({ member }) => member === each) ?? [],
    )
    const isTogether = ({ at }: Death): boolean =>
      lastDeaths.some((death) => Math.abs(death.at - at) < sameOutageMs)
    return recorded.find((death) => !victims.includes(death.member) && isTogether(death))?.member
  }

  /** Adds the deaths of these members that this one has seen to the record. Only the job's steward may do that. */
  record(job: JobId, members: readonly MemberId[]): void {
    if (this.#context.lacksRoomFor?.('finding')) return
    const recorded = this.#recorded(job)
    const added = members.flatMap((member) => this.#unrecorded(member, recorded))
    const deaths = [...recorded, ...added].sort((a, b) => a.at - b.at).slice(-deathsMax)
    if (added.some((death) => deaths.includes(death)))
      this.#context.write(kinds.deaths.key(job), { deaths } as unknown as Value)
  }

  #recorded(job: JobId): readonly Death[] {
    return kinds.deaths.read(this.#context.read(kinds.deaths.key(job))?.body ?? null)?.deaths ?? []
  }

  /** Members notice the same death at slightly different times. Then the time in the record counts. */
  #unrecorded(member: MemberId, recorded: readonly Death[]): Death[] {
    const seenAt = this.#seen.deathOf(member)
    if (seenAt === undefined) return []
    const at = Math.floor(seenAt - this.#context.toNow(0))
    const isSame = (death: Death): boolean =>
      death.member === member && Math.abs(death.at - at) < sameOutageMs
    return recorded.some(isSame) ? [] : [{ member, at }]
  }
}
