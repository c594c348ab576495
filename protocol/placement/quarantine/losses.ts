/**
 * A loss is one failure of a node while an unproven instance ran on it. Others infer it from the allocation's last
 * record while the node is down. The node confirms it after its reboot (`nodeLosses` in the record). If the node
 * returns and the instance still runs, there was no loss.
 */
import {
  type AllocationId,
  type MemberId,
  type Millis,
  millisOf,
  type Stamp,
  stampAt,
} from '../../base/id.ts'
import type { ObservedTask } from '../../contract/event.ts'
import { type AllocationBody, isLive, isProven, nodeLossesMax } from '../../records/allocation.ts'

export interface Loss {
  readonly member: MemberId
  readonly slot: string
  readonly allocation: AllocationId
  /** This order needs no clock, and outlasts the memory of those who saw the death. */
  readonly follows: AllocationId | undefined
  /** When the instance was started, or started again after a reboot. */
  readonly began: Stamp
  /** When the loss was noticed, in this member's time. */
  readonly noticedAt: Millis
  /** The earliest sign of it: the node's death, or the replacement of the slot. A reboot can come long after a loss. */
  readonly lostBy: Millis
  /** When the delay before a retry begins. A member that starts later takes it from the record of the death. */
  readonly delayFrom: Millis
  /** `suspected`: the node may be fine. `down`: it does not answer. `confirmed`: it has lost its tasks. */
  readonly evidence: 'suspected' | 'down' | 'confirmed'
}

/** A batch proves itself only by its end. The loss of its node counts if it is noticed this soon after its start. */
export const batchTrialMs = 600_000

/** Exit codes that runtimes report for a task that went down with its machine. */
const codesOfPowerLoss: readonly (number | null)[] = [null, 137, 255]

export function beganAt({ createdStamp, nodeLosses }: AllocationBody): Stamp {
  return nodeLosses?.at(-1) ?? createdStamp
}

/** An instance may wait long after its admission, as for a lease. The record has only the time of its last start. */
export function firstStartOf({ createdStamp, runningSince, nodeLosses }: AllocationBody): Stamp {
  const started = runningSince === null ? createdStamp : stampAt(runningSince)
  const isFirst = started < (nodeLosses?.[0] ?? Number.POSITIVE_INFINITY)
  return isFirst && started > createdStamp + stampAt(sameWaveMs) ? started : createdStamp
}

/** Whether the failure of the allocation's node would count against its version. */
export function isOnTrial(body: AllocationBody, time: Millis): boolean {
  if (!isLive(body.state)) return false
  if (body.tries === undefined) return !isProven(body)
  return time - millisOf(beganAt(body)) < batchTrialMs
}

/**
 * Whether its tasks may be running. The last record of a lost node may be behind: tasks that were about to start, or to
 * start again, may have done so since.
 */
export function mayHaveBegun({ state, reason }: AllocationBody): boolean {
  return state !== 'pending' || reason === null
}

/** Whether the tasks that the record lists as running have all vanished without an exit of their own. */
export function haveVanished(
  { tasks }: AllocationBody,
  found: ReadonlyMap<string, ObservedTask>,
): boolean {
  const begun = tasks.filter(({ state }) => state === 'starting' || state === 'running')
  const isGone = (task: ObservedTask | undefined): boolean =>
    task === undefined || (!task.running && codesOfPowerLoss.includes(task.exitCode))
  return begun.length > 0 && begun.every(({ name }) => isGone(found.get(name)))
}

export function withNodeLoss({ nodeLosses = [] }: AllocationBody, stamp: Stamp): Stamp[] {
  return [...nodeLosses, stamp].slice(-nodeLossesMax)
}

/** Clocks differ a little, and a replacement is admitted within milliseconds of a death. */
const marginMs = 500
/** No replacement begins sooner than this after the instance that it replaces. */
export const sameWaveMs = 1000

/** A node that is absent has failed once, although each of its instances is noticed only when its record arrives. */
function isSameFailure(a: Loss, b: Loss): boolean {
  const areUnconfirmed = a.evidence !== 'confirmed' && b.evidence !== 'confirmed'
  return areUnconfirmed || Math.abs(a.noticedAt - b.noticedAt) < marginMs
}

/**
 * Groups losses whose instances ran at the same time. One wave looks like a rack outage or a network partition. A
 * second wave began after the first was lost, so the failure has followed the version.
 */
export function wavesOf(losses: readonly Loss[], toNow: (time: Millis) => Millis): Loss[][] {
  const waves: Loss[][] = []
  let endsAt = Number.NEGATIVE_INFINITY
  const slots = new Set<string>()
  const failures = new Map<MemberId, { loss: Loss; wave: number }>()
  const waveOf = new Map<AllocationId, number>()
  for (const loss of losses.toSorted((a, b) => a.began - b.began)) {
    // A node that had several instances has failed once.
    const before = failures.get(loss.member)
    if (before !== undefined && isSameFailure(before.loss, loss)) {
      waveOf.set(loss.allocation, before.wave)
      continue
    }
    const began = toNow(millisOf(loss.began))
    const followsWave = loss.follows !== undefined && waveOf.get(loss.follows) === waves.length
    // An instance that is lost again was started again in between, whatever its node's clock says.
    const isRepeated = waveOf.get(loss.allocation) === waves.length
    // The next instance of a slot has replaced the one before, even if nobody knows when that was lost.
    if (began > endsAt || slots.has(loss.slot) || followsWave || isRepeated) {
      slots.clear()
      waves.push([])
      endsAt = Number.POSITIVE_INFINITY
    }
    endsAt = Math.min(endsAt, Math.max(loss.lostBy - marginMs, began + sameWaveMs))
    if (loss.evidence === 'confirmed') endsAt = Math.min(endsAt, loss.noticedAt)
    slots.add(loss.slot)
    waveOf.set(loss.allocation, waves.length)
    failures.set(loss.member, { loss, wave: waves.length })
    waves.at(-1)!.push(loss)
  }
  return waves
}
