/** What is in volumes: copies for other nodes, and archives for people. */
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import { digestSchema } from '../../../protocol/records/job/artifact.ts'
import type { Backend } from '../../api/backend.ts'
import { forward, forwardArchive } from '../../api/proxy.ts'
import { findVolume } from '../../api/volumes.ts'
import { FilesFailure } from '../../base/archive/failure.ts'
import { archiveType, uploadIn } from '../../http/archive.ts'
import { flag } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'
import { sendChunks, signalOf } from '../../http/stream.ts'
import { RuntimeFailure } from '../../tasks/runtime/runtime.ts'
import type { VolumeExports } from './exports.ts'
import { damaged, type VolumeTransfers } from './transfers.ts'

/** The copy is named by the digest of its archive. */
const copyShape = objectShape('VolumeCopy', { sha256: digestSchema })

const problems = problemAnswers(404, 409, 422, 502, 507)

export function transferRoutes(transfers: VolumeTransfers, backend: Backend): Route[] {
  return [
    archiveRoute(transfers, backend),
    restoreRoute(transfers, backend),
    receiveRoute(transfers, backend),
  ]
}

function archiveRoute(transfers: VolumeTransfers, backend: Backend): Route {
  return route({
    method: 'GET',
    path: '/v1/volumes/:id/archive',
    need: { role: 'operate', subject: 'volume' },
    summary: 'Download a volume as a tar archive. Concurrent writes may make it inconsistent',
    query: {
      force: flag('Also if it is stale, because its instance now uses another volume.'),
    },
    answers: { 200: { mediaType: archiveType }, ...problems },
    endless: true,
    handle({ params, query, request, reply }) {
      const volume = findVolume(params.id!, backend.view())
      const { id, member, allocation } = volume
      if (!query.force) requireCurrent(volume)
      if (member !== backend.self) return forward(backend, member, request, reply)
      const archive = transfers.pack(id, allocation !== null)
      return sendChunks(reply, archive, false, { 'content-type': archiveType }).catch(explain)
    },
  })
}

/** A volume gets another id when it moves. A script with the old one would save the same old data for ever. */
function requireCurrent({ id, job, slot, name, state }: VolumeView): void {
  if (state !== 'left-behind') return
  const advice = `\`starling volume archive ${job}/${slot}:${name} FILE\` downloads the new one, --force this one`
  throw new RequestProblem(
    'exists',
    `volume ${id} is stale, since its instance now uses another volume: ${advice}`,
  )
}

function restoreRoute(transfers: VolumeTransfers, backend: Backend): Route {
  return route({
    method: 'PUT',
    path: '/v1/volumes/:id/archive',
    need: { role: 'operate', subject: 'volume' },
    summary: 'Replace the data of an unused volume with a tar archive, plain or gzip',
    upload: archiveType,
    answers: { 200: { shape: copyShape }, ...problems, ...problemAnswers(415) },
    endless: true,
    async handle({ params, request, reply }) {
      const volume = findVolume(params.id!, backend.view())
      if (volume.member !== backend.self)
        return forwardArchive(backend, volume.member, request, reply)
      requireFree(volume)
      const archive = uploadIn(request, reply, archiveType)
      const isFree = () => findVolume(volume.id, backend.view()).state === 'free'
      return { sha256: await transfers.restore(volume.id, archive, isFree).catch(explain) }
    },
  })
}

function requireFree({ id, job, state }: VolumeView): void {
  if (state === 'free') return
  const detail =
    state === 'in-use'
      ? `an instance uses volume ${id}: stop the job first, ` +
        `for example with \`starling stop ${job}\`, and start it afterwards`
      : `volume ${id} is ${state}, so no instance would find what is put into it`
  throw new RequestProblem('exists', detail)
}

function receiveRoute(transfers: VolumeTransfers, backend: Backend): Route {
  return route({
    method: 'PUT',
    path: '/v1/volume-copies/:id',
    need: { role: 'admin', subject: 'cluster' },
    summary: 'Internal: receive a volume that moves to this node',
    upload: archiveType,
    answers: { 200: { shape: copyShape }, ...problems, ...problemAnswers(415) },
    endless: true,
    async handle({ params, request, reply }) {
      const id = params.id!
      const volumes = backend.view().volumes()
      if (volumes.some((volume) => volume.id === id))
        throw new RequestProblem('exists', `volume ${id} already exists`)
      const archive = uploadIn(request, reply, archiveType)
      return { sha256: await transfers.receive(id, archive).catch(explain) }
    },
  })
}

export function exportRoute(exports: VolumeExports): Route {
  return route({
    method: 'POST',
    path: '/v1/volumes/:id/export',
    need: { role: 'admin', subject: 'cluster' },
    summary: 'Internal: run the snapshot command of a local volume, and send it for a backup',
    query: { running: flag('Fail unless an instance uses the volume.') },
    answers: { 200: { mediaType: archiveType }, ...problems },
    endless: true,
    handle: ({ params, query, reply }) =>
      sendChunks(
        reply,
        exports.readOwn(params.id!, signalOf(reply), query.running === true),
        false,
        { 'content-type': archiveType },
      ).catch((error: Error) => {
        throw error instanceof RequestProblem
          ? error
          : new RequestProblem('storage-failed', error.message)
      }),
  })
}

export function explain(error: unknown): never {
  if (error instanceof RuntimeFailure && error.code === damaged)
    throw new RequestProblem('invalid', error.message)
  if (error instanceof FilesFailure || error instanceof RuntimeFailure)
    throw new RequestProblem('storage-failed', error.message)
  throw error
}
