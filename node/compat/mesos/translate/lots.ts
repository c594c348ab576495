/** Reads the reservations and the volumes among resources, in the form of Mesos before 1.4 and in that since. */
import { compareText } from '../../../../protocol/base/id.ts'
import { lotOf, lotOfVolume } from '../../../../protocol/frameworks/holdings.ts'
import type { Owner } from '../../../../protocol/frameworks/reservations.ts'
import { joined, type Lot, noRoom, type Room } from '../../../../protocol/frameworks/room.ts'
import type { Resource } from '../wire/messages.ts'
import { Invalid, roomOf } from './resources.ts'

/** Returns what is not reserved, and the lots. Throws `Invalid`. */
export function splitOf(given: readonly Resource[] = []): Room {
  // The whole is checked first, since no port may be in two of the parts.
  roomOf(given)
  const plain = roomOf(given.filter((each) => ownerOf(each) === undefined))
  const lots = given.flatMap((each) => lotIn(each) ?? [])
  return lots.reduce((sum: Room, lot) => joined(sum, { ...noRoom, reserved: [lot] }), plain)
}

function lotIn(resource: Resource): Lot | undefined {
  const [owner, { disk, shared, name }] = [ownerOf(resource), resource]
  if (shared) throw new Invalid('Starling has no shared volumes')
  if (disk?.source) throw new Invalid('Starling offers only the root disk of an agent')
  if (disk !== undefined && name !== 'disk')
    throw new Invalid(`DiskInfo should not be set for ${name} resource`)
  if (disk?.persistence === undefined) {
    if (disk?.volume) throw new Invalid('Non-persistent volume not supported')
    return owner && lotOf(owner, roomOf([resource]))
  }
  if (owner === undefined)
    throw new Invalid('Persistent volumes cannot be created from unreserved resources')
  if (disk.volume === undefined)
    throw new Invalid("Expecting 'volume' to be set for persistent volume")
  if (disk.volume.host_path !== undefined)
    throw new Invalid("Expecting 'host_path' to be unset for persistent volume")
  const size = Math.ceil(resource.scalar!.value)
  if (size === 0) throw new Invalid('A persistent volume must have a size')
  return lotOfVolume(owner, { id: disk.persistence.id, size, info: disk })
}

function ownerOf({ role = '*', reservation, reservations }: Resource): Owner | undefined {
  if (reservations !== undefined && reservations.length > 1)
    throw new Invalid('Starling has no refined reservations')
  const [own] = reservations ?? []
  if (own === undefined && role === '*') {
    if (reservation) throw new Invalid('Invalid reservation: role "*" cannot be reserved')
    return undefined
  }
  if (own ? own.type !== 'DYNAMIC' : reservation === undefined)
    throw new Invalid('Starling has only dynamic reservations')
  const { principal, labels, role: named = role } = own ?? reservation!
  if (named === '*') throw new Invalid('Invalid reservation: role "*" cannot be reserved')
  const sorted = labels?.labels
    ?.map(({ key, value }) => ({ key, value }))
    .sort((a, b) => compareText(`${a.key}=${a.value}`, `${b.key}=${b.value}`))
  return { role: named, principal, labels: sorted && { labels: sorted } }
}
