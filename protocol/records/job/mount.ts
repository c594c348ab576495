/** What a container gets from outside of its image: directories, and values from bundles (../bundle.ts). */
import {
  boolean,
  described,
  type Infer,
  integer,
  list,
  object,
  optional,
  refine,
  text,
  withDefault,
} from '../../base/schema.ts'
import { leadsOutside } from './file.ts'
import { jobIdSchema, shortName } from './job-id.ts'
import { argument, type NamedDocument } from './placeholder.ts'
import { volumeDriverSchema } from './volume-driver.ts'

export const absolutePath = text({
  min: 1,
  max: 4096,
  pattern: /^\//,
  hint: 'must be an absolute path',
})

export const innerPath = refine(text({ min: 1, max: 1024 }), (value, path, complain) => {
  if (leadsOutside(value)) complain(path, 'must be a path without `..`, and without a `/` first')
})

export const mountSchema = refine(
  object({
    source: described(
      "An existing host path within the node's `--host-paths`, or the name of a Docker volume. A volume is created " +
        "on demand and belongs to the job's folder.",
      text({ min: 1, max: 4096 }),
      'web-data',
    ),
    target: described('The mount path.', absolutePath, '/var/lib/data'),
    readOnly: described('Mounts it read-only.', withDefault(boolean(), false)),
    create: described('Creates a missing host path as a directory.', optional(boolean()), true),
    volume: described(
      "Creates the Docker volume with a driver or options, such as an NFS share. The node's `--volume-drivers` must " +
        'allow it. The start fails if the volume exists with other settings.',
      optional(volumeDriverSchema),
      { options: { type: 'nfs', device: ':/media', o: 'addr=nas.example' } },
    ),
  }),
  ({ source, volume }, path, complain) => {
    if (volume !== undefined && source.includes('/'))
      complain(`${path}.volume`, 'is only for a Docker volume, and not for a host path')
  },
)

export const volumeMountSchema = object({
  name: described('The name of a job volume.', shortName, 'data'),
  target: described('The mount path.', absolutePath, '/var/lib/data'),
  subPath: described(
    'Mounts only this path of the volume, creating a directory if it is missing. It must not traverse a symlink. ' +
      'If a task can write to a parent directory meanwhile, the node needs `--unsafe-sub-paths allow`.',
    optional(innerPath),
    'db',
  ),
  readOnly: described('Mounts it read-only.', optional(boolean()), true),
  fromImage: described(
    "Initializes an empty volume with the image's files and owner at `target`, as Docker does.",
    optional(boolean()),
    true,
  ),
})

const bundleFields = {
  variable: described(
    'A variable that holds a JSON object of strings, like a ConfigMap. Binary values are written `{"base64":"…"}`.',
    optional(jobIdSchema),
    'shop/settings',
  ),
  secret: described('A secret in the same format as `variable`.', optional(jobIdSchema), 'shop/db'),
  key: described(
    'The single key to use. Default: all keys, each under its own name.',
    optional(text({ min: 1, max: 253 })),
    'password',
  ),
  optional: described(
    'Starts the task even if the source or key is missing. Otherwise the task waits.',
    optional(boolean()),
    true,
  ),
}

/** Programs in containers ask for names such as `discovery.type`, which a shell could not pass on. */
export const envName = /^[A-Za-z_.-][A-Za-z0-9_.-]*$/
const envText = text({ min: 1, max: 256, pattern: envName, hint: 'must be a name of a variable' })

export const envSourceSchema = refine(
  object({
    ...bundleFields,
    as: described('The environment variable name for `key`.', optional(envText), 'DB_PASSWORD'),
    prefix: described('A prefix for each name.', optional(envText), 'DB_'),
  }),
  ({ variable, secret, key, as }, path, complain) => {
    if ((variable === undefined) === (secret === undefined))
      complain(path, 'must have exactly one of variable and secret')
    if (as !== undefined && key === undefined) complain(`${path}.key`, 'is required with as')
  },
)

const fileSourceSchema = refine(
  object({
    ...bundleFields,
    text: described(
      "Inline content instead of a variable or secret, with the same placeholders as the task's `files`.",
      optional(argument),
      'port={starling.containerPort.http}\n',
    ),
    value: described(
      "The name of one of the job's `values`. While that is set, it replaces `text`.",
      optional(text({ min: 1, max: 63 })),
      'mode',
    ),
    as: described(
      'The relative file path for `text` or `key`.',
      optional(innerPath),
      'server.conf',
    ),
    mode: described(
      'The file permissions, such as 0o400 in YAML or 256 in JSON. Default: 0o644.',
      optional(integer(0, 0o777)),
      0o400,
    ),
  }),
  ({ variable, secret, text, value, key, as }, path, complain) => {
    if (value !== undefined && text === undefined)
      complain(`${path}.text`, 'is required with value')
    if ([variable, secret, text].filter((each) => each !== undefined).length !== 1)
      complain(path, 'must have exactly one of variable, secret and text')
    if (text !== undefined && as === undefined) complain(`${path}.as`, 'is required with text')
    if (as !== undefined && (key ?? text) === undefined)
      complain(`${path}.key`, 'is required with as')
  },
)

export const directorySchema = object({
  target: described('The mount path.', absolutePath, '/etc/server'),
  files: described(
    'The files in the directory. If two have the same path, the later one wins.',
    list(fileSourceSchema, 64),
    [{ variable: 'shop/settings' }],
  ),
  subPath: described(
    'Mounts only this file or subdirectory. It is not updated while the task runs.',
    optional(innerPath),
    'server.conf',
  ),
  group: described(
    'A GID that can read all files, regardless of `mode`.',
    optional(integer(0, 2 ** 31 - 1)),
    1000,
  ),
  user: described(
    'The UID that owns the files. Default: 0.',
    optional(integer(0, 2 ** 31 - 1)),
    1000,
  ),
})

export type EnvSource = Infer<typeof envSourceSchema>
export type FileSource = Infer<typeof fileSourceSchema>
export type DirectorySpec = Infer<typeof directorySchema>

interface WithSources {
  readonly envFrom?: readonly EnvSource[] | undefined
  readonly directories?: readonly DirectorySpec[] | undefined
}

/** Undefined for a file that comes from a text. */
export function bundleOf({ variable, secret }: EnvSource | FileSource): NamedDocument | undefined {
  if (secret !== undefined) return { kind: 'secret', name: secret }
  return variable === undefined ? undefined : { kind: 'var', name: variable }
}

/** Returns the bundles that a container names. */
export function bundlesOf({ envFrom = [], directories = [] }: WithSources = {}) {
  return [...envFrom, ...directories.flatMap(({ files }) => files)].flatMap((source) => {
    const bundle = bundleOf(source)
    return bundle === undefined ? [] : [{ ...bundle, isOptional: source.optional ?? false }]
  })
}

/** Returns the texts of the files in the directories of a container. */
export function mountedTexts({ directories = [] }: WithSources = {}): string[] {
  return directories.flatMap(({ files }) => files.flatMap(({ text }) => text ?? []))
}

/** Whether a directory of the container has to be written anew when something in it changes. */
export function hasLiveDirectories({ directories = [] }: WithSources = {}): boolean {
  return directories.some(({ subPath }) => subPath === undefined)
}
