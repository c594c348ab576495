/**
 * The reservations of one member while an ACCEPT goes through its operations. Mesos names only owners, and this finds
 * the jobs that keep the room. Each operation sees what those before it have left.
 */
import type { JobId } from '../base/id.ts'
import { type Reserved, reservationsPerJob } from '../records/job/reservation.ts'
import { add, noResources } from '../records/job/resources.ts'
import { type Holding, lotOf } from './holdings.ts'
import type { Reservation } from './reservations.ts'
import { isEmpty, type Lot, least, noRoom, type Room, without } from './room.ts'

/** What a job gets of the reservations. */
export interface Share {
  readonly reserved: Reserved
  readonly volumes: readonly Reservation[]
  /** These are made by the same ACCEPT, so the job has to wait for them. */
  readonly needs: readonly JobId[]
}

export interface Entry extends Holding {
  readonly isNew?: boolean
  readonly isChanged?: boolean
  readonly isRemoved?: boolean
  /** The disk of a new volume. */
  readonly share?: Share
}

export class Ledger {
  #entries: readonly Entry[]

  constructor(holdings: readonly Holding[]) {
    this.#entries = holdings
  }

  get entries(): readonly Entry[] {
    return this.#entries
  }

  /** Keeps what `act` has done only if it does not throw. */
  attempt<T>(act: () => T): T {
    const before = this.#entries
    try {
      return act()
    } catch (error) {
      this.#entries = before
      throw error
    }
  }

  /** `share` is the disk of a volume. */
  add(reservation: Reservation, room: Room, share?: Share): void {
    const entry = { reservation, kept: room, free: room, isUsed: false, isNew: true }
    this.#entries = [...this.#entries, { ...entry, ...(share && { share }) }]
  }

  /** Returns false if that much is not free. */
  unreserve(lot: Lot): boolean {
    const parts = this.#partsOf(lot)
    for (const [entry, part] of parts ?? []) {
      const [kept, free] = [without(entry.kept, part), without(entry.free, part)]
      const isRemoved = isEmpty(kept) && !entry.isUsed
      this.#change(entry, { kept, free, isChanged: true, isRemoved })
    }
    return parts !== undefined
  }

  /** Returns the entry of the volume, whether it is in use or not. */
  volumeOf(lot: Lot): Entry | undefined {
    return lot.volume && this.#entriesOf(lot)[0]
  }

  /** `taken` is what the job of the volume has of reservations. That is free for the operations that follow. */
  destroy(entry: Entry, taken: Reserved): void {
    this.#change(entry, { isRemoved: true })
    for (const { job, disk } of taken) {
      const from = this.#entries.find(({ reservation }) => reservation.job === job)
      if (from === undefined) continue
      const resources = least(
        add(from.free.resources, { ...noResources, disk }),
        from.kept.resources,
      )
      const free = { ...from.free, resources }
      this.#change(from, { free, isUsed: !isEmpty(without(from.kept, free)) })
    }
  }

  /** Returns the share of one job. If it cannot have all of that, the result is undefined and nothing is taken. */
  take(lots: readonly Lot[]): Share | undefined {
    const [before, reserved] = [this.#entries, new Map<JobId, Reserved[number]>()]
    const used: Entry[] = []
    const isTaken = lots.every((lot) => {
      const parts = this.#partsOf(lot)
      for (const [entry, part] of parts ?? []) {
        const { job } = entry.reservation
        reserved.set(job, { job, ...add(reserved.get(job) ?? noResources, part.resources) })
        used.push(entry)
        this.#change(entry, { free: without(entry.free, part), isUsed: true })
      }
      return parts !== undefined && reserved.size <= reservationsPerJob
    })
    if (!isTaken) this.#entries = before
    const volumes = used.flatMap(({ reservation }) => (reservation.volume ? [reservation] : []))
    const needs = new Set(used.flatMap(({ isNew, reservation }) => (isNew ? reservation.job : [])))
    return isTaken ? { reserved: [...reserved.values()], volumes, needs: [...needs] } : undefined
  }

  /** One owner may have made several reservations here, which Mesos shows as one. */
  #partsOf(lot: Lot): [Entry, Room][] | undefined {
    const volume = this.volumeOf(lot)
    if (lot.volume) return volume && !volume.isUsed ? [[volume, noRoom]] : undefined
    const parts: [Entry, Room][] = []
    let rest: Room = lot
    for (const entry of this.#entriesOf(lot)) {
      const after = without(rest, entry.free)
      const part = without(rest, after)
      if (!isEmpty(part)) parts.push([entry, part])
      rest = after
    }
    return isEmpty(rest) ? parts : undefined
  }

  #entriesOf({ name }: Lot): Entry[] {
    return this.#entries.filter(
      ({ reservation: { owner, volume }, isRemoved }) =>
        !isRemoved && lotOf(owner, noRoom, volume).name === name,
    )
  }

  #change(entry: Entry, change: Partial<Entry>): void {
    this.#entries = this.#entries.map((each) => (each === entry ? { ...each, ...change } : each))
  }
}
