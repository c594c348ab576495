/**
 * Files that a task needs and that its node gets before the start. A file is known by its SHA-256: where it comes from
 * decides nothing about what the task gets.
 */
import {
  boolean,
  described,
  type Infer,
  join,
  object,
  optional,
  refine,
  text,
} from '../../base/schema.ts'
import { leadsOutside } from './file.ts'
import { innerPath } from './mount.ts'

export const digestSchema = text({
  min: 64,
  max: 64,
  pattern: /^[0-9a-f]{64}$/,
  hint: 'must be the SHA-256 of the file, 64 digits as `sha256sum` prints them',
})

/** In a job file, this stands for the checksum that the source has when the CLI submits the job. */
export const autoChecksum = 'auto'

const coordinate = '[A-Za-z0-9_][A-Za-z0-9._+-]*'
/** `maven:` also takes a packaging and a classifier, in the order that Maven itself prints. */
const forms = [
  'https?://[^\\s]+',
  'hdfs://[a-z0-9][a-z0-9.-]*(:8020)?(/[^\\s/]+)+',
  `maven:${coordinate}(:${coordinate}){2,4}`,
  `pypi:${coordinate}==[A-Za-z0-9_][A-Za-z0-9._+!-]*`,
  `npm:(@${coordinate}/)?${coordinate}@${coordinate}`,
  `conda:${coordinate}/${coordinate}/${coordinate}`,
]

export const sourceSchema = text({
  min: 1,
  max: 2048,
  pattern: new RegExp(`^(${forms.join('|')})$`),
  hint:
    'must be a URL (http or https), hdfs://NAME/PATH, maven:GROUP:ARTIFACT:VERSION, pypi:NAME==VERSION, ' +
    'npm:NAME@VERSION or conda:CHANNEL/PLATFORM/FILE, with one exact version',
})

export const outsideOfTask =
  "must be within the task's directory: no `..`, and no `/` first unless the task is a container"

const artifactMountSchema = object({
  subPath: described('Mounts only this path of the archive.', optional(innerPath), 'conf'),
  owner: described(
    'The owner of the files. Default: root.',
    optional(text({ max: 21, pattern: /^\d{1,9}:\d{1,9}$/, hint: 'must be UID:GID' })),
    '1000:1000',
  ),
})

export const artifactSchema = refine(
  object({
    source: described(
      'A URL, `maven:GROUP:ARTIFACT:VERSION`, `pypi:NAME==VERSION`, `npm:NAME@VERSION`, ' +
        '`conda:CHANNEL/PLATFORM/FILE`, or `hdfs://NAME/PATH` for an HDFS in this cluster. Omit it for a file ' +
        'uploaded with `starling push`. A job file can also have `git+URL#REF:DIRECTORY` with `sha256: auto`.',
      optional(sourceSchema),
      'https://example.com/tool-1.2.tar.gz',
    ),
    sha256: described(
      'The checksum that the file must match. `starling lock FILE` fills it in. With `auto` in a job file, ' +
        '`starling run` downloads the source and submits its current checksum. `auto:md5:DIGEST`, or the same with ' +
        '`sha1` or `sha512`, also verifies that digest.',
      digestSchema,
      '5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03',
    ),
    unpack: described(
      'Extracts the archive. Default: true if the source ends in `.tar`, `.tar.gz`, `.tgz`, `.tar.xz`, `.zip`, ' +
        '`.whl` or `.conda`, but not `.jar`.',
      optional(boolean()),
      false,
    ),
    destination: described(
      'The file name, or a directory if it ends in `/` or the artifact is unpacked. It is relative to the task ' +
        "directory or the container's working directory, which is the default. Containers also accept an absolute " +
        'path.',
      optional(text({ min: 1, max: 1024 })),
      'lib/',
    ),
    mount: described(
      'Mounts it read-only at an absolute `destination` of a container, instead of copying it. The files keep ' +
        'their modes, and hide those of the image.',
      optional(artifactMountSchema),
      { subPath: 'conf' },
    ),
  }),
  ({ source, unpack, destination, mount }, path, complain) => {
    if (mount !== undefined && !destination?.startsWith('/'))
      complain(join(path, 'destination'), 'must be an absolute path of a container for a mount')
    if (destination !== undefined && leadsOutside(destination.replace(/^\/+(?=[^/])/, '')))
      complain(join(path, 'destination'), outsideOfTask)
    const isNamed = source !== undefined || unpack === true
    if (!isNamed && (destination === undefined || /(^|\/)\.?$/.test(destination)))
      complain(
        join(path, 'destination'),
        'must name the file, because there is no source to take the name from',
      )
  },
)

export type ArtifactSpec = Infer<typeof artifactSchema>

const archives = /\.(tar|tgz|txz|tbz|tar\.[a-z0-9]+|zip|whl|conda)$/i

/** Which files are archives that a task gets unpacked. A `.jar` is one that programs read as it is. */
export function isArchiveName(name: string): boolean {
  return archives.test(name)
}
