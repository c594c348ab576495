/** The handoff that a job waits for, as the records tell it. */
import type { MemberId } from '../../base/id.ts'
import { isEnded } from '../../records/allocation.ts'
import { describeHandoff, handoffOfSlot, type OpenHandoff } from '../../records/job/handoff.ts'
import { keptVolumes } from '../../records/job/volume.ts'
import type { Inventory } from '../state/inventory.ts'
import type { Placed } from '../state/placed.ts'
import type { Job } from './job.ts'

/** Also reports a removal whose instance has ended or is lost, as long as its volume exists. */
export function openHandoffOf(
  job: Job,
  inventory: Pick<Inventory, 'allocationsOf' | 'volumes'>,
  isLost: (member: MemberId) => boolean,
): OpenHandoff | undefined {
  const placed = inventory.allocationsOf(job.id)
  if (!placed.some(({ body }) => body.handoff)) return undefined
  const running = runningHandoffOf(
    job,
    placed.filter(({ member }) => !isLost(member)),
  )
  if (running !== undefined || job.count === 0) return running
  const hasData = (slot: number): boolean =>
    keptVolumes(job.spec).some(({ name }) => {
      const volume = inventory.volumes.lastOf(job.id, slot, name)
      return volume !== undefined && !inventory.volumes.isDeleted(volume.member, volume.id)
    })
  const latest = [...new Map(placed.map(({ body }) => [body.slot, body.handoff]))]
  for (const [slot, handoff] of latest.reverse()) {
    if (slot < job.count || handoff?.action !== 'remove' || !hasData(slot)) continue
    if (handoff.state === 'interrupted') return handoffOfSlot(slot, handoff)
    return handoffOfSlot(slot, { ...handoff, state: 'interrupted', message: 'its node is down' })
  }
  return undefined
}

/** Instances that wait for their turn are pending. */
export function runningHandoffOf(job: Job, placed: readonly Placed[]): OpenHandoff | undefined {
  const open = placed.filter(({ body }) => body.handoff && !isEnded(body.state))
  const first = open.findLast(({ body }) => body.handoff!.state !== 'pending') ?? open.at(-1)
  if (first === undefined) return undefined
  const { id, slot, handoff } = first.body
  if (job.spec.type !== 'system') return handoffOfSlot(slot, handoff!)
  return { ...handoff!, slot, text: `${id}: ${describeHandoff(handoff!)}` }
}
