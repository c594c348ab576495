/** Formats the list of commands in groups, and adds an example to the help of each command. */
import { type Command, Help } from 'commander'
import { type CommandGroup, commandGroups } from './groups.ts'

const nameWidth = 16

/** These are another program (sim/main.ts), so commander does not know them. */
export const simulatorCommands = {
  sim: 'Run a scenario on simulated nodes, or what-ifs on a snapshot',
  replay: 'Replay the flight record of an agent, up to the first difference',
} as const

export function addHelp(program: Command): void {
  for (const command of program.commands) {
    const example = exampleOf(command.name())
    if (example === undefined) continue
    command.configureHelp({
      formatHelp: (_, help) => `${usualHelp(command, help)}\nExample:\n  ${example}\n`,
    })
  }
  let isFull = false
  program
    .option('--help-all', 'describe every command')
    .on('option:help-all', () => {
      isFull = true
      program.help()
    })
    // The commands have copied the configuration already, so this changes only the program's own help.
    .configureHelp({
      formatHelp: (command, help) => {
        const withoutCommands: Help = Object.assign(Object.create(help), {
          visibleCommands: () => [],
        })
        return `${usualHelp(command, withoutCommands)}\n${commandList(program, isFull)}`
      },
    })
}

function usualHelp(command: Command, help: Help): string {
  return Help.prototype.formatHelp.call(help, command, help)
}

export function exampleOf(name: string): string | undefined {
  const group = commandGroups.find(({ examples }) => Object.hasOwn(examples, name))
  return group && `starling ${group.examples[name]}`
}

/** The commands of a group with their descriptions. A command with an alias is listed under that. */
export function entriesOf(program: Command, group: CommandGroup): [string, string][] {
  const entries = Object.keys(group.examples).flatMap((name): [string, string][] => {
    const command = program.commands.find((each) => each.name() === name)
    return command === undefined ? [] : [[command.alias() ?? name, command.description()]]
  })
  return group.hasSimulator ? [...Object.entries(simulatorCommands), ...entries] : entries
}

function commandList(program: Command, isFull: boolean): string {
  const described = isFull ? commandGroups : commandGroups.slice(0, 1)
  const sections = described.map((group) => {
    const lines = entriesOf(program, group).map(([name, text]) => row(name, text))
    return `${group.title}:\n${lines.join('')}`
  })
  const named = commandGroups.slice(described.length).map((group) => {
    const names = entriesOf(program, group).map(([name]) => name)
    return row(group.title, names.join(', '))
  })
  if (named.length > 0) sections.push(`More commands:\n${named.join('')}`)
  return [...sections, 'Run `starling COMMAND --help` for its options and an example.\n'].join('\n')
}

function row(name: string, text: string): string {
  return `  ${name.padEnd(nameWidth)} ${text}\n`
}
