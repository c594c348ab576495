/** The requests and limits of a container. */
import { ownCores } from '../../../../protocol/records/job/device-amounts.ts'
import type { Request } from '../../../../protocol/records/job/resources.ts'
import type { DockerDraft, TaskDraft } from './draft.ts'
import type { Fields, Labels } from './fields.ts'

export const mib = 2 ** 20
const gpu = 'nvidia.com/gpu'
/** Kubernetes has no fields for these, so they are extended resources. Any other one is a kind of device. */
const [cores, gpuShare] = ['starling/cores', 'starling/gpu-share']
const latencyKey = 'starling/latency'

const factors: { readonly [suffix: string]: number } = {
  ...{ n: 1e-9, u: 1e-6, m: 1e-3, '': 1, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, E: 1e18 },
  ...{ Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40, Pi: 2 ** 50, Ei: 2 ** 60 },
}

/** Reads an amount such as `500m` or `1Gi`, in cores or bytes. */
export function amountOf(fields: Fields, name: string): number | undefined {
  const written = fields.numberOrText(name)
  if (written === undefined) return undefined
  const [, digits, suffix = ''] =
    /^\+?([\d.]+(?:[eE][+-]?\d+)?)([A-Za-z]{0,2})$/.exec(String(written)) ?? []
  const amount = Number(digits) * (factors[suffix] ?? Number.NaN)
  if (Number.isFinite(amount)) return amount
  return fields.refuse(name, 'must be an amount such as 500m, 2 or 128Mi')
}

/** Rounds up, as Kubernetes does, but not for the error of a fraction such as 0.1. */
export function inUnits(amount: number | undefined, unit: number): number | undefined {
  return amount === undefined ? undefined : Math.ceil(Number((amount / unit).toPrecision(15)))
}

/** What is limited and not requested is requested as well. */
export function requestOf(resources: Fields, name: string): number | undefined {
  return amountOf(resources.child('requests'), name) ?? limitOf(resources, name)
}

export function limitOf(resources: Fields, name: string): number | undefined {
  return amountOf(resources.child('limits'), name)
}

/** A container that asks for nothing is promised nothing, and has no limit. */
export function readResources(
  resources: Fields,
  annotations: Labels,
): Pick<TaskDraft, 'resources'> & Pick<DockerDraft, 'limits'> {
  const [requests, limits] = [resources.child('requests'), resources.child('limits')]
  const memory = inUnits(requestOf(resources, 'memory'), mib) ?? 0
  const memoryMax = inUnits(limitOf(resources, 'memory'), mib) ?? 0
  const cpuMax = inUnits(limitOf(resources, 'cpu'), 0.001)
  const latency = (['sensitive', 'tolerant'] as const).find((it) => it === annotations[latencyKey])
  const asked = {
    ...{ cpu: inUnits(requestOf(resources, 'cpu'), 0.001) ?? 0, memory },
    disk: inUnits(requestOf(resources, 'ephemeral-storage'), mib),
    gpu: countOf(resources, gpu),
    ...extendedIn(resources),
    ...(latency !== undefined && { latency }),
  }
  for (const name of ['cpu', 'memory'])
    if ((requestOf(resources, name) ?? 0) > (limitOf(resources, name) || Infinity))
      requests.refuse(name, 'must be less than or equal to its limit')
  limits.ignore('ephemeral-storage', 'what a container writes to its disk has no limit')
  resources.forbid('claims', `devices are allocated by kind; request one such as ${gpu}`)
  for (const each of [requests, limits])
    for (const name of Object.keys(each.value))
      if (name.includes('/')) each.accept(name)
      else if (!['cpu', 'memory', 'ephemeral-storage'].includes(name))
        each.forbid(
          name,
          `nodes offer only cpu, memory, ephemeral-storage and devices such as ${gpu}; remove it`,
          0,
          '0',
        )
  const isPlain = memoryMax === memory && cpuMax === undefined
  return { resources: asked, limits: isPlain ? undefined : { cpu: cpuMax, memory: memoryMax } }
}

function countOf(resources: Fields, name: string): number | undefined {
  const count = limitOf(resources, name) ?? requestOf(resources, name)
  if (Number.isInteger(count ?? 0)) return count
  return resources.refuse('', `must have a whole number of ${name}; a part of a GPU is ${gpuShare}`)
}

function extendedIn(resources: Fields): Pick<Request, 'cores' | 'gpuShare' | 'devices'> {
  const names = Object.keys({
    ...resources.child('requests').value,
    ...resources.child('limits').value,
  })
  const counts = names
    .filter((name) => name.includes('/') && name !== gpu)
    .map((name) => [name, countOf(resources, name) ?? 0] as const)
    .filter(([, count]) => count > 0)
  const { [cores]: own, [gpuShare]: share, ...devices } = Object.fromEntries(counts)
  return {
    ...(own && { cores: own }),
    ...(share && { gpuShare: share }),
    ...(Object.keys(devices).length > 0 && { devices }),
  }
}

/** The way back, for a task or a node. */
export function extendedResourcesOf(has: Pick<Request, 'gpu' | 'gpuShare' | 'cores' | 'devices'>) {
  const { [ownCores]: own = has.cores, ...devices } = has.devices ?? {}
  const counts = { [gpu]: has.gpu, [gpuShare]: has.gpuShare, [cores]: own, ...devices }
  const some = Object.entries(counts).filter(([, count]) => count)
  return Object.fromEntries(some.map(([name, count]) => [name, String(count)]))
}
