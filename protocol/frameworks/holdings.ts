/** What is reserved on a member, and how much of that is free. */
import { fingerprint } from '../base/hash.ts'
import type { JobId, MemberId } from '../base/id.ts'
import { isEnded } from '../records/allocation.ts'
import { fixedPorts, type JobSpec } from '../records/job/job.ts'
import { sumOf } from '../records/job/reservation.ts'
import { noResources } from '../records/job/resources.ts'
import {
  isHeld,
  type Owner,
  type PersistentVolume,
  type Reservation,
  type ReservationView,
  wasHeld,
} from './reservations.ts'
import { type Coming, joined, type Lot, noRoom, type Room, without } from './room.ts'

export interface Holding {
  readonly reservation: Reservation
  readonly kept: Room
  readonly free: Room
  /** Some job takes of it, or has its volume. */
  readonly isUsed: boolean
}

/** The order of labels means nothing, and the door has sorted them. */
export function lotOf(owner: Owner, { resources, ports }: Room, volume?: PersistentVolume): Lot {
  const { role, principal, labels } = owner
  const name = fingerprint(JSON.stringify([role, principal, labels, volume?.id, volume?.size]))
  return { name, owner, resources, ports, ...(volume && { volume }) }
}

export function lotOfVolume(owner: Owner, volume: PersistentVolume): Lot {
  return lotOf(owner, { resources: { ...noResources, disk: volume.size }, ports: [] }, volume)
}

/** Returns what is free of the holdings, as Mesos shows it: all that has the same owner is one lot. */
export function freeLots(holdings: readonly Holding[]): Room {
  const lots = holdings.flatMap(({ reservation: { owner, volume }, free, isUsed }) => {
    if (volume === undefined) return lotOf(owner, free)
    return isUsed ? [] : lotOfVolume(owner, volume)
  })
  return lots.reduce((sum, lot) => joined(sum, { ...noRoom, reserved: [lot] }), noRoom)
}

/**
 * `reservations` are those of the member. `awaited` are the jobs of frameworks that it may be about to admit. The
 * result has only what the member keeps now.
 */
export function holdingsOf(
  view: ReservationView,
  member: MemberId,
  reservations: readonly Reservation[],
  awaited: readonly JobId[] = [],
): Holding[] {
  if (reservations.length === 0) return []
  const live = view.allocations({ member }).filter(({ body }) => !isEnded(body.state))
  const jobs = new Set([...awaited, ...reservations.map(({ job }) => job)])
  for (const { body } of live) jobs.delete(body.job)
  const users = [
    ...live.flatMap(({ body: { reserved, ports, job, state } }) => {
      const spec = reserved && state === 'pending' ? view.job(job)?.spec : undefined
      return reserved ? [{ reserved, ports: spec ? fixedPorts(spec) : Object.values(ports) }] : []
    }),
    ...[...jobs].flatMap((job) => userOf(view.job(job)?.spec) ?? []),
  ]
  return reservations.flatMap((reservation) => {
    const kept = keptBy(view, reservation)
    if (kept === undefined || !isHeld(view, reservation.job)) return []
    const isOfIt = ({ job }: { job: JobId }) => job === reservation.job
    const own = users.filter(({ reserved }) => reserved.some(isOfIt))
    const resources = sumOf(own.flatMap(({ reserved }) => reserved.filter(isOfIt)))
    const free = without(kept, { resources, ports: own.flatMap(({ ports }) => ports) })
    return [{ reservation, kept, free, isUsed: own.length > 0 }]
  })
}

/** Returns the room of the reservations that their members are about to admit. */
export function comingReservations(view: ReservationView, all: readonly Reservation[]): Coming[] {
  return all.flatMap((reservation) => {
    const { member, job } = reservation
    const kept = isHeld(view, job) || wasHeld(view, job) ? undefined : keptBy(view, reservation)
    return kept === undefined ? [] : [{ ...kept, member, job }]
  })
}

function keptBy(view: ReservationView, { job }: Reservation): Room | undefined {
  const wanted = view.job(job)?.spec.reservation
  return wanted && { resources: sumOf([wanted]), ports: wanted.ports ?? [] }
}

function userOf(spec: JobSpec | undefined) {
  return spec?.reserved && { reserved: spec.reserved, ports: fixedPorts(spec) }
}
