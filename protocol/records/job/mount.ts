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

export const absolutePath = text({
  min: 1,
  max: 4096,
  pattern: /^\//,
  hint: 'must be an absolute path',
})

const innerPath = refine(text({ min: 1, max: 1024 }), (value, path, complain) => {
  if (leadsOutside(value)) complain(path, 'must be a path without `..`, and without a `/` first')
})

export const mountSchema = object({
  source: described(
    'A path on the node, which has to be there and within its `--host-paths`. Or the name of a volume of the Docker ' +
      "engine, which is made if needed, and then belongs to the job's folder.",
    text({ min: 1, max: 4096 }),
    'web-data',
  ),
  target: described('Where the container finds it.', absolutePath, '/var/lib/data'),
  readOnly: described('Whether the container may only read it.', withDefault(boolean(), false)),
  create: described(
    'Whether a path that the node lacks is made, as a directory.',
    optional(boolean()),
    true,
  ),
})

export const volumeMountSchema = object({
  name: described('The name of a volume of the job.', shortName, 'data'),
  target: described('Where the container finds it.', absolutePath, '/var/lib/data'),
  subPath: described(
    'A path within the volume, which the container sees in place of the whole. It is made as a directory if it is ' +
      'missing, and it must not lead through a link. If a task may write above it meanwhile, the node needs ' +
      '`--unsafe-sub-paths allow`.',
    optional(innerPath),
    'db',
  ),
  readOnly: described('Whether the container may only read it.', optional(boolean()), true),
  fromImage: described(
    'Whether an empty volume first gets the files and the owner that the image has at `target`, as a volume of ' +
      'Docker does.',
    optional(boolean()),
    true,
  ),
})

const bundleFields = {
  variable: described(
    'A variable that is a bundle: its value is a JSON object of texts. Bytes are written `{"base64":"…"}`.',
    optional(jobIdSchema),
    'shop/settings',
  ),
  secret: described('A secret that is a bundle.', optional(jobIdSchema), 'shop/db'),
  key: described(
    'The one value of the bundle that is taken. If it is left out, all are, each under its key.',
    optional(text({ min: 1, max: 253 })),
    'password',
  ),
  optional: described(
    'Whether the task starts without it if the bundle or the key is missing. Otherwise the task waits.',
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
    as: described('The name for the value of `key`.', optional(envText), 'DB_PASSWORD'),
    prefix: described('What is put before each name.', optional(envText), 'DB_'),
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
      'What is in the file, in place of a bundle. It has the same placeholders as the text of `files`.',
      optional(argument),
      'port={starling.containerPort.http}\n',
    ),
    as: described(
      'The path of the file in the directory, for `text` or `key`.',
      optional(innerPath),
      'server.conf',
    ),
    mode: described(
      'Who may read and run the file, as for `chmod`: 0o400 in YAML, or 256. If it is left out, it is 0o644.',
      optional(integer(0, 0o777)),
      0o400,
    ),
  }),
  ({ variable, secret, text, key, as }, path, complain) => {
    if ([variable, secret, text].filter((each) => each !== undefined).length !== 1)
      complain(path, 'must have exactly one of variable, secret and text')
    if (text !== undefined && as === undefined) complain(`${path}.as`, 'is required with text')
    if (as !== undefined && (key ?? text) === undefined)
      complain(`${path}.key`, 'is required with as')
  },
)

export const directorySchema = object({
  target: described('Where the container finds it.', absolutePath, '/etc/server'),
  files: described(
    'What is in it. Of two files with one path the later one counts.',
    list(fileSourceSchema, 64),
    [{ variable: 'shop/settings' }],
  ),
  subPath: described(
    'One of its files, or a directory in it, which the container sees at `target` in place of the whole. It stays ' +
      'as it was when the task started.',
    optional(innerPath),
    'server.conf',
  ),
  group: described(
    'The number of a group that may read all files, whatever their `mode`. They belong to root.',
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
