/** What this node lends one by one: the GPUs that it finds, and the cores and devices that its operator names. */
import { globSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { type Devices, ownCores } from '../../../../protocol/records/job/device-amounts.ts'
import { readText } from '../cgroup.ts'

export interface Unit {
  /** What a task is told: the number of a core or a GPU, or the files of a device. */
  readonly name: string
  readonly files: readonly string[]
  /** It is a GPU of NVIDIA. Its driver may tell neither of the two. */
  readonly nvidia?: { readonly uuid: string | undefined; readonly model: string | undefined }
}

/** The units of each kind. `gpu` and `cores` are kinds, too. */
export type Offer = ReadonlyMap<string, readonly Unit[]>

/** The operator's own list of GPUs takes the place of those that are found. */
export function withGpus(named: Offer, root = '/'): Offer {
  const gpus = named.get('gpu') ?? findGpus(root)
  return gpus.length === 0 ? named : new Map([...named, ['gpu', gpus]])
}

function findGpus(root: string): Unit[] {
  const numbers = readdirSync(join(root, 'dev')).flatMap(
    (name) => /^nvidia(\d+)$/.exec(name)?.[1] ?? [],
  )
  if (numbers.length === 0) return []
  const texts = globSync(join(root, 'proc/driver/nvidia/gpus/*')).map(
    (directory) => readText(directory, 'information') ?? '',
  )
  return numbers
    .sort((a, b) => Number(a) - Number(b))
    .map((name) => {
      const told = texts.find((text) => /^Device Minor:\s*(\d+)/m.exec(text)?.[1] === name) ?? ''
      const uuid = /^GPU UUID:\s*(GPU-[\da-f-]+)$/m.exec(told)?.[1]
      const model = /^Model:\s*(\S.*)$/m.exec(told)?.[1]?.trim().replaceAll(' ', '-')
      return { name, files: [join(root, `dev/nvidia${name}`)], nvidia: { uuid, model } }
    })
}

/** GPUs are left out, since they are part of the capacity. */
export function countsOf(offer: Offer): Devices | undefined {
  const kinds = [...offer].filter(([kind]) => kind !== 'gpu')
  if (kinds.length === 0) return undefined
  return Object.fromEntries(kinds.map(([kind, units]) => [kind, units.length]))
}

/** A task may get any GPU of its node, so different ones have no model. The second name is that of Kubernetes. */
export function labelsOf(offer: Offer): { readonly [key: string]: string } {
  const models = new Set(offer.get('gpu')?.map(({ nvidia }) => nvidia?.model))
  const [model] = models.size > 1 ? ['mixed'] : models
  return model === undefined ? {} : { 'gpu-model': model, 'nvidia.com/gpu.product': model }
}

export function coresIn(offer: Offer): readonly Unit[] {
  return offer.get(ownCores) ?? []
}

/** Reads a list such as `0-3,8`. Undefined if it is none. */
export function parseCores(list: string): number[] | undefined {
  const ranges = list.split(',').map((each) => /^\s*(\d{1,4})(?:-(\d{1,4}))?\s*$/.exec(each))
  if (ranges.some((range) => range === null || Number(range[2]) < Number(range[1])))
    return undefined
  const bounds = ranges.map((range) => [Number(range![1]), Number(range![2] ?? range![1])] as const)
  const all: number[] = []
  for (const [first, last] of bounds.sort(([a], [b]) => a - b))
    for (let core = Math.max(first, (all.at(-1) ?? -1) + 1); core <= last; core++) all.push(core)
  return all
}

/** The cores on which the agent itself may run. */
export function machineCores(): number[] {
  const [, list = ''] =
    /^Cpus_allowed_list:(.*)$/m.exec(readText('/proc/self', 'status') ?? '') ?? []
  return parseCores(list) ?? []
}
