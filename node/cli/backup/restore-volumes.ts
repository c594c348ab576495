/** Puts the volumes of a backup on the nodes where their instances are going to run. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { Node } from '../../api/nodes.ts'
import type { Plan } from '../../api/plan.ts'
import type { Volume } from '../../api/volumes.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { Refusal } from '../../client/failure.ts'
import { nameOfVolume, type SavedVolume } from '../../features/backup/bucket/index-file.ts'
import { isPerNode } from '../../features/backup/bucket/per-node.ts'
import { print } from '../command.ts'
import { jobPath } from '../names.ts'
import { isCurrent } from '../volume-names.ts'
import { type OpenBackup, sendBlob } from './open-bucket.ts'

const placementMs = 60_000
const pollMs = 200

interface Placing {
  readonly spec: JobSpec | undefined
  readonly saved: readonly SavedVolume[]
  readonly held: readonly Volume[]
  readonly nodes: readonly Node[]
  readonly slots: Plan['slots']
}

export class VolumeRestorer {
  readonly #client: Client
  readonly #backup: OpenBackup
  readonly #allowsEmpty: boolean
  #unplaced: JobSpec | undefined

  constructor(client: Client, backup: OpenBackup, allowsEmpty: boolean) {
    this.#client = client
    this.#backup = backup
    this.#allowsEmpty = allowsEmpty
  }

  /** Existing jobs and volumes stay as they are. Without `spec`, the job is not going to be submitted. */
  async restore(job: string, saved: readonly SavedVolume[], spec?: JobSpec): Promise<void> {
    const plan = spec && (await this.#plan(spec))
    if (plan !== undefined && plan.effect !== 'create') return
    const held = await this.#volumesOf(job)
    if (saved.length + held.length === 0)
      return say(`${job} starts with empty volumes, because the backup has none of them`)
    const missing = missingOf(job, saved, held, spec)
    const nodes = (await this.#client.list<Node>('/v1/nodes')).filter(
      ({ state }) => state === 'alive',
    )
    const slots = [...(plan?.slots ?? []), ...(await this.#planScaledDown(spec, saved))]
    const places = missing.flatMap((volume) => {
      if (volume.blob === undefined) return this.#lacks(volume, 'is not in this backup')
      const node = nodeFor(volume, { spec, saved, held, nodes, slots })
      return node ? { volume, node } : this.#lacks(volume, `needs a node named ${volume.node}`)
    })
    for (const { volume, node } of places) {
      await importVolume(this.#client, this.#backup, volume, node)
      say(`volume ${nameOfVolume(volume)} restored on ${node.name}`)
    }
    if (spec === undefined && places.length > 0)
      say(`${job} was not submitted: run its job file to use the restored volumes`)
    this.#unplaced = spec
  }

  /** Waits until the last job has taken its capacity, so that the next one is not planned into the same. */
  async awaitPlacement(): Promise<void> {
    const spec = this.#unplaced
    this.#unplaced = undefined
    if (spec?.type !== 'service') return
    for (const needed of spec.needs ?? [])
      if (!(await this.#client.get(jobPath(needed)).catch(() => undefined)))
        return say(`warning: ${spec.id} needs ${needed}, which does not exist`)
    say(`waiting for ${spec.id} to start`)
    const isWaiting = ({ state, slot, isOfNode, name }: Volume): boolean =>
      state === 'free' &&
      slot < spec.count &&
      !isOfNode &&
      (spec.volumes ?? []).some((each) => each.name === name)
    const endsAt = performance.now() + placementMs
    while ((await this.#volumesOf(spec.id)).some(isWaiting)) {
      if (performance.now() > endsAt)
        return say(
          `warning: ${spec.id} has not started, so other jobs may fill its nodes: see \`starling why\``,
        )
      await sleep(pollMs)
    }
  }

  #lacks(volume: SavedVolume, why: string): [] {
    const text = `its volume ${nameOfVolume(volume)} ${why}`
    if (!this.#allowsEmpty) throw new Refusal(`${text}. With --allow-empty it starts empty`, [])
    say(`${volume.job}: ${text}, so it starts empty`)
    return []
  }

  /** Plans as if the instances did not wait for each other or for other jobs. */
  async #plan({ needs, after, firstStart, ...body }: JobSpec): Promise<Plan> {
    return await this.#client.post<Plan>('/v1/plan', body)
  }

  /** Finds nodes for the instances above the job's count, as far as they fit. */
  async #planScaledDown(
    spec: JobSpec | undefined,
    saved: readonly SavedVolume[],
  ): Promise<Plan['slots']> {
    const count = Math.max(...saved.map(({ slot }) => slot + 1))
    if (spec?.type !== 'service' || count <= spec.count) return []
    const { autoscale, ...fixed } = spec
    const { slots } = await this.#plan({ ...fixed, count })
    return slots.filter(({ slot, toId }) => slot >= spec.count && toId !== undefined)
  }

  async #volumesOf(job: string): Promise<Volume[]> {
    return (await this.#client.list<Volume>('/v1/volumes', { job })).filter(isCurrent)
  }
}

/** Returns the ID of the new volume. */
export async function importVolume(
  client: Client,
  backup: OpenBackup,
  volume: SavedVolume,
  node: Pick<Node, 'id'>,
): Promise<string> {
  const { job, slot, name, size, isOfNode } = volume
  const query = { node: node.id, job, slot, name, size, ofNode: isOfNode, tag: tagOf(volume) }
  const { body } = await sendBlob(backup, volume.blob!, (archive) =>
    client.ask({ method: 'POST', path: '/v1/volumes', query, archive }),
  )
  return (body as { id: string }).id
}

/** The ID of a restored volume begins with it, so a repeated restore recognizes its own volumes. */
function tagOf({ blob }: SavedVolume): string | undefined {
  return blob?.sha256.slice(0, 4)
}

/** Returns the volumes that the cluster lacks. A job never gets a mix of restored volumes and others. */
function missingOf(
  job: string,
  saved: readonly SavedVolume[],
  held: readonly Volume[],
  spec: JobSpec | undefined,
): SavedVolume[] {
  const heldFor = (volume: SavedVolume): Volume | undefined =>
    held.find(
      ({ name, node, slot }) =>
        name === volume.name &&
        (isPerNode(volume, spec, saved) ? node === volume.node : slot === volume.slot),
    )
  const missing = saved.filter((volume) => heldFor(volume) === undefined)
  const others = saved.flatMap((volume) => {
    const id = heldFor(volume)?.id
    return id === undefined || id.slice(0, 4) === tagOf(volume) ? [] : id
  })
  if (others.length === 0) return missing
  const text = `volumes that are not from this backup: ${others.join(', ')}`
  if (missing.length > 0)
    throw new Refusal(`it has ${text}. Delete them, or choose their backup with --backup`, [])
  say(`warning: ${job} keeps ${text}. \`starling backups restore ${job}\` replaces them`)
  return []
}

function nodeFor(
  volume: SavedVolume,
  { spec, saved, held, nodes, slots }: Placing,
): Node | undefined {
  const { slot } = volume
  const namesake = nodes.find(({ name }) => name === volume.node)
  if (isPerNode(volume, spec, saved)) return namesake
  if (namesake && saved.some(({ isOfNode, node }) => isOfNode && node === volume.node))
    return namesake
  const planned = slots.find((each) => each.slot === slot)
  const id =
    held.find((each) => each.slot === slot && !each.isOfNode)?.nodeId ?? (planned ?? slots[0])?.toId
  const node = nodes.find((each) => each.id === id)
  if (node !== undefined || planned === undefined)
    return node ?? namesake ?? nodes[slot % nodes.length]
  const why = planned.waitsFor ?? 'its node is down'
  throw new Refusal(
    `instance ${slot} has no node for its volumes: ${why}. Fix that, and restore again`,
    [],
  )
}

function say(line: string): void {
  print(`${printable(line)}\n`)
}
