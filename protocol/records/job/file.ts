/** Files that Starling writes for a task before each of its starts, from a text with placeholders. */
import {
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
    "Where the task finds it: within the task's directory, or for a container an absolute path.",
    plainPath,
    'server.properties',
  ),
  text: described(
    'What is in it. `{starling.port.http}` stands for a port, and `{starling.peers.http}` for the addresses of all ' +
      'instances, as in `10.0.0.1:20001,10.0.0.2:20004`. `{starling.endpoints.db}` has the same of the service `db`, ' +
      'which may be of another job. `{starling.var.shop/limit}` stands for a variable, and ' +
      '`{starling.secret.shop/key}` for a secret. A file with a secret is kept in memory, and only the user of the ' +
      'task can read it.',
    argument,
    'port={starling.port.http}\n',
  ),
  onChange: described(
    'What happens when a variable, a secret or an address in the file changes while the task runs. If it is left ' +
      'out, the file stays as it was when the task started.',
    optional(
      choice({
        restart:
          'a roll-out starts new instances, as for a new version of the job, and the old ones keep what they had',
        signal:
          'the file is written anew, and then the task gets a signal. In its first 10 s it gets none, as it ' +
          'may not be ready for one, so such a change waits until then',
        nothing: 'the file is written anew, and the program finds that out by itself',
      }),
    ),
    'signal',
  ),
  signal: described(
    'The signal for `onChange: signal`. If it is left out, it is SIGHUP.',
    optional(literal(...signals)),
    'SIGUSR1',
  ),
})

export const fileSchema = refine(file, ({ text, onChange, signal }, path, complain) => {
  if (signal !== undefined && onChange !== 'signal')
    complain(`${path}.signal`, 'is only for a file with onChange: signal')
  // New instances have new ports, for which the others would be started anew, without an end.
  if (onChange === 'restart' && /\{starling\.(peers|endpoints)\./.test(text))
    complain(
      `${path}.onChange`,
      'must be signal or nothing, since the file has the addresses of others',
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
