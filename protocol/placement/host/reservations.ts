/**
 * The room that allocations of this node keep for other jobs. An allocation that takes some of it has that much less in
 * its own `resources`, so the node counts it once. Nothing of a reservation is given twice.
 */
import type { JobId } from '../../base/id.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import { fixedPorts, type JobSpec } from '../../records/job/job.ts'
import { type Reservation, sumOf } from '../../records/job/reservation.ts'
import {
  add,
  dimensions,
  greatest,
  noResources,
  type Resources,
  shortage,
  subtract,
} from '../../records/job/resources.ts'
import type { Reason } from '../../records/reasons.ts'
import type { AllocationRunner } from './allocation-runner.ts'

export class Reservations {
  /** Those that keep room, and those that take of it. */
  readonly #runners = new SparseSet<AllocationRunner>()

  add(runner: AllocationRunner): void {
    if (runner.body.reservation ?? runner.body.reserved) this.#runners.add(runner)
  }

  /** Returns the allocations that have to be looked at again without it. */
  remove(runner: AllocationRunner): AllocationRunner[] {
    if (!this.#runners.has(runner)) return []
    this.#runners.delete(runner)
    const { job, reserved = [] } = runner.body
    return [...this.#usersOf(job), ...reserved.flatMap((each) => this.#holderOf(each.job) ?? [])]
  }

  /** Adds what allocations still use of reservations that have ended. */
  withUncovered(committed: Resources): Resources {
    if (this.#runners.size === 0) return committed
    const taken = [...this.#runners].flatMap(({ body }) => body.reserved ?? [])
    return taken.filter(({ job }) => this.#holderOf(job) === undefined).reduce(add, committed)
  }

  /** Returns why an allocation cannot have what the job names in `reserved`. */
  refusal({ reserved = [], volumes = [] }: JobSpec): Reason | undefined {
    for (const wanted of reserved) {
      const { job } = wanted
      const holder = this.#holderOf(job)
      if (holder === undefined || holder.isStopping) return unavailable(job, 'has none here')
      const kept = least(holder.body.reservation!, holder.spec?.reservation ?? noResources)
      const short = shortage(wanted, subtract(kept, this.#takenOf(job)))
      if (short !== undefined) return unavailable(job, `has too little ${short} left`)
    }
    for (const { name, from } of volumes) {
      if (from === undefined) continue
      const id = this.#holderOf(from)?.body.volumes?.[name]
      if (id === undefined) return unavailable(from, `has no volume ${name}`)
      const user = this.#usersOf(from).find(({ body }) => body.volumes?.[name] === id)
      if (user !== undefined)
        return { code: 'volume-in-use', message: `volume: ${user.body.id} still uses ${name}` }
    }
    return undefined
  }

  /** The ports that are kept for the job, and that no allocation has or is going to reserve. */
  portsFor({ reserved = [] }: JobSpec): ReadonlySet<number> {
    const ports = new Set<number>()
    for (const { job } of reserved) {
      const taken = this.#usersOf(job).flatMap(({ spec, body }) => [
        ...Object.values(body.ports),
        ...(spec === undefined ? [] : fixedPorts(spec)),
      ])
      for (const port of this.#holderOf(job)?.body.reservation?.ports ?? [])
        if (!taken.includes(port)) ports.add(port)
    }
    return ports
  }

  /** Returns a new allocation with what it keeps and takes. */
  given(body: AllocationBody, { reservation, reserved, volumes = [] }: JobSpec): AllocationBody {
    const lent = volumes.flatMap(({ name, from }) =>
      from === undefined ? [] : [[name, this.#holderOf(from)!.body.volumes![name]!] as const],
    )
    if (reservation === undefined && reserved === undefined) return body
    const ids = lent.length > 0 && { volumes: { ...body.volumes, ...Object.fromEntries(lent) } }
    return { ...body, ...(reservation && { reservation }), ...(reserved && { reserved }), ...ids }
  }

  stopReason({ reserved }: AllocationBody): Reason | undefined {
    const lost = reserved?.find(({ job }) => this.#holderOf(job) === undefined)
    return (
      lost && {
        code: 'reservation-ended',
        job: lost.job,
        message: `the reservation of ${lost.job} has ended`,
      }
    )
  }

  /** What the allocation has to keep, if its job asks for less by now. What others use of it stays until they end. */
  shrunk({ body, spec }: AllocationRunner): Reservation | undefined {
    const held = body.reservation
    if (held === undefined || spec === undefined) return undefined
    const wanted: Reservation = spec.reservation ?? noResources
    const kept = least(held, greatest(wanted, this.#takenOf(body.job)))
    const ports = held.ports?.filter((port) => wanted.ports?.includes(port))
    const isSame = dimensions.every((name) => kept[name] === held[name])
    return isSame && ports?.length === held.ports?.length
      ? undefined
      : { ...kept, ...(ports && { ports }) }
  }

  #holderOf(job: JobId): AllocationRunner | undefined {
    return [...this.#runners].find(({ body }) => body.job === job && body.reservation !== undefined)
  }

  #usersOf(job: JobId): AllocationRunner[] {
    return [...this.#runners].filter(({ body }) => body.reserved?.some((each) => each.job === job))
  }

  #takenOf(job: JobId): Resources {
    const all = this.#usersOf(job).flatMap(({ body }) => body.reserved!)
    return sumOf(all.filter((each) => each.job === job))
  }
}

function least(a: Resources, b: Resources): Resources {
  return subtract(add(a, b), greatest(a, b))
}

function unavailable(job: string, what: string): Reason {
  return { code: 'reservation-unavailable', job, message: `reservation: ${job} ${what}` }
}
