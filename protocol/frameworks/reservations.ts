/**
 * A reservation or a persistent volume of Mesos is a job that keeps room on one member. The job says how much that is,
 * and a document says for whom. Both outlive the framework that has made them.
 */
import { compareText, type JobId, type MemberId, type Millis, millisOf } from '../base/id.ts'
import type { ClusterView } from '../contract/view.ts'
import { isLive } from '../records/allocation.ts'
import { kinds } from '../records/kinds.ts'
import { type Change, deleting } from './changes.ts'
import { frameworkTimes } from './limits.ts'
import { type Documents, put, storedUnder } from './records.ts'
import { whyTooLate } from './reporter.ts'

/** Mesos tells reserved resources apart by all of this. */
export interface Owner {
  readonly role: string
  readonly principal?: string | undefined
  readonly labels?: object | undefined
}

export interface PersistentVolume {
  readonly id: string
  /** It is in MiB. */
  readonly size: number
  /** Its DiskInfo. Only the door reads it. */
  readonly info: object
}

export interface Reservation {
  readonly key: string
  readonly member: MemberId
  readonly job: JobId
  readonly owner: Owner
  readonly madeAt: Millis
  /** A volume keeps no room of its own. It takes its disk from reservations of the same owner. */
  readonly volume?: PersistentVolume | undefined
}

export type ReservationView = Documents &
  Pick<ClusterView, 'job' | 'allocations' | 'time' | 'self' | 'volumes' | 'node' | 'why'>

export const reservationName = (key: string): string => `mesos:reservation:${key}`

export function reservationsIn(view: Documents): Reservation[] {
  return storedUnder(view, reservationName(''))
}

/** The job of the volume and those that use it call it so. */
export function volumeNameOf({ key }: Reservation): string {
  return `v${key}`
}

export function isHeld(view: ReservationView, job: JobId): boolean {
  return view.allocations({ job }).some(({ state }) => state !== 'lost' && isLive(state))
}

/** Whether its member has ever run it. It may be drained or gone by now. */
export function wasHeld(view: ReservationView, job: JobId): boolean {
  const isProven = (view.record(kinds.proven.key(job))?.body ?? null) !== null
  return isProven || view.allocations({ job }).some(({ body }) => body.runningSince !== null)
}

/** Returns the change that ends the reservation, and deletes what is in its volume. */
export function removing(view: ReservationView, { key, job, volume }: Reservation): Change {
  const volumes = volume ? view.volumes().filter((each) => each.job === job) : []
  const deletions = volumes.map(({ member, id }) => {
    const how = { isForced: true, isDeferred: true, copies: null }
    return { type: 'delete-volume', member, volume: id, ...how } as const
  })
  return {
    documents: [put(reservationName(key), null)],
    steps: [...deleting(view, job), ...deletions],
  }
}

/**
 * Each member gives up the reservations that it has not admitted in time, so none of those begins later. It also
 * forgets those whose jobs somebody has stopped, once `starling start` cannot bring them back. Their volumes stay.
 */
export function givingUp(view: ReservationView, all: readonly Reservation[]): Change[] {
  const now = view.time()
  return all.flatMap((each) => {
    if (each.member !== view.self) return []
    if (isNeedlessTwin(view, each, all)) return [removing(view, each)]
    if (now < each.madeAt + frameworkTimes.admissionMs) return []
    if (view.job(each.job) !== undefined) {
      const isGivenUp = !hasBegun(view, each) && whyTooLate(view, each.job, now - each.madeAt)
      return isGivenUp ? [removing(view, each)] : []
    }
    const stoppedAt = millisOf(view.record(kinds.spec.key(each.job))?.stamp ?? 0)
    if (now < Math.max(stoppedAt, each.madeAt) + frameworkTimes.completedMs) return []
    return [{ documents: [put(reservationName(each.key), null)], steps: [] }]
  })
}

/**
 * Two frameworks of a role can create the same volume at once, at two agents. The later one goes, unless only that has
 * been used. A volume that a task has had is never given up here.
 */
function isNeedlessTwin(view: ReservationView, own: Reservation, all: readonly Reservation[]) {
  const isUsed = ({ job, member }: Reservation) =>
    view.allocations({ member }).some(({ body }) => body.reserved?.some((each) => each.job === job))
  const isTwin = (other: Reservation) =>
    other !== own &&
    other.member === own.member &&
    other.owner.role === own.owner.role &&
    other.volume?.id === own.volume!.id &&
    view.job(other.job) !== undefined
  const isNew = view.time() < own.madeAt + frameworkTimes.sweepMs
  const twins = own.volume && isNew ? all.filter(isTwin) : []
  const comesFirst = (other: Reservation) =>
    isUsed(other) || (other.madeAt - own.madeAt || compareText(other.key, own.key)) < 0
  return twins.some(comesFirst) && !isUsed(own)
}

/** A job that somebody has stopped and started again has no past, but it was born later. */
function hasBegun(view: ReservationView, { job, madeAt }: Reservation): boolean {
  if (isHeld(view, job) || wasHeld(view, job)) return true
  const born = kinds.spec.read(view.record(kinds.spec.key(job))?.body ?? null)?.born ?? 0
  const hasData = view.volumes().some((volume) => volume.job === job)
  return hasData || millisOf(born) > madeAt + frameworkTimes.admissionMs
}
