/** The requests and limits of a container. */
import type { DockerDraft, TaskDraft } from './draft.ts'
import type { Fields } from './fields.ts'

export const mib = 2 ** 20
const gpu = 'nvidia.com/gpu'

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
): Pick<TaskDraft, 'resources'> & Pick<DockerDraft, 'limits'> {
  const [requests, limits] = [resources.child('requests'), resources.child('limits')]
  const memory = inUnits(requestOf(resources, 'memory'), mib) ?? 0
  const memoryMax = inUnits(limitOf(resources, 'memory'), mib) ?? 0
  const cpuMax = inUnits(limitOf(resources, 'cpu'), 0.001)
  const asked = {
    ...{ cpu: inUnits(requestOf(resources, 'cpu'), 0.001) ?? 0, memory },
    disk: inUnits(requestOf(resources, 'ephemeral-storage'), mib),
    gpu: inUnits(limitOf(resources, gpu) ?? requestOf(resources, gpu), 1),
  }
  for (const name of ['cpu', 'memory'])
    if ((requestOf(resources, name) ?? 0) > (limitOf(resources, name) || Infinity))
      requests.refuse(name, 'must be less than or equal to its limit')
  requests.accept(gpu)
  limits.ignore('ephemeral-storage', 'what a container writes to its disk has no limit')
  resources.forbid('claims', `no devices are handed out but GPUs; ask for ${gpu}`)
  for (const each of [requests, limits])
    for (const name of Object.keys(each.value))
      if (!['cpu', 'memory', 'ephemeral-storage', gpu].includes(name))
        each.forbid(
          name,
          `nodes offer only cpu, memory, ephemeral-storage and ${gpu}; remove it`,
          0,
          '0',
        )
  const isPlain = memoryMax === memory && cpuMax === undefined
  return { resources: asked, limits: isPlain ? undefined : { cpu: cpuMax, memory: memoryMax } }
}
