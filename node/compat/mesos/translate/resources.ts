/** Resources as Mesos writes them, and as offers and jobs have them. */
import type { Room } from '../../../../protocol/frameworks/room.ts'
import { sumOf } from '../../../../protocol/records/job/reservation.ts'
import type { Resources } from '../../../../protocol/records/job/resources.ts'
import { resourcesOf } from '../wire/cluster.ts'
import type { Ranges, Resource } from '../wire/messages.ts'

/** A framework has asked for what cannot be done. The text goes into the status of its task. */
export class Invalid extends Error {
  override name = 'Invalid'
}

/** Each name of Mesos has its name in a job, and the number of a job's units in one of its own. */
const scalars = new Map<string, readonly [keyof Omit<Resources, 'devices'>, number]>([
  ['cpus', ['cpu', 1000]],
  ['mem', ['memory', 1]],
  ['disk', ['disk', 1]],
  ['gpus', ['gpu', 1]],
])

export function resourcesWithPorts({ resources, ports }: Room): Resource[] {
  const all = resourcesOf(resources)
  if (ports.length > 0) all.push({ name: 'ports', type: 'RANGES', ranges: rangesOf(ports) })
  return all
}

function rangesOf(sorted: readonly number[]): Ranges {
  const range: { begin: number; end: number }[] = []
  for (const port of sorted) {
    if (range.at(-1)?.end === port - 1) range.at(-1)!.end = port
    else range.push({ begin: port, end: port })
  }
  return { range }
}

/** Returns the sum, reserved or not, without the disk of persistent volumes. Throws `Invalid`. */
export function roomOf(given: readonly Resource[] = []): Room {
  const resources = { cpu: 0, memory: 0, disk: 0, gpu: 0 }
  const ports = new Set<number>()
  for (const { name, type, scalar, ranges, revocable, disk } of given) {
    const [own, unit] = scalars.get(name) ?? []
    if (revocable) throw new Invalid('Starling offers no revocable resources')
    if (name === 'ports' && type === 'RANGES') addPorts(ports, ranges)
    else if (own === undefined) throw new Invalid(`no agent offers '${name}' as ${type}`)
    else if (type !== 'SCALAR' || !Number.isFinite(scalar?.value) || scalar!.value < 0)
      throw new Invalid(`'${name}' must be a scalar that is not negative`)
    else if (!disk?.persistence) resources[own] += scalar!.value * unit!
  }
  if (!Number.isInteger(resources.gpu))
    throw new Invalid("The 'gpus' resource must be an unsigned integer")
  // Mesos counts in thousandths, and a job in whole MiB.
  const whole = (amount: number) => Math.ceil(Math.round(1000 * amount) / 1000)
  const [cpu, memory] = [Math.round(resources.cpu), whole(resources.memory)]
  return {
    resources: { ...resources, cpu, memory, disk: whole(resources.disk) },
    ports: [...ports].sort((a, b) => a - b),
  }
}

export function totalOf(users: readonly { readonly resources?: Resource[] }[]): Resources {
  return sumOf(users.map(({ resources }) => roomOf(resources).resources))
}

/** No port is added twice, so this ends after 65,535 steps whatever the ranges are. */
function addPorts(ports: Set<number>, { range = [] }: Ranges = {}): void {
  for (const { begin, end } of range) {
    if (begin < 1 || begin > end || end > 65_535) throw new Invalid('Invalid ranges resource')
    for (let port = begin; port <= end; port++) {
      if (ports.has(port)) throw new Invalid('Invalid ranges resource: overlapping ranges')
      ports.add(port)
    }
  }
}

/** Returns a text such as `cpus:0.5; mem:64; ports:[31000-31001]`. */
export function roomText(room: Room): string {
  const texts = resourcesWithPorts(room).map(({ name, scalar, ranges }) => {
    const spans = ranges?.range?.slice(0, 16).map(({ begin, end }) => `${begin}-${end}`)
    return `${name}:${scalar?.value ?? `[${spans?.join(', ')}]`}`
  })
  const lots = (room.reserved ?? []).map(
    (lot) => `(${lot.owner.role})${lot.volume ? `[${lot.volume.id}]` : ''} ${roomText(lot)}`,
  )
  return [...texts, ...lots].join('; ') || '{}'
}
