/**
 * The reservations of one member while an ACCEPT goes through its operations. Each operation sees what those before it
 * have left. It takes effect as a whole, or returns why not and changes nothing.
 */
import { fingerprint } from '../../base/hash.ts'
import type { JobId } from '../../base/id.ts'
import { add, noResources } from '../../records/job/resources.ts'
import { type Reserved, reservationsPerJob } from '../../records/reservations/room.ts'
import { type Holding, isEmpty, noRoom, type Room, without } from './holdings.ts'
import type { Owner, Reservation } from './records.ts'

/** Reserved resources that an operation names: some room, or the volume with that id. */
export interface Wanted {
  readonly owner: Owner
  readonly room: Room
  readonly volume?: string | undefined
}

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

/** The order of labels means nothing, and the door has sorted them. */
export function nameOfOwner({ role, principal, labels }: Owner): string {
  return fingerprint(JSON.stringify([role, principal, labels]))
}

export class Ledger {
  #entries: readonly Entry[]

  constructor(holdings: readonly Holding[]) {
    this.#entries = holdings
  }

  get entries(): readonly Entry[] {
    return this.#entries
  }

  /** Keeps what `act` has done only if it returns nothing. */
  attempt(act: () => string | undefined): string | undefined {
    const before = this.#entries
    const refusal = act()
    if (refusal !== undefined) this.#entries = before
    return refusal
  }

  reserve(reservation: Reservation, room: Room): void {
    const entry = { reservation, kept: room, free: room, isUsed: false, isNew: true }
    this.#entries = [...this.#entries, entry]
  }

  unreserve({ owner, room }: Wanted): string | undefined {
    const parts = this.#partsOf(owner, room)
    for (const [entry, part] of parts ?? []) {
      const [kept, free] = [without(entry.kept, part), without(entry.free, part)]
      this.#change(entry, { kept, free, isChanged: true, isRemoved: isEmpty(kept) && !entry.isUsed })
    }
    return parts ? undefined : notFree
  }

  create(reservation: Reservation): string | undefined {
    const { owner, volume } = reservation
    const isTwin = ({ reservation: other, isRemoved }: Entry) =>
      !isRemoved && other.owner.role === owner.role && other.volume?.id === volume!.id
    if (this.#entries.some(isTwin)) return `Persistence ID '${volume!.id}' is not unique`
    const share = this.take([{ owner, room: { ...noRoom, disk: volume!.size } }])
    if (typeof share === 'string') return share
    const entry = { reservation, kept: noRoom, free: noRoom, isUsed: false, isNew: true, share }
    this.#entries = [...this.#entries, entry]
    return undefined
  }

  /** `disk` returns what the job of a volume has taken. That is free for the operations that follow. */
  destroy(wanted: Wanted, diskOf: (job: JobId) => Reserved): string | undefined {
    const entry = this.#volumeOf(wanted)
    if (entry === undefined) return 'Persistent volumes not found'
    if (entry.isUsed) return 'Persistent volumes in use'
    this.#change(entry, { isRemoved: true })
    for (const { job, disk } of entry.share?.reserved ?? diskOf(entry.reservation.job)) {
      const from = this.#entries.find(({ reservation }) => reservation.job === job)
      if (from === undefined) continue
      const free = { ...from.free, disk: Math.min(from.kept.disk, from.free.disk + disk) }
      const isUsed = !isEmpty(without(from.kept, free))
      this.#change(from, { free, isUsed })
    }
    return undefined
  }

  /** Returns the share of one job, or why it cannot have it. */
  take(all: readonly Wanted[]): Share | string {
    const reserved = new Map<JobId, Reserved[number]>()
    const used: Entry[] = []
    const refusal = this.attempt(() => {
      for (const wanted of all) {
        const parts = this.#partsFor(wanted)
        if (parts === undefined) return notFree
        for (const [entry, part] of parts) {
          const { job } = entry.reservation
          reserved.set(job, { job, ...add(reserved.get(job) ?? noResources, part) })
          used.push(entry)
          this.#change(entry, { free: without(entry.free, part), isUsed: true })
        }
      }
      return reserved.size > reservationsPerJob ? tooScattered : undefined
    })
    const volumes = used.flatMap(({ reservation }) => (reservation.volume ? [reservation] : []))
    const needs = new Set(used.flatMap(({ isNew, reservation }) => (isNew ? reservation.job : [])))
    return refusal ?? { reserved: [...reserved.values()], volumes, needs: [...needs] }
  }

  #partsFor(wanted: Wanted): [Entry, Room][] | undefined {
    if (wanted.volume === undefined) return this.#partsOf(wanted.owner, wanted.room)
    const entry = this.#volumeOf(wanted)
    return entry === undefined || entry.isUsed ? undefined : [[entry, noRoom]]
  }

  /** One owner may have made several reservations here, which Mesos shows as one. */
  #partsOf(owner: Owner, room: Room): [Entry, Room][] | undefined {
    const parts: [Entry, Room][] = []
    let rest = room
    for (const entry of this.#entriesOf(owner)) {
      const after = without(rest, entry.free)
      const part = without(rest, after)
      if (!isEmpty(part)) parts.push([entry, part])
      rest = after
    }
    return isEmpty(rest) ? parts : undefined
  }

  #volumeOf({ owner, room, volume: id }: Wanted): Entry | undefined {
    return this.#entriesOf(owner).find(
      ({ reservation: { volume } }) => volume?.id === id && volume?.size === room.disk,
    )
  }

  #entriesOf(owner: Owner): Entry[] {
    const name = nameOfOwner(owner)
    return this.#entries.filter(
      ({ reservation, isRemoved }) => !isRemoved && nameOfOwner(reservation.owner) === name,
    )
  }

  #change(entry: Entry, change: Partial<Entry>): void {
    this.#entries = this.#entries.map((each) => (each === entry ? { ...each, ...change } : each))
  }
}

const notFree = 'the agent does not have these reserved resources free'
const tooScattered = `the resources come from more than ${reservationsPerJob} reservations and volumes`
