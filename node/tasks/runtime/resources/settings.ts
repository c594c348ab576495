/** The settings by which an operator says what the node offers beyond its CPU and memory. */

import { existsSync, globSync, realpathSync, statSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { type Condition, raise } from '../../../../protocol/records/condition.ts'
import {
  deviceKind,
  deviceKindsMax,
  devicesOfKindMax,
  ownCores,
} from '../../../../protocol/records/job/device-amounts.ts'
import { millicoresPerCore } from '../../../../protocol/records/job/resources.ts'
import { nodeConditions } from '../../../../protocol/records/node-conditions.ts'
import { invalidSetting as invalid } from '../../../base/errors.ts'
import type { Given } from '../../../base/given.ts'
import { coresIn, machineCores, type Offer, parseCores, type Unit } from './offer.ts'

export const resourceSettings = {
  'cpu-overcommit': {
    value: 'FACTOR',
    help: 'CPU overcommit factor, such as 1.5',
    fallback: '1',
  },
  cores: {
    value: 'LIST',
    help: 'cores that tasks can reserve exclusively, such as 2-7',
    fallback: 'none',
  },
  devices: {
    value: 'KIND=FILE,…',
    help: 'devices that tasks can request, such as fpga=/dev/fpga*, or a counted resource such as licence=4',
    fallback: 'NVIDIA GPUs',
  },
} as const

export interface ResourceSettings {
  readonly cpuOvercommit: number
  readonly offer: Offer
  /** What `--devices` names and the machine lacks. An unplugged device must not keep the agent from starting. */
  readonly missingDevices: readonly string[]
}

const overcommitMax = 20
/** The record of a node has no room for more millicores. */
const cpuMax = 1_000_000

export function readResources(
  given: (name: keyof typeof resourceSettings) => Given | undefined,
): ResourceSettings {
  const [devices, cores] = [given('devices'), given('cores')]
  const named = [...(devices ? readDevices(devices) : [])]
  const offer = new Map(named.map(([kind, units]) => [kind, units.filter(isThere)]))
  const missing = named.flatMap(([, units]) => units.filter((unit) => !isThere(unit)))
  if (cores !== undefined && cores.text !== 'none') offer.set(ownCores, readCores(cores))
  return {
    cpuOvercommit: readFactor(given('cpu-overcommit')),
    offer,
    missingDevices: missing.map(({ name }) => name),
  }
}

export function deviceConditions({ missingDevices: [first] }: ResourceSettings): Condition[] {
  if (first === undefined) return []
  const remedy = 'add it, and restart the agent'
  const message = `--devices names ${first}, which the machine lacked when the agent started: ${remedy}`
  return [raise(nodeConditions.deviceMissing, message)]
}

/** The millicores that there are, and those that are offered. Cores that tasks can have to themselves count once. */
export function cpuOf({
  cpu,
  cpuOvercommit,
  offer,
}: Omit<ResourceSettings, 'missingDevices'> & { readonly cpu: number | undefined }) {
  const real = cpu ?? availableParallelism() * millicoresPerCore
  const shared = Math.max(0, real - coresIn(offer).length * millicoresPerCore)
  return { real, offered: Math.min(cpuMax, real + Math.round(shared * (cpuOvercommit - 1))) }
}

export function showOffer(offer: Offer, setting: 'cores' | 'devices'): string {
  if (setting === 'cores')
    return coresIn(offer)
      .map(({ name }) => name)
      .join()
  const kinds = [...offer].filter(([kind]) => kind !== ownCores)
  return kinds.map(([kind, units]) => `${units.length} of ${kind}`).join(', ')
}

function readFactor(given: Given | undefined): number {
  if (given === undefined) return 1
  const factor = /^\d+(\.\d+)?$/.test(given.text) ? Number(given.text) : 0
  if (factor >= 1 && factor <= overcommitMax) return factor
  throw invalid(`${given.from}: a number from 1 to ${overcommitMax} is expected, not ${given.text}`)
}

function readCores({ text, from }: Given): Unit[] {
  const [cores, all] = [parseCores(text), machineCores()]
  if (cores === undefined) throw invalid(`${from}: a list such as 2-5,7 is expected, not ${text}`)
  const missing = cores.find((core) => !all.includes(core))
  if (missing !== undefined)
    throw invalid(`${from}: this machine has no core ${missing}; it has ${all.join()}`)
  if (cores.length === all.length)
    throw invalid(`${from}: leave one core out, since the other tasks need one`)
  return cores.map((core) => ({ name: String(core), files: [] }))
}

/** An item without a kind belongs to the kind before it, as a list in the settings file does. */
function readDevices({ text, from }: Given): Offer {
  const offer = new Map<string, Unit[]>()
  let kind = ''
  for (const item of text.split(',').filter((each) => !['', 'none'].includes(each.trim()))) {
    const [, named = kind, value = ''] = /^(?:([^=/][^=]*)=)?(.*)$/s.exec(item.trim())!
    kind = named === 'nvidia.com/gpu' ? 'gpu' : named
    if (!deviceKind.test(kind) || [ownCores, 'cpu', 'memory', 'disk'].includes(kind))
      throw invalid(
        `${from}: KIND=FILE is expected, with a kind of device in lower case, as in fpga=/dev/fpga0, not ${item}`,
      )
    const before = offer.get(kind) ?? []
    offer.set(kind, [...before, ...unitsOf(value, before.length, from)])
  }
  const units = [...offer.values()]
  // One place is kept for the cores.
  if (offer.size >= deviceKindsMax || units.some(({ length }) => length > devicesOfKindMax))
    throw invalid(`${from}: at most ${deviceKindsMax - 1} kinds of ${devicesOfKindMax} are allowed`)
  const files = units
    .flat()
    .filter(isThere)
    .flatMap((unit) => unit.files.map((file) => realpathSync(file)))
  const twice = files.find((file, i) => files.indexOf(file) < i)
  if (twice !== undefined) throw invalid(`${from}: ${twice} is named twice`)
  return offer
}

/** A number counts things without files. `a+b` is one device with two files, and a pattern is one for each match. */
function unitsOf(value: string, first: number, from: string): Unit[] {
  if (/^\d{1,5}$/.test(value))
    return Array.from({ length: Number(value) }, (_, i) => ({ name: String(first + i), files: [] }))
  const isPattern = /[*?[]/.test(value) && !value.includes('+')
  const matches = isPattern ? globSync(value).sort() : []
  return (matches.length > 0 ? matches : [value]).map((each) => {
    const files = each.split('+')
    const wrong = files.find((file) => !file.startsWith('/') || isNoDevice(file))
    if (wrong !== undefined) throw invalid(`${from}: ${wrong} is not a device file`)
    return { name: each, files }
  })
}

function isThere({ files }: Unit): boolean {
  return files.every((file) => existsSync(file))
}

function isNoDevice(file: string): boolean {
  if (!existsSync(file)) return false
  const found = statSync(file)
  return !found.isCharacterDevice() && !found.isBlockDevice()
}
