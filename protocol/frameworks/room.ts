/** What can be offered: the free resources and ports of members, and what the quotas leave to a folder. */
import type { JobId, MemberId } from '../base/id.ts'
import type { ClusterView, NodeView } from '../contract/view.ts'
import { type Measure, measures } from '../placement/contention/use.ts'
import { type AllocationBody, isEnded } from '../records/allocation.ts'
import { wholeGpu } from '../records/job/device-amounts.ts'
import { fixedPorts } from '../records/job/job.ts'
import { isWithin } from '../records/job/job-id.ts'
import {
  add,
  gpuMilliOf,
  isNothing,
  noResources,
  type Resources,
} from '../records/job/resources.ts'
import { frameworkLimits } from './limits.ts'
import { reportOf, type Task } from './records.ts'
import type { Owner, PersistentVolume } from './reservations.ts'

export interface Room {
  readonly resources: Resources
  /** They are sorted. */
  readonly ports: readonly number[]
  /** This comes on top of the other two. */
  readonly reserved?: readonly Lot[] | undefined
}

/** Room that is reserved for one owner, or one persistent volume. Lots with the same name add up. */
export interface Lot extends Omit<Room, 'reserved'> {
  readonly name: string
  readonly owner: Owner
  readonly volume?: PersistentVolume
}

/** A job that is on its way to the member, and takes no room in the records yet. */
export type Coming = Room & { readonly member: MemberId; readonly job: JobId }

export function isEmpty({ resources, ports, reserved = [] }: Room): boolean {
  return isNothing(resources) && ports.length === 0 && reserved.length === 0
}

function lotIn({ reserved }: Room, { name }: Lot): Room {
  return reserved?.find((each) => each.name === name) ?? noRoom
}

function withLots(room: Room, lots: readonly Lot[] = []): Room {
  const reserved = lots.filter((lot) => !isEmpty(lot))
  return reserved.length === 0 ? room : { ...room, reserved }
}

export const noRoom: Room = { resources: noResources, ports: [] }

export function joined(a: Room, b: Room): Room {
  const ports = [...a.ports, ...b.ports].sort((x, y) => x - y)
  const own = (a.reserved ?? []).map((lot) => ({ ...lot, ...joined(lot, lotIn(b, lot)) }))
  const others = (b.reserved ?? []).filter((lot) => lotIn(a, lot) === noRoom)
  return withLots({ resources: add(a.resources, b.resources), ports }, [...own, ...others])
}

function combined(a: Resources, b: Resources, by: (a: number, b: number) => number): Resources {
  const [cpu, memory] = [by(a.cpu, b.cpu), by(a.memory, b.memory)]
  return { cpu, memory, disk: by(a.disk, b.disk), gpu: by(a.gpu, b.gpu) }
}

/** No amount gets less than nothing. */
export function lessened(a: Resources, b: Resources): Resources {
  return combined(a, b, (x, y) => Math.max(0, x - y))
}

export function least(a: Resources, b: Resources): Resources {
  return combined(a, b, Math.min)
}

export function without(room: Room, taken: Room): Room {
  const gone = new Set(taken.ports)
  const ports = gone.size === 0 ? room.ports : room.ports.filter((port) => !gone.has(port))
  const lots = room.reserved?.map((lot) => ({ ...lot, ...without(lot, lotIn(taken, lot)) }))
  return withLots({ resources: lessened(room.resources, taken.resources), ports }, lots)
}

export function isEnough(free: Resources, need: Resources): boolean {
  return (
    need.cpu <= free.cpu &&
    need.memory <= free.memory &&
    need.disk <= free.disk &&
    need.gpu <= free.gpu
  )
}

export function contains(room: Room, part: Room): boolean {
  if (!isEnough(room.resources, part.resources)) return false
  let at = 0
  for (const port of part.ports) {
    while (at < room.ports.length && room.ports[at]! < port) at++
    if (room.ports[at++] !== port) return false
  }
  return part.reserved?.every((lot) => contains(lotIn(room, lot), lot)) ?? true
}

/** Returns the tasks that are on their way, and take no room in the records yet. */
export function unplaced(view: ClusterView, tasks: readonly Task[]): Task[] {
  return tasks.filter(
    (task) =>
      task.completedAt === undefined &&
      task.verdict === undefined &&
      reportOf(view, task).statuses.length === 0 &&
      view.allocations({ job: task.job }).length === 0,
  )
}

export function isOffered({ state, draining, cordoned, body }: NodeView): boolean {
  const isOpen = !draining && !cordoned && !body?.isLeaving && body?.awayUntil === null
  return state === 'alive' && isOpen && body.hasFrameworks === true
}

/** The room of all members at one moment. That of each is computed when somebody asks. */
export class Rooms {
  readonly nodes: ReadonlyMap<MemberId, NodeView>
  readonly #view: ClusterView
  readonly #reservedOn: (member: MemberId) => Room
  readonly #coming: readonly Coming[]
  readonly #comingTo: ReadonlyMap<MemberId, readonly Coming[]>
  readonly #byHost: ReadonlyMap<string | undefined, readonly NodeView[]>
  readonly #known = new Map<MemberId, Room>()

  /** `coming` is of all frameworks. `reservedOn` returns the free lots of a member. */
  constructor(
    view: ClusterView,
    nodes: ReadonlyMap<MemberId, NodeView>,
    coming: readonly Coming[],
    reservedOn: (member: MemberId) => Room = () => noRoom,
  ) {
    this.#reservedOn = reservedOn
    this.nodes = nodes
    this.#view = view
    this.#coming = coming
    this.#comingTo = Map.groupBy(coming, ({ member }) => member)
    const here = [...nodes.values()].filter(({ state }) => state === 'alive')
    this.#byHost = Map.groupBy(here, ({ body }) => body?.host)
  }

  /** Returns undefined for a member that takes no tasks now. */
  of(member: MemberId): Room | undefined {
    const node = this.nodes.get(member)
    if (node === undefined || !isOffered(node)) return undefined
    if (!this.#known.has(member)) this.#known.set(member, this.#roomOf(node))
    return this.#known.get(member)
  }

  comingTo(member: MemberId): readonly Coming[] {
    return this.#comingTo.get(member) ?? []
  }

  /** Returns what the quotas around the folder still allow, or Infinity. A task is never preempted, so it cannot borrow. */
  leftTo(folder: string): Resources {
    const left: { [measure in Measure]: number } = {
      ...{ cpu: Infinity, memory: Infinity, disk: Infinity, gpu: Infinity, instances: Infinity },
    }
    for (const { folder: around, most: limit, used } of this.#view.firmBounds(`${folder}/task`)) {
      const coming = this.#coming.filter(({ job }) => isWithin(around, job))
      const sum = coming.map(({ resources }) => resources).reduce(add, noResources)
      const more = { ...sum, instances: new Set(coming.map(({ job }) => job)).size }
      for (const each of measures)
        left[each] = Math.min(left[each], (limit[each] ?? Infinity) - used[each] - more[each])
    }
    if (left.instances < 1) return noResources
    return lessened({ ...left, gpu: Math.floor(left.gpu) }, noResources)
  }

  #roomOf({ id, body, committed }: NodeView): Room {
    const taken = { ...committed, gpu: Math.ceil(gpuMilliOf(committed) / wholeGpu) }
    const beside = this.#byHost.get(body!.host)!
    const held = beside.flatMap((node) =>
      this.#view.allocations({ member: node.id }).flatMap(({ body }) => this.#portsHeldBy(body)),
    )
    const all: Room = {
      ...this.#reservedOn(id),
      resources: body!.capacity,
      ports: portsOf(id, beside),
    }
    return [{ resources: taken, ports: held }, ...this.comingTo(id)].reduce(without, all)
  }

  /** An allocation shows its ports only a moment after its admission. */
  #portsHeldBy({ state, job, ports, reservation }: AllocationBody): readonly number[] {
    if (isEnded(state)) return []
    if (reservation?.ports) return [...reservation.ports, ...Object.values(ports)]
    const spec = state === 'pending' ? this.#view.job(job)?.spec : undefined
    return spec === undefined ? Object.values(ports) : fixedPorts(spec)
  }
}

/** Agents that share a machine have a part of its ports each, or a framework would take the same one at both. */
function portsOf(member: MemberId, beside: readonly NodeView[]): number[] {
  const { firstPort, lastPort } = frameworkLimits
  const count = Math.floor((lastPort - firstPort + 1) / beside.length)
  const first = firstPort + count * beside.findIndex(({ id }) => id === member)
  return Array.from({ length: count }, (_, i) => first + i)
}
