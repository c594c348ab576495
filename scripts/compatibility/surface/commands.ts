/**
 * Describes the commands with their arguments and flags. It reads what the program gives to its parser. The help would
 * lack what is hidden, as an old name usually is.
 */
import { createRequire, syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import util, { type ParseArgsConfig } from 'node:util'
import type { Argument, Command, Option } from 'commander'
import type { CheckoutProgram } from './checkout-program.ts'
import { type Entry, entry, named, sortedSet } from './entry.ts'

export async function describeCommands(program: CheckoutProgram, root: Command): Promise<Entry> {
  const { parts } = describeCommand(root)
  parts.set('sim', await describeSim(program))
  const { out } = await program.run('replay --help')
  parts.set('replay', entry({}, named(out.match(/(?<=^ +)--[a-z-]+/gm) ?? [])))
  return entry({ flow: 'input' }, parts)
}

/** The command `starling`, with all verbs. */
export async function rootCommandOf(program: CheckoutProgram): Promise<Command> {
  const require = createRequire(join(program.checkout, 'package.json'))
  const { prototype } = require('commander').Command as typeof Command
  const { parseAsync } = prototype
  let root: Command | undefined
  prototype.parseAsync = function (...given) {
    root = this
    return parseAsync.apply(this, given)
  }
  await program.run('--help').finally(() => Object.assign(prototype, { parseAsync }))
  if (root === undefined) throw new Error('the command line is not parsed by commander')
  return root
}

function describeCommand({ commands, options, registeredArguments }: Command): Entry {
  const parts = new Map<string, Entry>()
  for (const [i, argument] of registeredArguments.entries()) {
    parts.set(`argument ${i + 1}`, describeArgument(argument))
    if (argument.variadic) parts.set('more arguments', entry())
  }
  for (const option of options)
    for (const flag of [option.short, option.long])
      if (flag !== undefined) parts.set(flag, describeOption(option))
  for (const command of commands)
    for (const name of [command.name(), ...command.aliases()])
      parts.set(name, describeCommand(command))
  return entry({}, parts)
}

function describeArgument({ required, argChoices, defaultValue }: Argument): Entry {
  const values = argChoices && sortedSet(argChoices)
  return entry({ required, values, default: JSON.stringify(defaultValue) })
}

function describeOption({
  required,
  optional,
  mandatory,
  argChoices,
  defaultValue,
}: Option): Entry {
  return entry({
    types: optional ? ['boolean', 'string'] : [required ? 'string' : 'boolean'],
    required: mandatory,
    values: argChoices && sortedSet(argChoices),
    default: JSON.stringify(defaultValue),
  })
}

async function describeSim(program: CheckoutProgram): Promise<Entry> {
  const { parseArgs } = util
  const flags = new Map<string, Entry>()
  const note = (config: ParseArgsConfig) => {
    for (const [name, { type, short }] of Object.entries(config.options ?? {}))
      for (const flag of [`--${name}`, ...(short ? [`-${short}`] : [])])
        flags.set(flag, entry({ types: [type] }))
    return parseArgs(config)
  }
  const use = (parser: unknown): void => {
    Object.assign(util, { parseArgs: parser })
    syncBuiltinESMExports()
  }
  use(note)
  await program.run('sim --help').finally(() => use(parseArgs))
  const library: { name: string }[] = JSON.parse((await program.run('sim list --json')).out)
  const scenarios = named(library.map(({ name }) => `scenario ${name}`))
  return entry({}, [...flags, ...scenarios])
}
