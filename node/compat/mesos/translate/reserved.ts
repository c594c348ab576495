/** Reserved resources and the statuses of operations, as Mesos shows them. */
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { freeLots, holdingsOf } from '../../../../protocol/frameworks/holdings.ts'
import {
  type Operation,
  stateOf,
  uuidOfOperation,
} from '../../../../protocol/frameworks/operations.ts'
import type { Framework } from '../../../../protocol/frameworks/records.ts'
import type { Reservation } from '../../../../protocol/frameworks/reservations.ts'
import type { Lot, Room } from '../../../../protocol/frameworks/room.ts'
import type { DiskInfo, Labels, OperationStatus, Resource } from '../wire/messages.ts'
import { resourcesWithPorts } from './resources.ts'

function shownLot(lot: Lot, isOld: boolean): Resource[] {
  const { role, principal, labels } = lot.owner
  const own = { ...(principal && { principal }), ...(labels && { labels: labels as Labels }) }
  const reservation = isOld
    ? { role, reservation: own }
    : { reservations: [{ type: 'DYNAMIC' as const, role, ...own }] }
  const disk = lot.volume && { disk: lot.volume.info as DiskInfo }
  return resourcesWithPorts(lot).map((each) => ({ ...each, ...reservation, ...disk }))
}

/** Returns all of the room in the form that the framework knows. */
export function shownRoom({ capabilities }: Framework, room: Room, role: string): Resource[] {
  const isOld = !capabilities.includes('RESERVATION_REFINEMENT')
  const plain = resourcesWithPorts(room).map((each) => (isOld ? { ...each, role: '*' } : each))
  const lots = (room.reserved ?? []).flatMap((lot) => shownLot(lot, isOld))
  return [...lots, ...plain].map((each) => ({ ...each, allocation_info: { role } }))
}

/** Returns what the member keeps of these reservations, whether it is in use or not. */
export function reservedOn(
  view: ClusterView,
  member: MemberId,
  all: readonly Reservation[],
): Resource[] {
  const own = all.filter((each) => each.member === member)
  const holdings = holdingsOf(view, member, own)
  const ofVolumes = holdings.flatMap(
    ({ reservation }) => view.job(reservation.job)?.spec.reserved ?? [],
  )
  const whole = holdings.map(({ reservation, kept }) => {
    const taken = ofVolumes.filter(({ job }) => job === reservation.job)
    const disk = taken.reduce((rest, each) => rest - each.disk, kept.resources.disk)
    const free = { ...kept, resources: { ...kept.resources, disk: Math.max(0, disk) } }
    return { reservation, kept, free, isUsed: false }
  })
  return (freeLots(whole).reserved ?? []).flatMap((lot) => shownLot(lot, false))
}

/** Only an outcome has a uuid, and has to be acknowledged. */
export function shownOperation(view: ClusterView, operation: Operation): OperationStatus {
  const { id, member, outcome, converted } = operation
  const uuid = { value: Buffer.from(uuidOfOperation(operation), 'hex').toString('base64') }
  const isDone = outcome?.state === 'OPERATION_FINISHED'
  return {
    operation_id: { value: id },
    agent_id: { value: member },
    state: stateOf(view, operation),
    ...(outcome && { uuid }),
    ...(outcome?.message && { message: outcome.message }),
    ...(isDone && { converted_resources: converted as Resource[] }),
  }
}
