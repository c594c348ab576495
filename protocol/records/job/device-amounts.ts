/**
 * What a node lends one by one besides whole GPUs: cores, shares of GPUs, and any device that its operator counts. The
 * amounts are in one sparse map, so they are added and subtracted along with CPU and memory. It has these keys:
 *
 * - `fpga`, `cores`: so many of that kind.
 * - `gpu-share:250`: so many shares of 250 thousandths, which have no GPU yet.
 * - `shared-gpu:0`: so many thousandths of the first GPU that the node has split up. Its host has chosen that one.
 */
import { dictionary, integer, type Schema } from '../../base/schema.ts'

export interface Devices {
  readonly [key: string]: number
}

/** One GPU in thousandths. */
export const wholeGpu = 1000
/** The kind of the cores that a task has to itself. */
export const ownCores = 'cores'
/** A node's record has room for so many kinds: 32 × 70 bytes. */
export const deviceKindsMax = 32
export const devicesOfKindMax = 1024

export const deviceKind = /^[a-z0-9][\w./-]{0,62}$/
const sharePrefix = 'gpu-share:'
const sharedPrefix = 'shared-gpu:'

export function deviceCounts(min: number): Schema<Devices> {
  return dictionary(integer(min, devicesOfKindMax), deviceKindsMax, deviceKind)
}

export const shareKey = (thousandths: number) => sharePrefix + thousandths
export const sharedGpuKey = (gpu: number) => sharedPrefix + gpu

/** Returns the size of the shares, or undefined for any other key. */
export function shareIn(key: string): number | undefined {
  return key.startsWith(sharePrefix) ? Number(key.slice(sharePrefix.length)) : undefined
}

/** Returns the number of the shared GPU, or undefined for any other key. */
export function sharedGpuIn(key: string): number | undefined {
  return key.startsWith(sharedPrefix) ? Number(key.slice(sharedPrefix.length)) : undefined
}

export function isKind(key: string): boolean {
  return !key.includes(':')
}

/** A kind may have the name of something that every object inherits, such as `constructor`. */
export function amountOf(devices: Devices | undefined, key: string): number {
  return devices !== undefined && Object.hasOwn(devices, key) ? devices[key]! : 0
}

/** Combines two maps key by key, and sorts the keys. Returns undefined if nothing is left. */
export function combined(
  a: Devices | undefined,
  b: Devices | undefined,
  combine: (a: number, b: number) => number,
): Devices | undefined {
  const keys = Object.keys({ ...a, ...b }).sort()
  const amounts = keys.map((key) => [key, combine(amountOf(a, key), amountOf(b, key))] as const)
  const left = amounts.filter(([, amount]) => amount !== 0)
  return left.length === 0 ? undefined : Object.fromEntries(left)
}

/** All shares together, in thousandths of a GPU. */
export function sharesIn(devices: Devices | undefined): number {
  let sum = 0
  for (const key in devices) if (!isKind(key)) sum += (shareIn(key) ?? 1) * devices[key]!
  return sum
}
