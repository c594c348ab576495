/** The options by which `up`, `down` and `convert` find a Compose project, and how they show notes. */

import type { Command } from 'commander'
import { CommandFailure } from '../../client/failure.ts'
import { loadProject, type Project } from '../../compat/compose/project/project.ts'
import { type Note, showNote, UnreadableFile } from '../../compat/shared/conversion.ts'
import { collect } from '../command.ts'
import { readInput } from '../job-file.ts'

export interface ProjectFlags {
  readonly file?: readonly string[]
  readonly projectName?: string
  readonly profile?: readonly string[]
  readonly envFile?: readonly string[]
  /** What was read from standard input already. */
  readonly input?: string | undefined
}

export function withProjectFlags<C extends Command>(
  command: C,
  file = 'the Compose file, instead of the default ones',
): C {
  return command
    .option('-f, --file <file>', `${file}; may be repeated`, collect)
    .option('-p, --project-name <name>', 'the project name (default: the name of the directory)')
    .option('--profile <name>', 'enable this profile; may be repeated', collect)
    .option(
      '--env-file <file>',
      'variables for the Compose file (default: .env); may be repeated',
      collect,
    )
}

export async function projectOf(
  flags: ProjectFlags,
  services: readonly string[] = [],
): Promise<Project> {
  const { file: files, projectName: name, profile: profiles, envFile: envFiles } = flags
  const input = files?.includes('-') ? (flags.input ?? (await readInput('-'))) : undefined
  const environment = new Map(Object.entries(process.env as { [name: string]: string }))
  const given = { files, input, name, profiles, envFiles, services }
  return readable(() => loadProject({ workingDirectory: process.cwd(), environment, ...given }))
}

/** Says as a command does why a file cannot be read. */
export function readable<T>(read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw error instanceof UnreadableFile ? new CommandFailure(error.message) : error
  }
}

/** Services that extend one another have the same notes. */
export function linesOf(notes: readonly Note[]): string[] {
  return [...new Set(notes.map(showNote))]
}

/** What is no result of the command goes to standard error. */
export function tell(line: string): void {
  process.stderr.write(`${line}\n`)
}
