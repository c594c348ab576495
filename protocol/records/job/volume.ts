/** The volumes of a job: directories that stay when the tasks that use them end. */
import {
  boolean,
  choice,
  described,
  type Infer,
  integer,
  join,
  list,
  optional,
  text,
} from '../../base/schema.ts'
import { duration, durationMs } from './duration.ts'
import type { JobSpec } from './job.ts'
import { jobIdSchema, shortName } from './job-id.ts'
import { part } from './part.ts'
import { noResources, type Resources } from './resources.ts'

/** As with all files that a job names, three nodes keep them, and one of these may be the node of the volume. */
const volumeCopiesMax = 2
export const copiedEveryDefault = '10m'

export const volumeSchema = part({
  name: described(
    'The name of the volume, which no other volume of the job has. The volume `data` is `$VOLUME_DATA` in the ' +
      'environment and `{starling.volume.data}` in an argument: the path of a directory.',
    shortName,
    'data',
  ),
  size: described(
    'How much of the disk of its node is kept for it, in MiB. The tasks may write more as long as the disk has room. ' +
      'When that is nearly full, they are stopped.',
    integer(0, 1_073_741_824),
    10_240,
  ),
  path: described(
    'Where containers find it. If it is left out, it is `/volumes/` and the name. A process finds it on its node by ' +
      '`$VOLUME_DATA`.',
    optional(text({ min: 1, max: 4096, pattern: /^\//, hint: 'must be an absolute path' })),
    '/var/lib/data',
  ),
  keep: described(
    'How long it stays. If it is left out, it is `slot`.',
    optional(
      choice({
        slot: 'each slot has its own, which outlives its instances and also the job, until somebody deletes it',
        node:
          'each node has one, for whichever slot of the job runs there, so two slots never run on one node. It stays ' +
          'like that of a slot, but a slot may go on elsewhere without it. That suits caches',
        none: 'it is deleted with the instance',
        memory:
          'the same, and it is in the memory of the node. `size` is its limit, what is in it counts as memory of the ' +
          'tasks that have written it, and the agent of the node has to be root',
      }),
    ),
  ),
  onLost: described(
    'What happens when the node that has the volume of a slot is gone for 45 s, or for `lostAfter` if that is ' +
      'longer. If it is left out, it is `wait`.',
    optional(
      choice({
        wait: 'the slot waits for its node',
        copy:
          'the slot goes on elsewhere with the newest copy, and what was written since is missing; like a ' +
          '`singleton` it runs only where more than half of all nodes can be reached',
        new:
          'the slot begins elsewhere with an empty volume, so its program has to fetch its data from others; like a ' +
          '`singleton` it runs only where more than half of all nodes can be reached',
      }),
    ),
    'copy',
  ),
  copies: described(
    'On so many other nodes there is a copy of what is in it, with which its slot can go on if its node is lost. If ' +
      'it is left out, there is one with `onLost: copy`, and otherwise none.',
    optional(integer(1, volumeCopiesMax)),
    2,
  ),
  every: described(
    'How often it is copied: once a minute at most. Only files that have changed are copied. If it is left out, it ' +
      'is `10m`.',
    optional(duration),
    '10m',
  ),
  snapshot: described(
    'A command that runs beside the first main task before each copy, such as one that writes a dump of a database ' +
      'into the volume. If it fails, nothing is copied. Without it, files that are written meanwhile may be half old ' +
      'and half new. It is killed after ten times `every`, or after an hour if that is less.',
    optional(list(text({ min: 1, max: 4096 }), 256)),
    ['sh', '-c', 'pg_dumpall > "$VOLUME_DATA/dump.sql"'],
  ),
  isReserved: described(
    'Its `size` is part of the disk that the job takes from a reservation with `reserved`.',
    optional(boolean()),
  ),
  from: described(
    'The volume is that of a job in `reserved`, which has one of this name. One instance uses it at a time, and ' +
      '`size` means nothing.',
    optional(jobIdSchema),
    'shop/room',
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

/** The volumes that stay when an instance ends. */
export function keptVolumes({ volumes = [] }: WithVolumes): readonly VolumeSpec[] {
  return volumes.filter(({ keep = 'slot', from }) => !from && (keep === 'slot' || keep === 'node'))
}

/** Whether the job has volumes that its slots, or its nodes, keep. */
export function hasVolumesOf(keeper: 'slot' | 'node', { volumes = [] }: WithVolumes): boolean {
  return volumes.some(({ keep = 'slot', from }) => !from && keep === keeper)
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
  { type, volumes = [] }: Pick<JobSpec, 'type' | 'volumes'>,
  path: string,
  complain: (path: string, message: string) => void,
): void {
  volumes.forEach((volume, i) => {
    const { size, every, snapshot, keep = 'slot' } = volume
    const isCopied = copiesOf(volume) > 0
    const copied = volume.copies === undefined ? 'onLost' : 'copies'
    if (!isCopied && (every ?? snapshot) !== undefined)
      complain(join(path, `[${i}].copies`), 'is missing: without it nothing is copied')
    if (isCopied && (keep !== 'slot' || type === 'system'))
      complain(join(path, `[${i}].${copied}`), 'is only for volumes that belong to slots')
    if (keep === 'memory' && size === 0)
      complain(join(path, `[${i}].size`), 'must be at least 1 for a volume in memory')
    if (every !== undefined && durationMs(every) < 60_000)
      complain(join(path, `[${i}].every`), 'must be at least 1m')
  })
}
