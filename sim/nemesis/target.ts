/** Finds the machines that a fault strikes, from the target in the scenario. */
import type { Random } from '../../protocol/base/random.ts'
import { frameworksIn } from '../../protocol/frameworks/records.ts'
import { even } from '../base/distribution.ts'
import { countRange, sharePpm } from '../base/quantity.ts'
import type { Machine } from '../machine/machine.ts'
import type { Topology } from '../network/topology.ts'
import type { Target } from '../scenario/fault-shape.ts'

export function machinesOf(
  target: Target,
  machines: readonly Machine[],
  topology: Topology,
  random: Random,
): Machine[] {
  const { members, count, share, rack, racks, region, regions } = target
  const up = () => machines.filter((machine) => machine.isUp)
  const ofRacks = (chosen: readonly number[]) =>
    machines.filter(({ index }) => chosen.includes(topology.rackOf(index)))
  const ofRegions = (chosen: readonly number[]) =>
    machines.filter(({ index }) => chosen.includes(topology.regionOf(index)))
  if (members !== undefined) return machines.filter(({ name }) => members.includes(name))
  if (target.holders !== undefined) return up().filter((each) => isHolder(each) === target.holders)
  if (target.contested !== undefined)
    return some(up().filter(hasContestedVolume), target.contested, random)
  if (count !== undefined) return some(up(), even(random, countRange(count)), random)
  if (share !== undefined) return some(up(), shareOf(machines.length, share), random)
  if (rack !== undefined) return ofRacks([topology.rackNames.indexOf(rack)])
  if (racks !== undefined) return ofRacks(drawNumbers(topology.rackNames.length, racks, random))
  if (target.busiestRacks !== undefined)
    return ofRacks(racksByTasks(machines, topology).slice(0, target.busiestRacks))
  if (regions !== undefined) return ofRegions(drawNumbers(topology.regions.length, regions, random))
  if (region !== undefined)
    return ofRegions([topology.regions.findIndex(({ name }) => name === region)])
  const named = topology.classes.findIndex(({ name }) => name === target.class)
  return machines.filter(({ index }) => topology.classOf(index) === named)
}

function racksByTasks(machines: readonly Machine[], topology: Topology): number[] {
  const tasks = topology.rackNames.map(() => 0)
  for (const { index, runtime } of machines)
    tasks[topology.rackOf(index)]! += runtime.running().length
  return [...tasks.keys()].sort((a, b) => tasks[b]! - tasks[a]!)
}

function isHolder({ id, core }: Machine): boolean {
  return frameworksIn(core.view()).some(
    ({ stream, disconnectedAt }) => stream.member === id && disconnectedAt === undefined,
  )
}

function hasContestedVolume({ id, core }: Machine): boolean {
  const all = core.view().volumes()
  const used = all.filter(({ member, state }) => member === id && state === 'in-use')
  return used.some((own) =>
    all.some(
      (each) =>
        each !== own &&
        each.job === own.job &&
        each.slot === own.slot &&
        each.name === own.name &&
        each.state === 'free',
    ),
  )
}

/** Returns at least one, because a fault must strike somebody. */
function shareOf(machines: number, share: string): number {
  return Math.max(1, Math.floor((machines * sharePpm(share)) / 1_000_000))
}

function some(machines: Machine[], count: number, random: Random): Machine[] {
  return random.shuffle(machines).slice(0, count)
}

function drawNumbers(bound: number, count: number, random: Random): number[] {
  return random.shuffle(Array.from({ length: bound }, (_, i) => i)).slice(0, count)
}
