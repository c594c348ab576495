/** The volumes of a job: directories that stay when the tasks that use them end. */

import { mebibytes } from '../../base/quantity.ts'
import {
  boolean,
  choice,
  described,
  type Infer,
  integer,
  list,
  optional,
  text,
} from '../../base/schema.ts'
import { duration, durationMs } from './duration.ts'
import type { JobSpec } from './job.ts'
import { folderOf, jobIdSchema, shortName } from './job-id.ts'
import { part } from './part.ts'
import { noResources, type Resources } from './resources.ts'

/** As with all files that a job names, three nodes keep them, and one of these may be the node of the volume. */
const volumeCopiesMax = 2
export const copiedEveryDefault = '10m'

export const volumeSchema = part({
  name: described(
    'The volume name, unique in the job. The path of the volume `data` is available as `{starling.volume.data}` ' +
      'and `$VOLUME_DATA`.',
    shortName,
    'data',
  ),
  size: described(
    'The reserved disk space in MiB. Tasks may exceed it, but are then stopped when the disk is nearly full. With 0 ' +
      'nothing is reserved.',
    mebibytes(0, 1_073_741_824),
    10_240,
  ),
  path: described(
    'The mount path in containers. Default: `/volumes/NAME`. Processes use `$VOLUME_DATA` instead.',
    optional(text({ min: 1, max: 4096, pattern: /^\//, hint: 'must be an absolute path' })),
    '/var/lib/data',
  ),
  directories: described(
    'Directories that are created in the volume before each start, which all users may write to.',
    optional(list(shortName, 16)),
    ['tmp'],
  ),
  keep: described(
    "The volume's lifetime. Default: `slot`.",
    optional(
      choice({
        slot: 'one volume per instance index, which outlives the job until you delete it',
        node:
          'one persistent volume per node, as for a cache. Instances never share a node, and can move without the ' +
          'volume',
        none: 'deleted with the instance',
        memory:
          'like `none`, but in memory and limited to `size`. It counts as memory of the tasks that write it, and ' +
          'needs a root agent',
      }),
    ),
  ),
  onLost: described(
    "What happens when the volume's node is down for 45 s, or for `lostAfter` if longer. With `copy` or `new`, the " +
      'job needs a quorum, like a `singleton`. Default: `wait`.',
    optional(
      choice({
        wait: 'the instance waits for its node',
        copy: 'the instance fails over to the latest snapshot, and later writes are lost',
        new: 'the instance starts elsewhere with an empty volume',
      }),
    ),
    'copy',
  ),
  copies: described(
    'How many other nodes store a snapshot. Default: 1 with `onLost: copy`, otherwise none.',
    optional(integer(1, volumeCopiesMax)),
    2,
  ),
  every: described(
    'The interval between incremental snapshots, at least `1m`. Default: `10m`.',
    optional(duration),
    '10m',
  ),
  snapshot: described(
    'A command, such as a database dump, that runs beside the first main task before each snapshot and backup. ' +
      'If it fails, none is taken. If it writes the directory `.starling-backup`, only that is saved. ' +
      'Without it, files being written may be inconsistent. It is killed after ten times ' +
      '`every`, or an hour at most.',
    optional(list(text({ min: 1, max: 4096 }), 256)),
    ['sh', '-c', 'pg_dumpall > "$VOLUME_DATA/dump.sql"'],
  ),
  replicated: described(
    'The instances replicate this data themselves, so a backup saves one copy: that of the first running instance ' +
      'whose `snapshot` command succeeds. That command must fail where the data may be outdated. A restore gives the ' +
      'copy to instance 0, and empty volumes to the others.',
    optional(boolean()),
  ),
  isReserved: described('Takes `size` from the disk space in `reserved`.', optional(boolean())),
  from: described(
    'Uses the volume of the same name from this job in `reserved`. One instance uses it at a time, and `size` is ' +
      'ignored.',
    optional(jobIdSchema),
    'shop/room',
  ),
  sharedAs: described(
    'Shares the volume of the same name that instance 0 of this job has. That may be the job itself, or another ' +
      'one in its folder. All instances then run on the node of the volume, and wait until it has been created.',
    optional(jobIdSchema),
    'shop/web',
  ),
})

export type VolumeSpec = Infer<typeof volumeSchema>

/** On how many other nodes there is to be a copy of the volume. */
export function copiesOf({ copies, onLost }: Pick<VolumeSpec, 'copies' | 'onLost'>): number {
  return copies ?? (onLost === 'copy' ? 1 : 0)
}

interface WithVolumes {
  readonly volumes?: readonly VolumeSpec[] | undefined
}

/** The volumes that stay when an instance ends, and that it has to itself. */
export function keptVolumes({ volumes = [] }: WithVolumes): readonly VolumeSpec[] {
  return volumes.filter(
    ({ keep = 'slot', from, sharedAs }) =>
      !from && !sharedAs && (keep === 'slot' || keep === 'node'),
  )
}

export type SharedVolume = VolumeSpec & { readonly sharedAs: string }

export function sharedVolumes({ volumes = [] }: WithVolumes): SharedVolume[] {
  return volumes.filter((each): each is SharedVolume => each.sharedAs !== undefined)
}

/** Whether the job has volumes that its slots, or its nodes, keep. */
export function hasVolumesOf(keeper: 'slot' | 'node', { volumes = [] }: WithVolumes): boolean {
  return volumes.some(({ keep = 'slot', from, sharedAs }) => !from && !sharedAs && keep === keeper)
}

/** Only one instance of a slot may use a volume at a time, so the old one has to stop before the new one starts. */
export function hasKeptVolumes(spec: WithVolumes): boolean {
  return spec.volumes !== undefined && keptVolumes(spec).length > 0
}

/** What the volumes take of the free room of a node. */
export function spaceOf(volumes: readonly Pick<VolumeSpec, 'size' | 'isReserved'>[]): Resources {
  if (volumes.length === 0) return noResources
  const disk = volumes.reduce((sum, { size, isReserved }) => sum + (isReserved ? 0 : size), 0)
  return { ...noResources, disk }
}

export function checkVolumes(
  { id, type, volumes = [] }: Pick<JobSpec, 'id' | 'type' | 'volumes'>,
  path: string,
  complain: (path: string, message: string) => void,
): void {
  volumes.forEach((volume, i) => {
    const { size, every, keep = 'slot' } = volume
    const isCopied = copiesOf(volume) > 0
    const copied = volume.copies === undefined ? 'onLost' : 'copies'
    if (!isCopied && every !== undefined)
      complain(`${path}[${i}].copies`, 'is missing: without it no snapshot is taken')
    if (isCopied && (keep !== 'slot' || type === 'system'))
      complain(`${path}[${i}].${copied}`, 'is only for volumes with keep: slot')
    const { sharedAs, onLost, from, isReserved } = volume
    if (sharedAs !== undefined && (type === 'system' || folderOf(sharedAs) !== folderOf(id)))
      complain(
        `${path}[${i}].sharedAs`,
        'must name a job of the same folder, and is not for a system job',
      )
    if (sharedAs !== undefined && (keep !== 'slot' || isCopied || onLost || from || isReserved))
      complain(
        `${path}[${i}]`,
        'must have no keep, copies, onLost, from or isReserved with sharedAs',
      )
    if (
      volume.replicated &&
      (!volume.snapshot || keep !== 'slot' || type === 'system' || sharedAs || from)
    )
      complain(
        `${path}[${i}].replicated`,
        'needs a snapshot command, and one volume for each instance index',
      )
    if (keep === 'memory' && size === 0)
      complain(`${path}[${i}].size`, 'must be at least 1 for a volume in memory')
    if (every !== undefined && durationMs(every) < 60_000)
      complain(`${path}[${i}].every`, 'must be at least 1m')
  })
}
