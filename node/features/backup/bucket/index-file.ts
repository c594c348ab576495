/** The index of a backup in a bucket. It has the cluster state, and names the blobs of files and volumes. */
import { limits } from '../../../../protocol/base/limits.ts'
import {
  boolean,
  type Infer,
  list,
  literal,
  natural,
  optional,
  text,
} from '../../../../protocol/base/schema.ts'
import { digestSchema } from '../../../../protocol/records/job/artifact.ts'
import { anyText } from '../../../api/shapes.ts'
import { having } from '../../../base/json/shapes.ts'
import { restorableSchema } from '../state/items.ts'

/** `bytes` and `sha256` are those of the encrypted data. */
const blobSchema = having({
  key: text({ max: 256, pattern: /^[\w-]+\/\w[\w.-]*$/, hint: 'must be a key of the backup' }),
  parts: natural,
  bytes: natural,
  sha256: digestSchema,
})

const volumeSchema = having({
  job: anyText,
  slot: natural,
  name: anyText,
  /** MiB. */
  size: natural,
  isOfNode: boolean(),
  /** The other instances lack its data. */
  awaitsHandoff: optional(boolean()),
  node: anyText,
  /** It is left out if the volume could not be read. */
  blob: optional(blobSchema),
})

export const indexSchema = having({
  format: literal('starling-bucket-backup/1'),
  id: anyText,
  items: list(restorableSchema, limits.listedRecords),
  files: list(
    having({ sha256: digestSchema, size: natural, blob: blobSchema }),
    limits.listedRecords,
  ),
  volumes: list(volumeSchema, limits.listedRecords),
  /** Why it is partial. */
  problems: optional(list(anyText, limits.listedRecords)),
  /** Set if its agent could not catch up with a quorum. It knew of no complete backup after this time. */
  knownUntil: optional(natural),
})

export type Blob = Infer<typeof blobSchema>
export type SavedVolume = Infer<typeof volumeSchema>
export type Index = Infer<typeof indexSchema>

export function nameOfVolume({
  job,
  slot,
  name,
}: Pick<SavedVolume, 'job' | 'slot' | 'name'>): string {
  return `${job}/${slot}:${name}`
}
