/** Files that Starling writes for a task before each of its starts, from a text with placeholders. */
import {
  boolean,
  choice,
  described,
  type Infer,
  literal,
  object,
  optional,
  refine,
  text,
} from '../../base/schema.ts'
import { argument, documentsIn } from './placeholder.ts'

const plainPath = text({ min: 1, max: 1024 })

/** The signals that a job may name. */
export const signals = ['SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const

const file = object({
  path: described(
    'A path relative to the task directory, or an absolute path for a container.',
    plainPath,
    'server.properties',
  ),
  text: described(
    'The template. Placeholders include `{starling.port.http}`, `{starling.peers.http}` (all instance addresses), ' +
      '`{starling.endpoints.db}` (those of the service `db`), `{starling.var.shop/limit}` and ' +
      "`{starling.secret.shop/key}`. A file with a secret stays in memory, and only the task's user can read it.",
    argument,
    'port={starling.port.http}\n',
  ),
  onChange: described(
    'What happens when a variable, secret or address in the file changes. By default, the file is not updated ' +
      'while the task runs.',
    optional(
      choice({
        restart: 'starts a rolling update. Old instances keep the old file',
        signal:
          'rewrites the file and signals the task. Changes wait until the task has run for 10 s',
        nothing: 'only rewrites the file',
      }),
    ),
    'signal',
  ),
  signal: described(
    'The signal for `onChange: signal`. Default: `SIGHUP`.',
    optional(literal(...signals)),
    'SIGUSR1',
  ),
  template: described(
    'Evaluates `{{ … }}` in the text, as in Go templates. `{{ range service "db" }}` lists healthy instances.',
    optional(boolean()),
  ),
  env: described(
    "Also sets the file's `NAME=value` lines as environment variables at each start. They override `env`.",
    optional(boolean()),
  ),
  executable: described('Lets the task run the file as a program.', optional(boolean())),
})

export const fileSchema = refine(file, ({ text, onChange, signal, env }, path, complain) => {
  if (env && onChange === 'signal')
    complain(`${path}.onChange`, 'must not be signal, since environment variables need a restart')
  if (signal !== undefined && onChange !== 'signal')
    complain(`${path}.signal`, 'is only for a file with onChange: signal')
  // New instances have new ports, for which the others would be started anew, without an end.
  if (onChange === 'restart' && /\{starling\.(peers|endpoints)\./.test(text))
    complain(
      `${path}.onChange`,
      'must be signal or nothing, since the file has the addresses of other instances',
    )
})

export type FileSpec = Infer<typeof fileSchema>

/** A file with a secret is never written to a disk. */
export function isSecret({ text }: Pick<FileSpec, 'text'>): boolean {
  return documentsIn(text).some(({ kind }) => kind === 'secret')
}

/** Whether the file has to be written anew when something in it changes. */
export function followsChanges({ onChange }: Pick<FileSpec, 'onChange'>): boolean {
  return onChange !== undefined
}

/** The parts of a path without `.` and doubled slashes, so that two names of one file are the same. */
export function plainPathOf(path: string): string {
  return path
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .join('/')
}

/** Each part of a path has to go one step further into its directory. */
export function leadsOutside(path: string): boolean {
  return path.startsWith('/') || path.split('/').includes('..')
}

/** Returns what is wrong with the path, or undefined if the task can find a file there. */
export function pathProblem({ path }: FileSpec, isContainer: boolean): string | undefined {
  const name = path.split('/').at(-1)
  if (name === '' || name === '.') return 'must end with the name of a file'
  if (isContainer)
    return path.startsWith('/') ? undefined : 'must be an absolute path, since this is a container'
  return leadsOutside(path)
    ? "must be within the task's directory: no `..`, and no `/` first"
    : undefined
}
