/** Creates a volume from an archive before its job exists, so that no instance starts with an empty one. */
import { randomBytes } from 'node:crypto'
import { limits } from '../../../protocol/base/limits.ts'
import { check, integer, object, text } from '../../../protocol/base/schema.ts'
import { jobIdSchema, shortName } from '../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { isStaged, jobOfOwner } from '../../../protocol/records/restore.ts'
import { type ImportedVolume, volumeIdOf } from '../../../protocol/records/volume.ts'
import type { Backend } from '../../api/backend.ts'
import { forwardArchive } from '../../api/proxy.ts'
import { anyText } from '../../api/shapes.ts'
import { awaitSteward } from '../../api/volumes.ts'
import { archiveType, uploadIn } from '../../http/archive.ts'
import { allRights } from '../../http/need.ts'
import { flag, name, parameterProblem, wholeNumber } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'
import { explain } from './routes.ts'
import type { VolumeTransfers } from './transfers.ts'

const sizeMax = 2 ** 30
const attemptsMax = 64

const ownerSchema = object({
  job: jobIdSchema,
  name: shortName,
  size: integer(0, sizeMax),
  tag: text({ max: 4, pattern: /^[0-9a-f]*$/, hint: 'must be hexadecimal' }),
})

export function importRoute(transfers: VolumeTransfers, backend: Backend): Route {
  /** By ID: the imports that have passed their last check. Their records come a moment later. */
  const accepted = new Map<string, ImportedVolume>()
  return route({
    method: 'POST',
    path: '/v1/volumes',
    need: allRights,
    summary: 'Create a volume from a tar archive, for a job that is not submitted yet',
    query: {
      node: name('The ID of the node that gets it. Default: this one.'),
      job: name('The job.'),
      slot: wholeNumber(0, limits.slotsPerJob - 1, 'The index of its instance. Default: 0.'),
      name: name('The name of the volume in the job.'),
      size: wholeNumber(0, sizeMax, 'Its size in MiB.'),
      tag: name('Up to four hexadecimal digits with which its ID begins.'),
      ofNode: flag('The volume has `keep: node`.'),
    },
    upload: archiveType,
    answers: {
      200: { shape: objectShape('ImportedVolume', { id: anyText }) },
      ...problemAnswers(409, 415, 422, 502, 504, 507),
    },
    endless: true,
    async handle({ query, request, reply }) {
      const { node = backend.self, job, name, size, slot = 0, ofNode } = query
      const checked = check(ownerSchema, { job, name, size, tag: query.tag ?? '' })
      if (!checked.ok) throw parameterProblem(checked.issues)
      if (node !== backend.self) return forwardArchive(backend, node, request, reply)
      const { tag, ...given } = checked.value
      const owner: ImportedVolume = { ...given, slot, ...(ofNode && { isOfNode: true }) }
      const id = unusedVolumeId(
        tag,
        owner.name,
        new Set(
          backend
            .view()
            .volumes()
            .map((each) => each.id),
        ),
      )
      const accept = (): void => {
        requireUnused(backend, owner, accepted)
        accepted.set(id, owner)
      }
      requireUnused(backend, owner, accepted)
      try {
        await transfers
          .import(id, owner, uploadIn(request, reply, archiveType), accept)
          .catch(explain)
        await awaitSteward(backend, owner.job, id)
      } finally {
        accepted.delete(id)
      }
      return { id }
    },
  })
}

/** All restores of a backup have the same tag, which leaves 16 random bits. A taken ID would overwrite that volume. */
export function unusedVolumeId(tag: string, name: string, taken: ReadonlySet<string>): string {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const id = volumeIdOf(tag.padEnd(8, randomBytes(4).toString('hex')), name)
    if (!taken.has(id)) return id
  }
  throw new RequestProblem('exists', `too many volumes have the tag ${tag}: delete unused ones`)
}

/** A system job has the same slot on every node, so only this node's volumes count. */
function requireUnused(
  backend: Backend,
  { job, slot, name }: ImportedVolume,
  accepted: ReadonlyMap<string, ImportedVolume>,
): void {
  const view = backend.view()
  const own = view
    .volumes()
    .filter(({ member, state }) => member === view.self && state !== 'left-behind')
  const unrecorded = [...accepted].flatMap(([id, owner]) =>
    view.record(kinds.volume.key(view.self, id)) === undefined ? owner : [],
  )
  const isThere = [...own, ...unrecorded].some(
    (each) => each.job === job && each.slot === slot && each.name === name,
  )
  if (!isThere && view.job(job) === undefined) return
  if (isStaged(job))
    throw new RequestProblem(
      'exists',
      `another restore of ${jobOfOwner(job)} is running: \`starling backups\` shows it`,
    )
  const what = isThere ? `the volume ${job}/${slot}:${name}` : `the job ${job}`
  throw new RequestProblem('exists', `${what} exists already: use \`starling volume restore\``)
}
