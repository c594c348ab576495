/** Generates the reference of the command line from the commands themselves. */
import type { Command, Option } from 'commander'
import { type CommandGroup, commandGroups } from '../../node/cli/help/groups.ts'
import { entriesOf, exampleOf } from '../../node/cli/help/help.ts'
import { agentVerbFile } from '../../node/cli/main.ts'
import { createCli } from '../../node/cli/program.ts'
import { fullUsage, replayUsage } from '../../sim/cli/usage.ts'
import { code, fenced, page, table } from './markdown.ts'

const introduction = `Any agent answers for the whole cluster. Every command that talks to an agent takes these options:

| Option | Description |
|---|---|
| \`--api <url>\` | Comma-separated addresses. The default is \`STARLING_API\`, or \`http://127.0.0.1:4600\`. |
| \`--token <token>\` | The access token. The default is \`STARLING_TOKEN\`. |
| \`--context <name>\` | A [stored cluster](../guides/clients.md). The default is \`STARLING_CONTEXT\`. |

The exit code is 0 on success, 1 if the command failed, and 2 if the command line is wrong.
\`run --wait\` for a batch job returns the exit code of the job, and \`exec\` that of its command.
For shell completion, run \`source <(starling completion bash)\`; zsh and fish are supported, too.`

export async function cliReference(): Promise<string> {
  const program = await createCli([], [agentVerbFile])
  const index = commandGroups.map((group) => [
    group.title,
    entriesOf(program, group)
      .map(([name]) => `[${name}](#starling-${name})`)
      .join(', '),
  ])
  return page('CLI reference', 'node/cli/', [
    introduction,
    table(['Group', 'Commands'], index),
    ...commandGroups.flatMap((group) => describeGroup(program, group)),
  ])
}

function describeGroup(program: Command, group: CommandGroup): string[] {
  const simulator = Object.entries({ sim: fullUsage, replay: replayUsage }).flatMap(
    ([name, usage]) => [`### starling ${name}`, fenced('text', usage)],
  )
  const commands = Object.keys(group.examples).flatMap((name) =>
    describeCommand(program.commands.find((command) => command.name() === name)!),
  )
  return [`## ${group.title}`, ...(group.hasSimulator ? simulator : []), ...commands]
}

function describeCommand(command: Command): string[] {
  const name = command.alias() ?? command.name()
  const oldName = name === command.name() ? '' : ` Its old name is ${code(command.name())}.`
  const head = [
    `### starling ${name}`,
    `${command.description()}.${oldName}`,
    fenced('text', `starling ${name} ${command.usage()}`.replace(/\n +/g, '\n')),
  ]
  const example = ['Example:', fenced('sh', exampleOf(command.name())!)]
  if (name === 'agent') return [...head, 'See [Agent settings](agent.md).', ...example]
  const rows = [...argumentRows(command), ...command.options.filter(isOwn).map(optionRow)]
  const more = textAfterHelp(command)
  return [
    ...head,
    ...(rows.length > 0 ? [table(['Argument or option', 'Description'], rows)] : []),
    ...example,
    ...(more.trim() === '' ? [] : [fenced('text', more)]),
  ]
}

function argumentRows(command: Command): string[][] {
  const help = command.createHelp()
  return command.registeredArguments
    .map((argument) => [code(argument.name()), help.argumentDescription(argument)])
    .filter(([, description]) => description !== '')
}

function isOwn({ long, hidden }: Option): boolean {
  return !hidden && long !== '--api' && long !== '--token' && long !== '--context'
}

function optionRow({ flags, description, argChoices, defaultValue }: Option): string[] {
  const choices = argChoices === undefined ? '' : `: ${argChoices.join(', ')}`
  const fallback = typeof defaultValue === 'string' ? ` (default: ${defaultValue})` : ''
  return [code(flags), `${description}${choices}${fallback}`]
}

/** What the command has added with `addHelpText`. Commander has no getter for it. */
function textAfterHelp(command: Command): string {
  let written = ''
  command.configureOutput({
    writeOut: (text) => {
      written += text
    },
    getOutHelpWidth: () => 80,
  })
  command.outputHelp()
  return written.slice(command.helpInformation().length)
}
