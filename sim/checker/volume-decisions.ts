/**
 * The part of S11 about decisions, which are judged by the records of the agent that makes them. The checker of
 * contents accepts whatever follows from a recovery or a deletion, and sees a wrong stop only if data is lost by it.
 */
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import type { StopRequest } from '../../protocol/placement/state/message.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { generationOf, type VolumeBody } from '../../protocol/records/volume.ts'
import type { ReplicaRecord } from '../../protocol/replication/store/record.ts'
import type { Machine } from '../machine/machine.ts'
import { isGivenUpAt, knowledgeAt, type Place, volumeAt } from './volume-facts.ts'

/**
 * Returns what is wrong with a deletion or recovery that this agent is about to persist in a batch of writes. The
 * agent's view does not include the batch yet.
 */
export function faultOfDeletion(
  machine: Machine,
  record: ReplicaRecord,
  batch: readonly StoreWrite[],
): string | undefined {
  const deletion = kinds.volumeDeletion.read(record.body)
  const [member, id] = kinds.volumeDeletion.idsOf(record.key)
  const body = volumeAt(machine, { member, id })
  if (deletion === undefined || body === undefined || body.isOfNode) return undefined
  if (deletion.goesOn) {
    const newer = newerThan(machine, body)
    return newer && `${id} is recovered, although its instance has continued with ${newer.id}`
  }
  if (deletion.isKept || !body.isUsed || body.move !== undefined || body.follows === undefined)
    return undefined
  const before = { member: body.follows.member, id: body.follows.volume }
  const key = `record/${kinds.volumeDeletion.key(before.member, before.id)}`
  if (batch.some((write) => write.key.startsWith(key))) return undefined
  const { isRecovered } = knowledgeAt(machine, before, body.job)
  if (!isRecovered || generationOf(volumeAt(machine, before)!) >= generationOf(body))
    return undefined
  return `${id} is deleted, and its instance is to go back to the older snapshot of ${before.id}`
}

/** Returns what is wrong with a steward's request to stop one of two instances of a slot. */
export function faultOfStop(
  machine: Machine,
  { allocation, winner }: StopRequest,
): string | undefined {
  const isDoomed = (id: string): boolean => {
    const placed = machine.core.view().allocation(id)
    const volumes = Object.values(placed?.body.volumes ?? {})
    return volumes.some((each) => isGivenUpAt(machine, { member: placed!.member, id: each }))
  }
  if (winner === undefined || !isDoomed(winner) || isDoomed(allocation)) return undefined
  return `${allocation} is to stop in favour of ${winner}, whose volume was discarded`
}

/** Returns what is wrong with starting a task on the volume now, while the disk of the node is full. */
export function faultOfStart(machine: Machine, place: Place): string | undefined {
  if (!machine.disk.isFull || !machine.isUp || !volumeAt(machine, place)?.isPrepared)
    return undefined
  const key = `record/${kinds.volume.key(place.member, place.id)}`
  const isStored = machine.disk.journal().some((write) => {
    const record = write.key.startsWith(key) ? (write.value as unknown as ReplicaRecord) : undefined
    return kinds.volume.read(record?.body ?? null)?.isPrepared === true
  })
  return isStored
    ? undefined
    : `a task uses ${place.id}, which is still empty according to the disk`
}

/** A later volume of the same slot with which an instance was healthy. */
function newerThan(machine: Machine, body: VolumeBody): Place | undefined {
  const all = machine.core.view().volumes()
  return all.find(
    (each) =>
      each.job === body.job &&
      each.slot === body.slot &&
      each.name === body.name &&
      knowledgeAt(machine, each, body.job).isProven &&
      generationOf(volumeAt(machine, each)!) > generationOf(body),
  )
}
