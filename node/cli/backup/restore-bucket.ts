/** Restores a backup from a bucket. Each job is submitted only after its volumes are on their nodes. */
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { Plan } from '../../api/plan.ts'
import type { Volume } from '../../api/volumes.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { Refusal } from '../../client/failure.ts'
import { compactDuration } from '../../client/units.ts'
import {
  type Blob,
  nameOfVolume,
  type SavedVolume,
} from '../../features/backup/bucket/index-file.ts'
import { filesOf, isNamedBy, type Restorable } from '../../features/backup/state/items.ts'
import { upload } from '../artifacts/push.ts'
import { print } from '../command.ts'
import { type BucketOptions, type OpenBackup, openBackup } from './open-bucket.ts'
import { type Choice, choose, describe, isLeftOut, restoreItems } from './restore-items.ts'

/** The plan of the next job should see the instances of the last one, but those may wait for other jobs. */
const placementMs = 5000
const pollMs = 100

interface Options extends BucketOptions, Choice {
  readonly allowEmpty?: boolean
}

interface Node {
  readonly id: string
  readonly name: string
  readonly state: string
}

export async function restoreFromBucket(
  client: Client,
  url: string,
  options: Options,
): Promise<void> {
  const backup = await openBackup(url, options)
  const { listed, index } = backup
  const byJob = Map.groupBy(index.volumes, ({ job }) => job)
  const items = choose(index.items, options, `\`starling backups show ${url}\``)
  print(`restoring ${listed.id}, which is ${compactDuration(Date.now() - listed.at)} old\n`)
  const wanted = items.filter((item) => !isLeftOut(item, options))
  const digests = new Set(filesOf(wanted, false).map(({ sha256 }) => sha256))
  const refusals: string[] = []
  for (const { sha256, size, blob } of index.files.filter((each) => digests.has(each.sha256)))
    await send(backup, blob, (content) => upload(client, { sha256, size, content })).catch(
      (error) => refusals.push(describe(`file ${sha256}`, error)),
    )
  const restorer = new VolumeRestorer(client, backup, options)
  const jobs = new Set(wanted.flatMap(({ kind, name }) => (kind === 'job' ? name : [])))
  const { names } = options
  for (const [job, volumes] of byJob)
    if (!jobs.has(job) && (names.length === 0 || names.some((given) => isNamedBy(given, job))))
      await restorer
        .restore(job, volumes)
        .catch((error) => refusals.push(describe(`the volumes of ${job}`, error)))
  // Jobs with volumes cannot move, so they get their nodes before other jobs.
  const rank = ({ kind, name }: Restorable): number =>
    kind !== 'job' ? 0 : byJob.has(name) ? 1 : 2
  const sorted = items.toSorted((a, b) => rank(a) - rank(b))
  await restoreItems(client, sorted, options, refusals, async (item) => {
    if (item.kind !== 'job') return
    await restorer.awaitPlacement()
    if (byJob.has(item.name))
      await restorer.restore(item.name, byJob.get(item.name)!, item.spec as JobSpec)
  })
  print('the schedule of backups is not restored: `starling backups` shows that of this cluster\n')
}

/** A blob that cannot be read is a refusal, so the rest of the backup is still restored. */
async function send(
  backup: OpenBackup,
  blob: Blob,
  request: (content: Readable) => Promise<unknown>,
): Promise<void> {
  const content = backup.read(blob)
  try {
    await request(content)
  } catch (error) {
    const cause = error instanceof Refusal ? null : content.errored
    throw cause === null || cause.name === 'AbortError'
      ? error
      : new Refusal(`it cannot be read from the backup: ${cause.message}`, [])
  } finally {
    content.destroy()
  }
}

class VolumeRestorer {
  readonly #client: Client
  readonly #backup: OpenBackup
  readonly #options: Options
  #lastJob: string | undefined

  constructor(client: Client, backup: OpenBackup, options: Options) {
    this.#client = client
    this.#backup = backup
    this.#options = options
  }

  /** Existing jobs and volumes stay as they are. Without `spec`, the job is not going to be submitted. */
  async restore(job: string, saved: readonly SavedVolume[], spec?: JobSpec): Promise<void> {
    const plan = spec && (await this.#plan(spec))
    if (plan !== undefined && plan.effect !== 'create') return
    const held = await this.#volumesOf(job)
    const isPerNode = (volume: SavedVolume): boolean => volume.isOfNode || spec?.type === 'system'
    const isSame = (a: SavedVolume, b: Pick<Volume, 'name' | 'slot' | 'node'>): boolean =>
      a.name === b.name && (isPerNode(a) ? a.node === b.node : a.slot === b.slot)
    const missing = saved.filter((volume) => !held.some((each) => isSame(volume, each)))
    const nodes = (await this.#client.list<Node>('/v1/nodes')).filter(
      ({ state }) => state === 'alive',
    )
    const places = missing.flatMap((volume) => {
      if (volume.blob === undefined) return this.#lacks(volume, 'is not in this backup')
      const namesake = nodes.find(({ name }) => name === volume.node)
      const node = isPerNode(volume)
        ? namesake
        : (nodeOfSlot(volume, nodes, held, plan) ?? namesake ?? nodes[0])
      return node ? { volume, node } : this.#lacks(volume, `needs a node named ${volume.node}`)
    })
    for (const { volume, node } of places) await this.#import(volume, node)
    if (spec !== undefined) this.#lastJob = job
  }

  async awaitPlacement(): Promise<void> {
    const job = this.#lastJob
    this.#lastJob = undefined
    const endsAt = performance.now() + placementMs
    while (job !== undefined && performance.now() < endsAt) {
      if ((await this.#volumesOf(job)).every(({ state }) => state === 'in-use')) return
      await sleep(pollMs)
    }
  }

  #lacks(volume: SavedVolume, why: string): [] {
    const text = `its volume ${nameOfVolume(volume)} ${why}`
    if (!this.#options.allowEmpty)
      throw new Refusal(`${text}. With --allow-empty it starts empty`, [])
    print(printable(`${volume.job}: ${text}, so it starts empty`).concat('\n'))
    return []
  }

  /** Plans as if the instances did not wait for each other or for other jobs. */
  async #plan({ needs, firstStart, ...body }: JobSpec): Promise<Plan> {
    return (await this.#client.ask({ method: 'POST', path: '/v1/plan', body })).body as Plan
  }

  async #volumesOf(job: string): Promise<Volume[]> {
    const all = await this.#client.list<Volume>('/v1/volumes', { job })
    return all.filter(({ state }) => state !== 'left-behind' && state !== 'deleted')
  }

  async #import(volume: SavedVolume, node: Node): Promise<void> {
    const { job, slot, name, size, isOfNode } = volume
    const query = { node: node.id, job, slot, name, size, ofNode: isOfNode }
    await send(this.#backup, volume.blob!, (archive) =>
      this.#client.ask({ method: 'POST', path: '/v1/volumes', query, archive }),
    )
    print(`${printable(`volume ${nameOfVolume(volume)} is on ${node.name}`)}\n`)
  }
}

/** Returns undefined if no instance is going to use the volume. */
function nodeOfSlot(
  { slot }: SavedVolume,
  nodes: readonly Node[],
  held: readonly Volume[],
  plan: Plan | undefined,
): Node | undefined {
  const planned = plan?.slots.find((each) => each.slot === slot)
  const id = held.find((each) => each.slot === slot && !each.isOfNode)?.nodeId ?? planned?.toId
  const node = nodes.find((each) => each.id === id)
  if (node !== undefined || planned === undefined) return node
  const why = planned.waitsFor ?? 'its node is down'
  throw new Refusal(
    `instance ${slot} has no node for its volumes: ${why}. Fix that, and restore again`,
    [],
  )
}
