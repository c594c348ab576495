/** `lock`: writes the checksums of artifacts into a job file, by what their sources have now. */

import type { Command } from 'commander'
import { check } from '../../../protocol/base/schema.ts'
import { gitSourceOf, isAuto } from '../../../protocol/input/artifact-forms.ts'
import { sourceSchema } from '../../../protocol/records/job/artifact.ts'
import { writeWholeFile } from '../../base/whole-file.ts'
import { CommandFailure } from '../../client/failure.ts'
import { dependenciesOf } from '../../features/artifacts/maven/dependencies.ts'
import { packageFileOf, versionsFileOf } from '../../features/packages/sources.ts'
import { type CommonOptions, clientOf, print, talking } from '../command.ts'
import { readInput } from '../job-file.ts'
import { digestsOf, type Found } from '../source-digests.ts'
import { table } from '../text/table.ts'
import {
  entriesIn,
  type MavenList,
  mavenListsIn,
  withChecksums,
  withPackages,
} from './lock-text.ts'

interface LockOptions extends CommonOptions {
  readonly update?: boolean
  readonly dependencies?: boolean
}

export function addLock(program: Command): void {
  talking(program, 'lock <file>', 'Add the missing artifact checksums to a job file or package')
    .option('--update', 'download all sources again, including those with a checksum')
    .option('--dependencies', 'add the runtime dependencies of Maven packages')
    .action(lock)
}

export async function lock(path: string, options: LockOptions, command: Command): Promise<void> {
  const file = await packageFileOf(path)
  const given = await readInput(file)
  await lockFile(file, given, options, command)
  const versions = readOr(file, () => versionsFileOf(file, given))
  if (versions === undefined) return
  print(`${versions}:\n`)
  await lockFile(versions, await readInput(versions), options, command)
}

async function lockFile(
  file: string,
  given: string,
  options: LockOptions,
  command: Command,
): Promise<void> {
  const { update = false, dependencies = false } = options
  const read = <T>(from: () => T): T => readOr(file, from)
  const text = dependencies ? await withDependencies(given, read) : given
  const all = read(() => entriesIn(text))
  const entries = all.filter(({ source }) => gitSourceOf(source) === undefined)
  if (entries.length < all.length)
    process.stderr.write(
      'warning: a git source gets no checksum: pin it with #COMMIT in its source\n',
    )
  for (const { source } of entries) requireExact(file, source)
  const open = entries.filter(({ sha256 }) => update || sha256 === undefined || isAuto(sha256))
  const found = await digestsOf(open, () => clientOf(options, command))
  const checksums = new Map(found.map(({ source, sha256 }) => [source, sha256]))
  await writeWholeFile(file, withChecksums(text, open, checksums))
  print(
    found.length === 0
      ? `all ${entries.length} artifacts have a checksum; after a change of a source, --update downloads them again\n`
      : show(found),
  )
}

async function withDependencies(
  text: string,
  read: (from: () => MavenList[]) => MavenList[],
): Promise<string> {
  const lists = read(() => mavenListsIn(text))
  const needed = lists.map(async (list) => [list, await dependenciesOf(list.packages)] as const)
  const additions = await Promise.all(needed).catch((error: Error) => {
    throw new CommandFailure(error.message)
  })
  return withPackages(text, additions)
}

/** Without a version, the file would be another one tomorrow. */
function requireExact(file: string, source: string): void {
  const checked = check(sourceSchema, source)
  if (!checked.ok) throw new CommandFailure(`${file}: ${source} ${checked.issues[0]!.message}`)
}

function readOr<T>(file: string, from: () => T): T {
  try {
    return from()
  } catch (error) {
    throw new CommandFailure(`${file}: ${(error as Error).message.split('\n')[0]}`)
  }
}

function show(found: readonly Found[]): string {
  const rows = found.map(({ source, sha256, bytes }) => [source, `${bytes}`, sha256])
  return table(['SOURCE', 'BYTES', 'SHA256'], rows)
}
