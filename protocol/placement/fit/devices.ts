/**
 * Whether a node has the devices that a slot needs, and which GPU gives a share. A GPU is either whole, or split up for
 * as long as any share of it is taken. The shares of a slot come from one GPU, so a sum does not say whether they fit.
 */
import {
  amountOf,
  type Devices,
  isKind,
  sharedGpuIn,
  sharedGpuKey,
  shareIn,
  shareKey,
  sharesIn,
  wholeGpu,
} from '../../records/job/device-amounts.ts'
import { add, noResources, type Resources } from '../../records/job/resources.ts'
import type { Shortage } from '../../records/reason-facts.ts'

export interface FreeGpus {
  /** It is negative if requests that are under way ask for more than there is. */
  readonly whole: number
  /** What is left of each GPU that is split up, in thousandths. */
  readonly parts: readonly number[]
}

const noParts: readonly number[] = []

/** Shares that have no GPU yet are put where their host would put them, the largest first. */
export function freeGpusOf({ gpu, devices }: Resources): FreeGpus {
  if (devices === undefined) return { whole: gpu, parts: noParts }
  const parts: number[] = []
  const waiting: number[] = []
  for (const key in devices) {
    const taken = -devices[key]!
    if (taken < 0 || isKind(key)) continue
    const share = shareIn(key)
    if (share === undefined) parts.push(wholeGpu - taken)
    else for (let i = 0; i < taken; i++) waiting.push(share)
  }
  for (const share of waiting.sort((a, b) => b - a)) {
    const at = fullestWithRoom(parts, share)
    if (at < 0) parts.push(wholeGpu - share)
    else parts[at]! -= share
  }
  return { whole: gpu - parts.length, parts }
}

/** Shares go to the fullest GPU that has room, so that they split up as few as possible. Returns -1 if none has. */
function fullestWithRoom(parts: readonly number[], share: number): number {
  let best = -1
  for (const [at, left] of parts.entries())
    if (left >= share && (best < 0 || left < parts[best]!)) best = at
  return best
}

/** The largest share that still fits, in thousandths. */
function largestShare({ whole, parts }: FreeGpus): number {
  return whole > 0 ? wholeGpu : whole < 0 ? 0 : Math.max(0, ...parts)
}

/** `offered` are the devices of the node. Returns what is short, or undefined if all fit. */
export function deviceShortage(
  need: Resources,
  free: Resources,
  offered: Devices | undefined,
): 'gpu' | 'devices' | undefined {
  if (need.devices === undefined && (need.gpu === 0 || free.devices === undefined)) return undefined
  const gpus = freeGpusOf(free)
  if (need.gpu > Math.max(0, gpus.whole) || sharesIn(need.devices) > largestShare(gpus))
    return 'gpu'
  return shortKinds(need, free, offered).length > 0 ? 'devices' : undefined
}

function shortKinds(need: Resources, free: Resources, offered: Devices | undefined) {
  return Object.entries(need.devices ?? {})
    .filter(([key]) => isKind(key))
    .map(([kind, needed]) => {
      const left = amountOf(offered, kind) + amountOf(free.devices, kind)
      return { kind, needed, left: Math.max(0, left) }
    })
    .filter(({ needed, left }) => needed > left)
}

/** Returns all GPUs and devices that are short. */
export function deviceShortages(
  need: Resources,
  free: Resources,
  offered: Devices | undefined,
): Shortage[] {
  const gpus = freeGpusOf(free)
  const whole = Math.max(0, gpus.whole)
  const share = sharesIn(need.devices)
  const largest = largestShare(gpus)
  const shortages: Shortage[] = []
  if (need.gpu > whole) shortages.push({ resource: 'gpu', needs: need.gpu, free: whole })
  if (share > largest)
    shortages.push({ resource: 'gpu', needs: share / wholeGpu, free: largest / wholeGpu })
  for (const { kind, needed, left } of shortKinds(need, free, offered)) {
    const shortage = { resource: kind, needs: needed, free: left }
    shortages.push(amountOf(offered, kind) === 0 ? { ...shortage, isOffered: false } : shortage)
  }
  return shortages
}

/** Returns the number of the GPU that gives the share. It has to fit into what is free. */
export function gpuForShare(share: number, { devices = {} }: Resources): number {
  const split = Object.keys(devices).flatMap((key) => sharedGpuIn(key) ?? [])
  const parts = split.map((gpu) => wholeGpu + amountOf(devices, sharedGpuKey(gpu)))
  const at = fullestWithRoom(parts, share)
  if (at >= 0) return split[at]!
  let unused = 0
  while (split.includes(unused)) unused++
  return unused
}

/** Returns what a slot takes once its host has given its share a GPU. */
export function withChosenGpu(need: Resources, free: Resources): Resources {
  const share = sharesIn(need.devices)
  if (share === 0) return need
  const devices = { [shareKey(share)]: -1, [sharedGpuKey(gpuForShare(share, free))]: share }
  return add(need, { ...noResources, devices })
}

/** Returns the GPU of which an allocation has a share, or undefined if it has none. */
export function sharedGpuOf({ devices }: Resources): number | undefined {
  return devices && Object.keys(devices).flatMap((key) => sharedGpuIn(key) ?? [])[0]
}
