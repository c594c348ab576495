/** Volumes: what they belong to, where they are, and how one is deleted. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { JobId } from '../../protocol/base/id.ts'
import {
  boolean,
  dictionary,
  integer,
  list,
  literal,
  nullable,
  object,
  optional,
} from '../../protocol/base/schema.ts'
import type { Reply } from '../../protocol/contract/request.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { VolumeView } from '../../protocol/contract/volume-view.ts'
import { isWithin } from '../../protocol/records/job/job-id.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { having, many } from '../base/json/shapes.ts'
import { checkBody } from '../http/body.ts'
import { folder } from '../http/folder-parameter.ts'
import { listOf, page } from '../http/page.ts'
import { copies, flag, name, paging } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { objectShape, type Route, route } from '../http/route.ts'
import { signalOf } from '../http/stream.ts'
import { viewFor } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { findNode, nodeNames } from './find.ts'
import { askNodes, forward } from './proxy.ts'
import { anyText, memberId, toWritten, whole, writtenShape } from './shapes.ts'

const volumeShape = objectShape('Volume', {
  id: anyText,
  job: anyText,
  slot: integer(0, 100_000),
  /** Any slot of the job may use it that runs on the node. `slot` has used it last. */
  isOfNode: boolean(),
  name: anyText,
  /** MiB. */
  size: whole,
  /** How much is in it, in MiB, as last measured. It may be more than its size. */
  used: whole,
  node: anyText,
  nodeId: memberId,
  /**
   * `in-use`; `free`, and the slot gets it when it runs again; `moving`, while it is copied to another node;
   * `left-behind`, since the slot has another one now or is being recovered from a copy; or `deleted`, while its
   * node still has it.
   */
  state: literal('in-use', 'free', 'moving', 'left-behind', 'deleted'),
  /** When the newest copy on other nodes was begun, in milliseconds of Unix time. */
  copiedAt: nullable(whole),
  /** Why it could not be copied when that was last tried. */
  copyFailure: nullable(anyText),
  /** The SHA-256 of the archives that make up the newest copy. */
  archives: list(anyText, 16),
  /** What the slot had before, whose node was lost, and when the copy of it was begun with which this one began. */
  follows: nullable(
    object({ volume: anyText, node: anyText, at: whole, copiedAt: nullable(whole) }),
  ),
  /** The node to which it goes, or has gone. */
  movesTo: nullable(anyText),
  /** Why it could not be moved when that was last tried. */
  moveFailure: nullable(anyText),
  /** The stable ports of its slot, by name. */
  ports: dictionary(integer(1, 65_535), 1024),
  /** The allocation that uses it. */
  allocation: nullable(anyText),
  isNodeHere: boolean(),
  /** Its data is older than the cluster knows. Its instance waits until it is recovered, restored or accepted. */
  isRolledBack: optional(boolean()),
})

export type Volume = ReturnType<typeof toVolume>

function shownFollowed(
  { member, ...rest }: NonNullable<VolumeView['follows']>,
  nameOf: (member: string) => string,
) {
  return { ...rest, node: nameOf(member) }
}

function toVolume(
  { member, movesTo, follows, ...volume }: VolumeView,
  nameOf: (member: string) => string,
) {
  const to = movesTo === null ? null : nameOf(movesTo)
  const followed = follows && shownFollowed(follows, nameOf)
  return { ...volume, node: nameOf(member), nodeId: member, movesTo: to, follows: followed }
}

function keyOf({ job, slot, name, id }: VolumeView) {
  return [job, slot, name, id]
}

const moveSchema = object({ to: anyText })

const giftSchema = object({ job: anyText })

/** The node of the volume answers within milliseconds, unless it is very busy. */
const patienceMs = 15_000

/**
 * Resolves when this agent has seen that the volume belongs to the job. If the job began earlier, it would get an empty
 * volume. Rejects with a RequestProblem if the job has such a volume already, or the node does not answer.
 */
export async function giveVolume(backend: Backend, volume: VolumeView, job: JobId): Promise<Reply> {
  const { id, member, slot, name } = volume
  const ofJob = () =>
    backend
      .view()
      .volumes()
      .filter((each) => each.job === job && each.state !== 'deleted')
  const view = backend.view()
  const spec = view.specs(job)?.activeSpec ?? view.stoppedJob(job)?.spec
  const isPerNode = volume.isOfNode || spec?.type === 'system'
  const rival = ofJob()
    .filter((each) => each.id !== id && each.name === name)
    .find((each) => (isPerNode ? each.member === member : each.slot === slot))
  if (rival !== undefined)
    throw new RequestProblem(
      'exists',
      `${job} has the volume ${rival.id} in that place: delete it first`,
    )
  const reply = await backend.request({
    type: 'give-volume',
    member,
    volume: id,
    job,
    copies: null,
  })
  const endsAt = performance.now() + patienceMs
  while (reply.ok && !ofJob().some((each) => each.id === id)) {
    if (performance.now() > endsAt)
      throw new RequestProblem(
        'timed-out',
        `the node of volume ${id} has not reassigned it to ${job} yet: try again`,
      )
    await sleep(20)
  }
  return reply
}

const spreadMs = 60_000
const pollMs = 50

/** A steward that has the job before the volume's record would place the instance elsewhere. */
export async function awaitSteward(
  backend: Backend,
  job: string,
  id: string,
  { onlyIfReachable = false } = {},
): Promise<void> {
  const signal = AbortSignal.timeout(spreadMs)
  const question = {
    path: `/v1/volumes?job=${encodeURIComponent(job)}&limit=1000`,
    schema: having({ items: many(having({ id: anyText })) }),
    instead: '',
  }
  while (!signal.aborted) {
    const steward = backend.view().stewardOf(job) ?? backend.self
    const known =
      steward === backend.self
        ? backend.view().volumes(job)
        : (await askNodes(backend, [steward], question, signal)).answers[0]?.items
    if (known?.some((each) => each.id === id) ?? onlyIfReachable) return
    if (backend.view().record(kinds.volume.key(backend.self, id))?.body === null)
      throw new RequestProblem(
        'exists',
        `volume ${id} was deleted meanwhile, by a user or another restore`,
      )
    await sleep(pollMs)
  }
  throw new RequestProblem(
    'timed-out',
    `volume ${id} is stored, but the other nodes do not know it yet`,
  )
}

/** All of a copy is read before the answer comes. */
const verifyingMs = 24 * 3600_000

export function volumeRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/volumes',
      need: { role: 'read', subject: 'own' },
      summary: 'List volumes',
      query: { ...paging, folder, job: name('Only those of this job.') },
      answers: { 200: { shape: listOf(volumeShape) } },
      handle({ query, request }) {
        const view = viewFor(backend, request)
        const { folder, job } = query
        const isWanted = (volume: VolumeView) =>
          (job === undefined || volume.job === job) &&
          (folder === undefined || isWithin(folder, volume.job))
        const nameOf = nodeNames(view)
        return page(view.volumes(job).filter(isWanted), keyOf, query, (each) =>
          toVolume(each, nameOf),
        )
      },
    }),
    route({
      method: 'POST',
      path: '/v1/volumes/:id/move',
      need: { role: 'operate', subject: 'volume' },
      summary: 'Move all volumes of an instance to another node. The instance restarts there',
      query: copies,
      body: { name: 'VolumeMove', schema: moveSchema },
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404, 409, 503) },
      async handle({ params, query, body }) {
        const view = backend.view()
        const { id: volume, member, state } = findVolume(params.id!, view)
        if (state === 'left-behind')
          throw new RequestProblem(
            'exists',
            `volume ${volume} is stale: its instance now uses another volume`,
          )
        const to = findNode(view, checkBody('move', moveSchema, body).to).id
        const command = {
          type: 'move-volume',
          volume,
          member,
          to,
          copies: query.w ?? null,
        } as const
        return toWritten(await backend.request(command))
      },
    }),
    route({
      method: 'POST',
      path: '/v1/volumes/:id/give',
      need: { role: 'submit', subject: 'gift' },
      summary:
        'Reassign an unused volume to the same instance index of another job, which need not exist yet',
      body: { name: 'VolumeGift', schema: giftSchema },
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404, 409, 503, 504) },
      async handle({ params, body }) {
        const { job } = checkBody('gift', giftSchema, body)
        const volume = findVolume(params.id!, backend.view())
        const written = toWritten(await giveVolume(backend, volume, job))
        await awaitSteward(backend, job, volume.id, { onlyIfReachable: true })
        return written
      },
    }),
    ...lossRoutes(backend),
  ]
}

function lossRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'POST',
      path: '/v1/volumes/:id/recover',
      need: { role: 'operate', subject: 'volume' },
      summary: 'Recover a lost volume from its newest snapshot, if that is intact',
      query: copies,
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404, 409, 502, 503) },
      async handle({ params, query, request, reply }) {
        const volume = findVolume(params.id!, backend.view())
        // Only its own agent can tell whether the directory is gone.
        if (volume.isNodeHere && volume.member !== backend.self)
          return forward(backend, volume.member, request, reply, { timeoutMs: verifyingMs })
        const found = await backend.checkRecovery?.(volume, signalOf(reply))
        const how = { isForced: true, goesOn: true, ...found, copies: query.w ?? null }
        const { id, member } = volume
        return toWritten(
          await backend.request({ type: 'delete-volume', volume: id, member, ...how }),
        )
      },
    }),
    route({
      method: 'POST',
      path: '/v1/volumes/:id/accept',
      need: { role: 'operate', subject: 'volume' },
      summary: 'Continue with the old data of a volume whose disk was rolled back',
      query: copies,
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404, 409, 503) },
      async handle({ params, query }) {
        const { id: volume, member } = findVolume(params.id!, backend.view())
        const command = { type: 'accept-volume', volume, member, copies: query.w ?? null } as const
        return toWritten(await backend.request(command))
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/volumes/:id',
      need: { role: 'submit', subject: 'volume' },
      summary: 'Delete an unused volume and its data',
      query: {
        ...copies,
        force: flag('Also if its node is gone, and an instance may still use it there.'),
      },
      answers: { 200: { shape: writtenShape }, ...problemAnswers(400, 404, 409, 503, 507) },
      async handle({ params, query }) {
        const { id: volume, member, state } = findVolume(params.id!, backend.view())
        const isForced = query.force ?? state === 'left-behind'
        const command = { volume, member, isForced, copies: query.w ?? null }
        return toWritten(await backend.request({ type: 'delete-volume', ...command }))
      },
    }),
  ]
}

export function findVolume(id: string, view: ClusterView): VolumeView {
  const found = view.volumes().find((volume) => volume.id === id)
  if (found === undefined) throw new RequestProblem('not-found', `no volume ${id}`)
  return found
}
