/** The jobs that keep reserved room and volumes, and the fields with which others take of them. */
import type { Step } from '../contract/request.ts'
import type { Change } from './changes.ts'
import { idleTask, pinnedTo } from './launch.ts'
import type { Entry, Share } from './ledger.ts'
import { put } from './records.ts'
import { type ReservationView, removing, reservationName, volumeNameOf } from './reservations.ts'
import { noRoom } from './room.ts'

/** The label of such a job. Its value is the role. */
export const roleLabel = 'mesos.role'

/** Returns the fields of a job that has this share. */
export function fieldsOf({ reserved, needs, volumes }: Share) {
  return {
    ...(reserved.length > 0 && { reserved }),
    ...(needs.length > 0 && { needs }),
    volumes: volumes.map((each) => ({ name: volumeNameOf(each), size: 0, from: each.job })),
  }
}

/** Returns what has to be written for the entry, if an operation has changed it. */
export function changeOf(view: ReservationView, entry: Entry): Change | undefined {
  const { reservation, isNew, isChanged, isRemoved } = entry
  if (isRemoved) return isNew ? undefined : removing(view, reservation)
  const submit = { type: 'submit-job', spec: jobOf(entry), copies: null } as const
  if (isNew) {
    const steps: Step[] = [{ ...submit, mode: 'create', ifMatch: null }]
    return { documents: [put(reservationName(reservation.key), reservation)], steps }
  }
  // Another framework of the role may give back a part at the same time.
  const ifMatch = view.job(reservation.job)?.version ?? null
  return isChanged ? { documents: [], steps: [{ ...submit, mode: 'replace', ifMatch }] } : undefined
}

function jobOf({ reservation, kept: { resources, ports }, share }: Entry) {
  const { job: id, member, owner, volume } = reservation
  const volumes = volume && [
    { name: volumeNameOf(reservation), size: volume.size, isReserved: true },
  ]
  const labels = { [roleLabel]: owner.role, ...(volume && { 'mesos.volume': volume.id }) }
  return {
    ...{ id, ...pinnedTo(member), labels, tasks: [idleTask('room', noRoom)] },
    ...(share && { ...fieldsOf(share), volumes }),
    reservation: { ...resources, ...(ports.length > 0 && { ports }) },
    // Those who need it begin at once, and no job with a higher priority gets its room.
    update: { minHealthyTime: '0s', minHealthy: 1 },
  }
}
