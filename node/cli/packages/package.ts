/** `package run` runs the commands that a package has brought along, and `package new` begins one of your own. */
import { readFile, writeFile } from 'node:fs/promises'
import { Argument, type Command } from 'commander'
import { nearest } from '../../../protocol/base/nearest.ts'
import { CommandFailure } from '../../client/failure.ts'
import { type CommonOptions, clientOf, print, talking } from '../command.ts'
import { runIn } from '../exec/exec.ts'
import { findInstance } from '../exec/instance.ts'
import { type InstalledJob, installedJobs, notInstalled } from './installed.ts'
import { withOwnFiles } from './own-files.ts'

const template = new URL('../../features/packages/template.yaml', import.meta.url)

const examples = `
More examples:
  starling package run kafka                   lists its commands
  starling package run kafka topics --list     runs one beside a healthy instance
  starling package run kafka 2 status          the same in instance 2
  starling package run hdfs dfs -put @a.csv /  gives it a file of yours
  starling package new mine                    writes mine.yaml, which can be installed as it is
  starling package lock mine.yaml              writes its checksums, as \`starling lock\` does`

export function addPackage(program: Command): void {
  talking(program, 'package', 'Run a command of an installed package, or create a package')
    .addArgument(new Argument('<action>').choices(['run', 'new', 'lock']))
    .argument('<name>', 'as `starling packages` shows it')
    .argument('[words...]', 'an optional instance index, and the command with its arguments')
    .allowUnknownOption()
    .addHelpText('after', examples)
    .action(
      async (
        action: string,
        name: string,
        words: readonly string[],
        options: CommonOptions,
        command: Command,
      ) => {
        if (action === 'new') return await begin(name)
        if (action === 'lock') return await lockPackage(name, words, command)
        const client = clientOf(options, command)
        const jobs = (await installedJobs(client)).filter((each) => each.name === name)
        if (jobs.length === 0) throw notInstalled(name)
        const commands = commandsOf(jobs)
        const [slot, [wanted, ...rest]] = readSlot(words)
        if (wanted === undefined) return print(`${namesOf(commands).join('\n')}\n`)
        const found =
          commands.find((each) => each.name === wanted) ?? refuse(name, wanted, commands)
        const { id } = await findInstance(client, found.job, slot)
        const { task, path } = found
        const line = await withOwnFiles(client, { allocation: id, task }, path, rest)
        await runIn(client, id, line, { task })
      },
    )
}

interface PackageCommand {
  readonly name: string
  readonly path: string
  readonly job: string
  readonly task: string
}

/** A package brings them as files of its tasks. */
function commandsOf(jobs: readonly InstalledJob[]): PackageCommand[] {
  return jobs.flatMap(({ job }) =>
    job.spec.tasks.flatMap(({ name: task, files = [] }) =>
      files.flatMap(({ path }) => {
        const [, name] = /^commands\/([^/]+)$/.exec(path) ?? []
        return name === undefined ? [] : [{ name, path, job: job.id, task }]
      }),
    ),
  )
}

/** Several tasks may have the same command. */
function namesOf(commands: readonly PackageCommand[]): string[] {
  return [...new Set(commands.map((each) => each.name))]
}

function readSlot(words: readonly string[]): [slot: number | undefined, words: readonly string[]] {
  const [first = ''] = words
  return /^[0-9]{1,9}$/.test(first) ? [Number(first), words.slice(1)] : [undefined, words]
}

function refuse(name: string, wanted: string, commands: readonly PackageCommand[]): never {
  const names = namesOf(commands)
  if (names.length === 0) throw new CommandFailure(`${name} has no commands`)
  throw new CommandFailure(
    `${name} has no command ${wanted}; did you mean ${nearest(wanted, names)}? There are ${names.join(', ')}`,
  )
}

async function lockPackage(
  path: string,
  words: readonly string[],
  command: Command,
): Promise<void> {
  const wrong = words.find((word) => word !== '--update' && word !== '--dependencies')
  if (wrong !== undefined)
    throw new CommandFailure(
      `package lock takes --update and --dependencies, and not ${wrong}`,
      [],
      2,
    )
  const { lock } = await import('../artifacts/lock.ts')
  const [update, dependencies] = [words.includes('--update'), words.includes('--dependencies')]
  await lock(path, { ...command.opts(), update, dependencies }, command)
}

async function begin(name: string): Promise<void> {
  if (!/^[a-z][a-z0-9-]{0,62}$/.test(name))
    throw new CommandFailure(
      `${name} is not a valid package name: use lower-case letters, digits and -`,
    )
  const file = `${name}.yaml`
  const text = (await readFile(template, 'utf8')).replace(/\bNAME\b/g, name)
  await writeFile(file, text, { flag: 'wx' }).catch((error: Error & { code?: string }) => {
    const why = error.code === 'EEXIST' ? 'already exists' : `cannot be written: ${error.message}`
    throw new CommandFailure(`${file} ${why}`)
  })
  print(`${file} created. Install it with \`starling install ./${file}\`\n`)
}
