/** What is reserved on a member, and how much of that is free. */
import type { JobId, MemberId } from '../../base/id.ts'
import { isEnded } from '../../records/allocation.ts'
import { fixedPorts, type JobSpec } from '../../records/job/job.ts'
import { greatest, noResources, type Resources, subtract } from '../../records/job/resources.ts'
import { sumOf } from '../../records/reservations/room.ts'
import { isHeld, type Reservation, type ReservationView } from './records.ts'

export interface Room extends Resources {
  readonly ports: readonly number[]
}

export interface Holding {
  readonly reservation: Reservation
  readonly kept: Room
  readonly free: Room
  /** Some job takes of it, or has its volume. */
  readonly isUsed: boolean
}

export const noRoom: Room = { ...noResources, ports: [] }

export function without(room: Room, part: Room): Room {
  const ports = room.ports.filter((port) => !part.ports.includes(port))
  return { ...greatest(subtract(room, part), noResources), ports }
}

export function isEmpty({ cpu, memory, disk, gpu, ports }: Room): boolean {
  return cpu + memory + disk + gpu + ports.length === 0
}

/**
 * `reservations` are those of the member. `awaited` are the jobs of frameworks that it may be about to admit. The
 * result has only what the member keeps now.
 */
export function holdingsOf(
  view: ReservationView,
  member: MemberId,
  reservations: readonly Reservation[],
  awaited: readonly JobId[],
): Holding[] {
  if (reservations.length === 0) return []
  const live = view.allocations({ member }).filter(({ body }) => !isEnded(body.state))
  const jobs = new Set([...awaited, ...reservations.map(({ job }) => job)])
  for (const { body } of live) jobs.delete(body.job)
  const users = [
    ...live.flatMap(({ body: { reserved, ports } }) =>
      reserved ? [{ reserved, ports: Object.values(ports) }] : [],
    ),
    ...[...jobs].flatMap((job) => userOf(view.job(job)?.spec) ?? []),
  ]
  return reservations.flatMap((reservation) => {
    const wanted = view.job(reservation.job)?.spec.reservation
    if (wanted === undefined || !isHeld(view, reservation.job)) return []
    const isOfIt = ({ job }: { job: JobId }) => job === reservation.job
    const own = users.filter(({ reserved }) => reserved.some(isOfIt))
    const taken = sumOf(own.flatMap(({ reserved }) => reserved.filter(isOfIt)))
    const kept = { ...wanted, ports: wanted.ports ?? [] }
    const free = without(kept, { ...taken, ports: own.flatMap(({ ports }) => ports) })
    return [{ reservation, kept, free, isUsed: own.length > 0 }]
  })
}

function userOf(spec: JobSpec | undefined) {
  return spec?.reserved && { reserved: spec.reserved, ports: fixedPorts(spec) }
}
