/** The nodes: some regions with zones, racks of twenty machines, and four classes of machines. */
import { version } from '../../node/base/version.ts'
import type { Random } from '../../protocol/base/random.ts'
import type { Resources } from '../../protocol/records/job/resources.ts'
import type { DescribedNode } from './hollow-cluster.ts'

const zones = ['fra-a', 'fra-b', 'fra-c', 'dub-a', 'dub-b']
const rackSize = 20
const gib = 1024

interface MachineClass {
  readonly name: string
  /** How many of a hundred racks have it. */
  readonly percent: number
  readonly capacity: Resources
}

const classes: readonly MachineClass[] = [
  {
    name: 'gpu',
    percent: 6,
    capacity: { cpu: 96_000, memory: 768 * gib, disk: 4000 * gib, gpu: 8 },
  },
  {
    name: 'storage',
    percent: 10,
    capacity: { cpu: 32_000, memory: 256 * gib, disk: 30_000 * gib, gpu: 0 },
  },
  {
    name: 'large',
    percent: 34,
    capacity: { cpu: 32_000, memory: 96 * gib, disk: 1000 * gib, gpu: 0 },
  },
  {
    name: 'standard',
    percent: 50,
    capacity: { cpu: 24_000, memory: 64 * gib, disk: 500 * gib, gpu: 0 },
  },
]

export function describeNodes(count: number, random: Random): DescribedNode[] {
  return zones.flatMap((zone, z) => {
    const size =
      Math.floor(((z + 1) * count) / zones.length) - Math.floor((z * count) / zones.length)
    return Array.from({ length: size }, (_, i) => describe(zone, z, i, size, random))
  })
}

function describe(zone: string, z: number, i: number, size: number, random: Random): DescribedNode {
  const rack = Math.floor(i / rackSize)
  const place = `r${digits(rack + 1)}`
  const name = `${zone}-${place}-${digits((i % rackSize) + 1)}`
  const { name: machine, capacity } = classAt((100 * i) / size)
  const host = `10.${z + 1}.${rack}.${(i % rackSize) + 10}`
  const node = {
    name,
    addresses: [`/ip4/${host}/tcp/4601`],
    labels: { region: zone.slice(0, 3), zone, rack: `${zone}-${place}`, class: machine },
    capacity,
    runtimes: ['process', 'docker'] as const,
    host,
    version,
    awayUntil: null,
    hasQuotas: true,
  }
  return { id: memberId(random), node }
}

function classAt(percent: number): MachineClass {
  let sum = 0
  return classes.find((each) => {
    sum += each.percent
    return percent < sum
  })!
}

function digits(number: number): string {
  return String(number).padStart(2, '0')
}

const base58 = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'

/** As long as the id of a real agent. */
function memberId(random: Random): string {
  return `12D3KooW${Array.from({ length: 44 }, () => base58[random.below(58)]).join('')}`
}
