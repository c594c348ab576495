/** Room that an instance keeps on its node for other jobs, and what those take of it. */

import { mebibytes, millicores } from '../../base/quantity.ts'
import {
  described,
  type Infer,
  integer,
  join,
  list,
  object,
  optional,
  withDefault,
} from '../../base/schema.ts'
import { jobIdSchema } from './job-id.ts'
import { add, hasLess, noResources, type Resources, subtract } from './resources.ts'
import type { VolumeSpec } from './volume.ts'

/** They take 6 KiB in the job and in its allocation. */
export const reservedPortsMax = 1024
export const reservationsPerJob = 32

const amounts = {
  cpu: described('CPU in millicores.', withDefault(millicores(0, 1_000_000), 0)),
  memory: described('Memory in MiB.', withDefault(mebibytes(0, 16_777_216), 0)),
  disk: described('Disk space in MiB.', withDefault(mebibytes(0, 1_073_741_824), 0)),
  gpu: described('Whole GPUs.', withDefault(integer(0, 1024), 0)),
}

export const reservationSchema = object({
  ...amounts,
  ports: described(
    "Host ports that other jobs cannot request. They should be outside the node's dynamic port range.",
    optional(list(integer(1, 65_535), reservedPortsMax)),
    [31_000],
  ),
})

export const reservedSchema = list(
  object({
    job: described('A job with a `reservation`.', jobIdSchema, 'shop/room'),
    ...amounts,
  }),
  reservationsPerJob,
)

export type Reservation = Infer<typeof reservationSchema>
export type Reserved = Infer<typeof reservedSchema>

export const reservationFields = {
  reservation: described(
    'Extra capacity that each instance reserves on its node for jobs that list this one in `reserved`. A decrease ' +
      'applies immediately, and an increase applies to the next instance.',
    optional(reservationSchema),
    { cpu: 2000, memory: 4096 },
  ),
  reserved: described(
    "The part of the tasks' requests that comes from other jobs' reservations, and is not charged to a quota " +
      'again. An instance runs only beside an instance of each listed job, stops with it, and may use its reserved ' +
      'ports. Select the node in `constraints`, or every node is tried in turn.',
    optional(reservedSchema),
    [{ job: 'shop/room', cpu: 100, memory: 64 }],
  ),
}

interface WithRoom {
  readonly reservation?: Reservation | undefined
  readonly reserved?: Reserved | undefined
  readonly volumes?: readonly VolumeSpec[] | undefined
}

export function sumOf(parts: readonly Resources[]): Resources {
  return parts.reduce(add, noResources)
}

/** What a slot takes of the free room of its node, if its tasks ask for `ofTasks`. */
export function withReservations(ofTasks: Resources, spec: WithRoom): Resources {
  const { reservation, reserved } = spec
  if (reservation === undefined && reserved === undefined) return ofTasks
  const own = sumOf([ofTasks, reservation ?? noResources, reservedSpace(spec)])
  return subtract(own, sumOf(reserved ?? []))
}

function reservedSpace({ volumes = [] }: WithRoom): Resources {
  const disk = volumes.reduce((sum, { size, isReserved }) => sum + (isReserved ? size : 0), 0)
  return { ...noResources, disk }
}

export function checkReservations(
  job: WithRoom & { readonly id: string; readonly type: string },
  ofTasks: Resources,
  path: string,
  complain: (path: string, message: string) => void,
): void {
  const { reserved = [], volumes = [] } = job
  const [names, at] = [new Set(reserved.map((each) => each.job)), join(path, 'reserved')]
  if (job.reservation !== undefined && job.type !== 'service')
    complain(join(path, 'reservation'), 'is only for a job with type: service')
  if (names.size > 0 && job.type === 'system') complain(at, 'is not for a system job')
  if (names.size < reserved.length || names.has(job.id))
    complain(at, 'must name other jobs, and each of them once')
  if (hasLess(add(ofTasks, reservedSpace(job)), sumOf(reserved)))
    complain(at, 'must not be more than the tasks request')
  if (hasLess(sumOf(reserved), reservedSpace(job)))
    complain(at, 'must have the disk for the volumes with isReserved')
  volumes.forEach(({ from, isReserved, keep = 'slot', copies, onLost }, i) => {
    if (from !== undefined && !names.has(from))
      complain(join(path, `volumes[${i}].from`), 'must be a job in reserved')
    const isPlain = keep === 'slot' && copies === undefined && onLost === undefined
    if ((from !== undefined || isReserved) && !isPlain)
      complain(join(path, `volumes[${i}]`), 'must have no keep, copies or onLost')
  })
}
