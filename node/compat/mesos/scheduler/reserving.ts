/** RESERVE, UNRESERVE, CREATE and DESTROY within one ACCEPT. All of them are written together, before its tasks. */
import { randomUUID } from 'node:crypto'
import { fingerprint } from '../../../../protocol/base/hash.ts'
import { isOutcomeUnknown } from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { commandOf } from '../../../../protocol/frameworks/changes.ts'
import { holdingsOf, lotOf } from '../../../../protocol/frameworks/holdings.ts'
import { Ledger } from '../../../../protocol/frameworks/ledger.ts'
import type { Offer } from '../../../../protocol/frameworks/offers.ts'
import {
  type Operation,
  operationName,
  operationsIn,
  operationsPerFramework,
} from '../../../../protocol/frameworks/operations.ts'
import { put } from '../../../../protocol/frameworks/records.ts'
import { changeOf } from '../../../../protocol/frameworks/reservation-jobs.ts'
import { type Reservation, reservationsIn } from '../../../../protocol/frameworks/reservations.ts'
import {
  isEmpty,
  isEnough,
  joined,
  type Lot,
  lessened,
  noRoom,
  type Room,
  type Rooms,
} from '../../../../protocol/frameworks/room.ts'
import type { Resources } from '../../../../protocol/records/job/resources.ts'
import { callerOf, covers } from '../../../api/auth/caller.ts'
import { warn } from '../../shared/warning-headers.ts'
import { folderOfRole, idError } from '../translate/framework.ts'
import { splitOf } from '../translate/lots.ts'
import { shownRoom } from '../translate/reserved.ts'
import { Invalid, roomText } from '../translate/resources.ts'
import { demand, within } from '../translate/validation.ts'
import type { DiskInfo, OfferOperation, OperationStatus, Resource } from '../wire/messages.ts'
import { type Call, write } from './call.ts'
import { operationOf, tellRefusal } from './operations.ts'

/** Each is a job with a process that sleeps, in 1 MiB: 256 MiB for a node. */
const reservationsPerMember = 256
/** A record has 60 KiB, and that of an operation has its resources twice. */
const operationLengthMax = 16_384

/** What an operation takes of the offers, and what it gives for that. */
export interface Conversion {
  readonly consumed: Room
  readonly converted: Room
}

/** Throws `Invalid` unless the offers have what is consumed, and the member has it free. */
type Require = (consumed: Room) => void

export class Reserving {
  readonly ledger: Ledger
  readonly #call: Call
  readonly #offer: Offer
  readonly #view: ClusterView
  /** These are all of the member, also those that it does not keep at the moment. */
  readonly #known: readonly Reservation[]
  readonly #applied: { readonly given: OfferOperation; readonly record?: Operation }[] = []
  /** This is what the quotas around the role still allow. */
  #allowed: Resources

  constructor(call: Call, offer: Offer, rooms: Rooms) {
    this.#call = call
    this.#offer = offer
    this.#view = call.driver.view()
    this.#known = reservationsIn(this.#view).filter(({ member }) => member === offer.member)
    const awaited = rooms.comingTo(offer.member).map(({ job }) => job)
    this.ledger = new Ledger(holdingsOf(this.#view, offer.member, this.#known, awaited))
    this.#allowed = rooms.leftTo(folderOfRole(offer.role))
  }

  /** Returns undefined if the operation is refused. Mesos says why only if it has an id, and here a warning does. */
  apply(given: OfferOperation, require: Require): Conversion | undefined {
    const before = new Set(this.ledger.entries.map(({ reservation }) => reservation))
    try {
      this.#checkId(given)
      const conversion = this.ledger.attempt(() => this.#convert(given, require))
      const made = this.ledger.entries.filter(({ reservation }) => !before.has(reservation))
      const awaits = made.map(({ reservation }) => reservation.key)
      const record = given.id && this.#recordOf(given, conversion.converted, awaits)
      this.#applied.push({ given, ...(record && { record }) })
      return conversion
    } catch (error) {
      if (!(error instanceof Invalid)) throw error
      this.#refuse(given, 'OPERATION_ERROR', error.message)
      return undefined
    }
  }

  /** These are the jobs that the operations make, change or end. */
  get jobs(): string[] {
    const written = this.ledger.entries.filter(
      (each) => each.isNew || each.isChanged || each.isRemoved,
    )
    return written.map(({ reservation }) => reservation.job)
  }

  async write(): Promise<void> {
    if (this.#applied.length === 0) return
    const { entries } = this.ledger
    const isKept = (key: string) =>
      entries.some(({ reservation, isRemoved }) => reservation.key === key && !isRemoved)
    const documents = this.#applied.flatMap(({ record }) =>
      record ? put(operationName(record), { ...record, awaits: record.awaits.filter(isKept) }) : [],
    )
    const changes = entries.flatMap((entry) => changeOf(this.#view, entry) ?? [])
    if (changes.length + documents.length === 0) return
    const problem = await write(this.#call.agent, commandOf([...changes, { documents, steps: [] }]))
    if (problem === undefined) return
    const [issue] = problem.issues ?? []
    const why = issue ? `${problem.detail}: ${issue.path} ${issue.message}` : problem.detail
    const state = isOutcomeUnknown(problem) ? 'OPERATION_UNKNOWN' : 'OPERATION_DROPPED'
    for (const { given } of this.#applied) this.#refuse(given, state, why)
  }

  #refuse(given: OfferOperation, state: OperationStatus['state'], message: string): void {
    tellRefusal(this.#call, given, { state, message, agent_id: { value: this.#offer.member } })
    warn(this.#call, [{ path: given.type ?? 'operations', text: message }])
  }

  #checkId(given: OfferOperation): void {
    demand(
      JSON.stringify(given).length <= operationLengthMax,
      `An operation may have ${operationLengthMax} characters as JSON`,
    )
    if (given.id === undefined) return
    const { value } = given.id
    const isTaken =
      operationOf(this.#call, value) || this.#applied.some(({ record }) => record?.id === value)
    demand(!isTaken, `Operation has duplicate ID: ${value}`)
    const open = operationsIn(this.#view, this.#call.holder.framework.key).length
    demand(
      open + this.#applied.length < operationsPerFramework,
      `A framework may have ${operationsPerFramework} operations whose statuses it has not acknowledged`,
    )
  }

  #recordOf(info: OfferOperation, room: Room, awaits: readonly string[]): Operation {
    const [{ framework }, { member, role }] = [this.#call.holder, this.#offer]
    const converted = shownRoom(framework, room, role)
    const id = info.id!.value
    return { framework: framework.key, id, member, at: this.#view.time(), awaits, info, converted }
  }

  #convert({ type, reserve, unreserve, create, destroy }: OfferOperation, require: Require) {
    demand(
      !reserve?.source,
      'Starling cannot change a reservation. Unreserve it, and reserve again.',
    )
    if (type === 'RESERVE') return this.#reserve(this.#ownOf(lotsIn(reserve?.resources)), require)
    if (type === 'UNRESERVE')
      return this.#unreserve(this.#ownOf(lotsIn(unreserve?.resources)), require)
    if (type === 'CREATE') return this.#create(this.#ownOf(volumesIn(create?.volumes)), require)
    if (type === 'DESTROY') return this.#destroy(this.#ownOf(volumesIn(destroy?.volumes)), require)
    throw new Invalid(`Starling has no operation ${type ?? 'of this type'}`)
  }

  #ownOf(lots: readonly Lot[]): readonly Lot[] {
    for (const { role } of lots.map(({ owner }) => owner))
      demand(
        covers(callerOf(this.#call.request), `${folderOfRole(role)}/`),
        `Not authorized for the resources of '${role}': that needs a token for the folder ${folderOfRole(role)}`,
      )
    return lots
  }

  #reserve(lots: readonly Lot[], require: Require): Conversion {
    const { role } = this.#offer
    const consumed = lots.reduce(joined, noRoom)
    for (const lot of lots) {
      demand(
        !lot.volume,
        'A persistent volume cannot be reserved. Reserve its disk, and create it.',
      )
      demand(
        lot.owner.role === role,
        `A reserve operation was attempted for a resource with role '${lot.owner.role}', but the resource was ` +
          `allocated to role '${role}'`,
      )
      this.ledger.add(this.#newReservation(lot), { resources: lot.resources, ports: lot.ports })
    }
    require(consumed)
    demand(
      isEnough(this.#allowed, consumed.resources),
      `The folder ${folderOfRole(role)} is at the limit of its quota`,
    )
    this.#allowed = lessened(this.#allowed, consumed.resources)
    return { consumed, converted: { ...noRoom, reserved: lots } }
  }

  #unreserve(lots: readonly Lot[], require: Require): Conversion {
    const volume = lots.find((lot) => lot.volume)?.volume
    demand(
      volume === undefined,
      `A dynamically reserved persistent volume ${volume?.id} cannot be unreserved directly. Please destroy the ` +
        'persistent volume first then unreserve the resource',
    )
    const consumed = { ...noRoom, reserved: lots }
    require(consumed)
    for (const lot of lots) demand(this.ledger.unreserve(lot), notFree)
    return { consumed, converted: lots.reduce(joined, noRoom) }
  }

  #create(lots: readonly Lot[], require: Require): Conversion {
    const consumed = disksOf(lots)
    require(consumed)
    for (const lot of lots) {
      const [{ id, info }, wrongId] = [lot.volume!, idError(lot.volume!.id)]
      demand(wrongId === undefined, `Invalid persistence ID for persistent volume: ${wrongId}`)
      demand((info as DiskInfo).volume!.mode === 'RW', 'Read-only persistent volume not supported')
      this.#checkUnique(lot.owner.role, id)
      const share = this.ledger.take([lotOf(lot.owner, lot)])
      demand(share, notFree)
      this.ledger.add(this.#newReservation(lot), noRoom, share)
    }
    return { consumed, converted: { ...noRoom, reserved: lots } }
  }

  /** An id is free again once an operator has stopped the job of its volume, and has deleted the data. */
  #checkUnique(role: string, id: string): void {
    const refusal = `Persistence ID '${id}' is not unique`
    for (const twin of this.#present()) {
      if (twin.owner.role !== role || twin.volume?.id !== id) continue
      demand(this.#known.includes(twin) && this.#view.job(twin.job) === undefined, refusal)
      demand(
        this.#view.volumes(twin.job).length === 0,
        `${refusal}: the stopped job ${twin.job} has left its data. \`starling volume delete\` frees the id`,
      )
    }
  }

  #destroy(lots: readonly Lot[], require: Require): Conversion {
    for (const lot of lots) {
      const entry = this.ledger.volumeOf(lot)
      demand(entry, 'Persistent volumes not found')
      demand(!entry!.isUsed, 'Persistent volumes in use')
      const taken = entry!.share?.reserved ?? this.#view.job(entry!.reservation.job)?.spec.reserved
      this.ledger.destroy(entry!, taken ?? [])
    }
    const consumed = { ...noRoom, reserved: lots }
    require(consumed)
    return { consumed, converted: disksOf(lots) }
  }

  #present(): Reservation[] {
    const { entries } = this.ledger
    const isRemoved = ({ key }: Reservation) =>
      entries.some((each) => each.isRemoved && each.reservation.key === key)
    const made = entries.flatMap(({ isNew, reservation }) => (isNew ? [reservation] : []))
    return [...this.#known, ...made].filter((each) => !isRemoved(each))
  }

  #newReservation({ owner, volume }: Lot): Reservation {
    const [key, folder] = [fingerprint(randomUUID()), folderOfRole(owner.role)]
    const job = `${folder}/${volume ? 'volume' : 'reservation'}-${key.slice(0, 8)}`
    demand(
      this.#present().length < reservationsPerMember,
      `An agent may have ${reservationsPerMember} reservations and volumes`,
    )
    return { key, job, member: this.#offer.member, owner, volume, madeAt: this.#view.time() }
  }
}

const notFree = 'The offer is no longer valid: somebody else has taken these reserved resources'

function lotsIn(given: readonly Resource[] | undefined): readonly Lot[] {
  const { reserved = [], ...plain } = within('Invalid resources', () => splitOf(given))
  demand(isEmpty(plain), `Resource ${roomText(plain)} is not dynamically reserved`)
  return reserved
}

function volumesIn(given: readonly Resource[] | undefined): readonly Lot[] {
  const isVolume = (each: Resource) => each.disk?.persistence !== undefined
  demand(
    (given ?? []).every(isVolume),
    "Not a persistent volume: 'persistence' is not set in DiskInfo",
  )
  const lots = lotsIn(given)
  demand(lots.length === (given?.length ?? 0), 'A persistence ID is not unique')
  return lots
}

/** Returns the reserved disk of which the volumes are made. */
function disksOf(lots: readonly Lot[]): Room {
  const disks = lots.map((lot): Room => ({ ...noRoom, reserved: [lotOf(lot.owner, lot)] }))
  return disks.reduce(joined, noRoom)
}
