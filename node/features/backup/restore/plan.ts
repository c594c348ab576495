/** Decides where `backups restore --force` puts each volume, or why it is refused. Advice uses it too. */
import type { MemberId } from '../../../../protocol/base/id.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { ClusterView, NodeView } from '../../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { byTerms } from '../../../../protocol/placement/state/job-index.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { idProblem } from '../../../../protocol/records/job/job-id.ts'
import {
  keptVolumes,
  sharedVolumes,
  type VolumeSpec,
} from '../../../../protocol/records/job/volume.ts'
import {
  previousOwner,
  restoredVolumesMax,
  stagingOwner,
} from '../../../../protocol/records/restore.ts'
import { nameOfVolume, type SavedVolume } from '../bucket/index-file.ts'
import { isPerNode } from '../bucket/per-node.ts'

type Saved = Pick<SavedVolume, 'slot' | 'name' | 'size' | 'node' | 'isOfNode' | 'awaitsHandoff'>

export interface RestorePlan {
  readonly obstacles: readonly string[]
  /** The node of each saved volume. Empty if there is an obstacle. */
  readonly nodes: readonly { readonly id: MemberId; readonly name: string }[]
}

interface Facts {
  readonly view: ClusterView
  readonly job: string
  readonly spec: JobSpec | undefined
  readonly saved: readonly Saved[]
  /** The volumes that the job has now. */
  readonly held: readonly VolumeView[]
  /** The staged volumes of an earlier restore, which this one deletes. */
  readonly stale: readonly VolumeView[]
  /** The nodes that are up. */
  readonly nodes: readonly NodeView[]
}

const bySharedOwner = byTerms(({ spec }) => sharedVolumes(spec).map(({ sharedAs }) => sharedAs))

const inPlace = 'use `starling backups extract` and `starling volume restore`'

export function planRestore(view: ClusterView, job: string, saved: readonly Saved[]): RestorePlan {
  const ownedBy = (owner: string): VolumeView[] =>
    view.volumes(owner).filter(({ state }) => state !== 'deleted')
  const facts: Facts = {
    view,
    job,
    saved,
    spec: view.specs(job)?.activeSpec ?? view.stoppedJob(job)?.spec,
    held: ownedBy(job),
    stale: ownedBy(stagingOwner(job)),
    nodes: view.nodes().filter(({ state, body }) => isPresent(state) && body !== undefined),
  }
  const obstacles = [...obstaclesOf(facts), ...removedInstances(facts), ...renamedVolumes(facts)]
  if (obstacles.length > 0) return { obstacles, nodes: [] }
  const chosen = chooseNodes(facts)
  const nodes = chosen.filter((each) => typeof each !== 'string')
  const unplaced = chosen.filter((each) => typeof each === 'string')
  const shortages =
    unplaced.length > 0 ? unplaced : [...closedNodes(facts, nodes), ...diskShortages(facts, nodes)]
  if (shortages.length > 0) return { obstacles: shortages, nodes: [] }
  return { obstacles: [], nodes: nodes.map(({ id, body }) => ({ id, name: body!.name })) }
}

function obstaclesOf({ view, job, spec, saved, held }: Facts): string[] {
  if (spec === undefined && held.length === 0)
    return ['the job does not exist: `starling restore` restores it with its volumes']
  const lost = held.flatMap(({ id, isNodeHere }) => (isNodeHere ? [] : id))
  const obstacles = [view.restoreObstacle(job, lost) ?? []].flat()
  if (idProblem(previousOwner(job, new Date(0).toISOString())))
    obstacles.push(`its name is too long: ${inPlace}`)
  if (Math.max(saved.length, held.length) > restoredVolumesMax)
    obstacles.push(`it has over ${restoredVolumesMax} volumes: ${inPlace}`)
  for (const { id, state, isNodeHere } of held)
    if (isNodeHere && state === 'moving')
      obstacles.push(`volume ${id} is being moved: wait for that`)
  for (const other of view.index(bySharedOwner).idsWith(job))
    if (other !== job) obstacles.push(`${other} shares its volumes: stop that job first`)
  return obstacles
}

/** A scale-down since the backup has moved data to the other instances. Their restored volumes would lack it. */
function removedInstances({ view, job, saved, held }: Facts): string[] {
  const countOf = (volumes: readonly Pick<Saved, 'slot' | 'awaitsHandoff'>[]): number =>
    volumes.reduce(
      (count, { slot, awaitsHandoff }) => (awaitsHandoff ? Math.max(count, slot + 1) : count),
      0,
    )
  const needed = countOf(saved)
  const count = (view.specs(job) ?? view.stoppedJob(job)?.spec)?.count || countOf(held) || needed
  if (count >= needed) return []
  return [
    `the backup has its data on ${needed} instances: run \`starling scale ${job} ${needed}\` first`,
  ]
}

/** The job would start with an empty volume, and leave the restored one unused. */
function renamedVolumes({ spec, saved }: Facts): string[] {
  if (spec === undefined) return []
  const label = ({ name, keep = 'slot' }: Pick<VolumeSpec, 'name' | 'keep'>): string =>
    keep === 'slot' ? name : `${name} (keep: ${keep})`
  const restored = saved.map(({ name, isOfNode }) =>
    label({ name, keep: isOfNode ? 'node' : 'slot' }),
  )
  const namesakes = (spec.volumes ?? []).filter(({ name }) =>
    saved.some((each) => each.name === name),
  )
  const used = [...keptVolumes(spec), ...namesakes].map(label)
  const unused = restored.find((each) => !used.includes(each))
  const empty = used.find((each) => !restored.includes(each))
  if (unused === undefined || empty === undefined) return []
  return [
    `the backup has the volume ${unused}, but the job now uses ${empty}: roll the job back, or ${inPlace}`,
  ]
}

/** Returns the node of each saved volume, or why it has none. */
function chooseNodes(facts: Facts): (NodeView | string)[] {
  const { job, spec, saved, nodes } = facts
  const homes = homesOf(facts)
  let spare: Spare | undefined
  return saved.map((volume) => {
    const name = nameOfVolume({ ...volume, job })
    const { slot } = volume
    if (isPerNode(volume, spec, saved) || (spec === undefined && !homes.has(slot)))
      return namesakeOf(volume, nodes) ?? `${name} needs a node named ${volume.node}`
    if (!homes.has(slot)) {
      spare ??= spareNodes(facts, homes)
      homes.set(slot, spare.ids.shift())
    }
    const why = spare?.shortage ? ` (${spare.shortage})` : ''
    const home = nodes.find(({ id }) => id === homes.get(slot))
    return home ?? `${name} needs a node on which its instance fits${why}`
  })
}

function namesakeOf({ node }: Saved, nodes: readonly NodeView[]): NodeView | undefined {
  return nodes.find(({ body }) => body!.name === node)
}

type Homes = Map<number, MemberId | undefined>

/** An instance stays on its node. If that is gone, it follows its volumes with `keep: node`. */
function homesOf({ saved, held, stale, nodes }: Facts): Homes {
  const homes: Homes = new Map()
  const current = held.filter(({ state }) => state !== 'left-behind')
  for (const { slot, member, isOfNode, isNodeHere } of [...current, ...stale])
    if (isNodeHere && !isOfNode && !homes.has(slot)) homes.set(slot, member)
  const tied = new Set(saved.flatMap(({ isOfNode, node }) => (isOfNode ? node : [])))
  for (const volume of saved) {
    if (volume.isOfNode || homes.has(volume.slot) || !tied.has(volume.node)) continue
    const id = namesakeOf(volume, nodes)?.id
    if (id !== undefined && ![...homes.values()].includes(id)) homes.set(volume.slot, id)
  }
  return homes
}

interface Spare {
  readonly ids: MemberId[]
  /** Why there are no more. */
  readonly shortage: string | undefined
}

/** Plans a copy of the job, because the job itself is tied to the nodes of its volumes. */
function spareNodes({ view, spec, saved }: Facts, homes: Homes): Spare {
  const { needs, after, firstStart, autoscale, volumes = [], services, ...rest } = spec!
  const copy = {
    ...rest,
    id: `${rest.id}.restoring`,
    count: new Set([...homes.keys(), ...saved.map(({ slot }) => slot)]).size,
    volumes: volumes.map(({ sharedAs, ...volume }) => volume),
    services: services.map(({ routes, ...service }, i) => ({ ...service, name: `restoring-${i}` })),
  }
  const plan = view.plan(copy, null)
  if ('problem' in plan) return { ids: [], shortage: plan.problem.detail }
  const ids = plan.slots.flatMap(({ to }) => to ?? [])
  for (const id of homes.values()) if (id && ids.includes(id)) ids.splice(ids.indexOf(id), 1)
  return { ids, shortage: plan.slots.find(({ to }) => to === undefined)?.waitsFor }
}

/** The restore stops all instances, and such a node starts none. */
function closedNodes({ view, job }: Facts, targets: readonly NodeView[]): string[] {
  if (view.specs(job) === undefined) return []
  return [...new Set(targets)].flatMap(({ id, body, cordoned, draining }) => {
    const obstacle = view.startObstacle(job, id)
    if (obstacle !== undefined) return `${job} could not start again on ${body!.name}: ${obstacle}`
    if (!cordoned && !draining) return []
    const state = `${body!.name} is ${draining ? 'drained' : 'cordoned'}`
    return `${state}, so ${job} could not start there: run \`starling uncordon ${body!.name}\``
  })
}

/** The previous volumes keep their reservations. On an overcommitted node the job would not start again. */
function diskShortages({ saved, stale }: Facts, targets: readonly NodeView[]): string[] {
  const sizeOf = (all: readonly { size: number }[]): number =>
    all.reduce((sum, { size }) => sum + size, 0)
  return [...Map.groupBy(saved, (_, i) => targets[i]!)].flatMap(([node, own]) => {
    const { name, capacity } = node.body!
    const needed = sizeOf(own)
    const released = sizeOf(stale.filter(({ member }) => member === node.id))
    const free = Math.max(0, capacity.disk - node.committed.disk + released)
    if (needed <= free) return []
    const shortage = `${name} has ${free} MiB of unreserved disk, and needs ${needed}`
    return `${shortage}: delete unused volumes, or ${inPlace}`
  })
}
