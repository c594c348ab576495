/** Checks `starling` command lines with the real parser, without running them. */

import { agentVerbFile } from '../../node/cli/main.ts'
import { createCli } from '../../node/cli/program.ts'
import { fullUsage, replayUsage } from '../../sim/cli/usage.ts'

const simulatorUsages = { sim: fullUsage, replay: replayUsage }

/** Returns the arguments of each `starling` command in a shell script. */
export function commandsIn(script: string): string[][] {
  const start = /(?:^|[|&;(`]|\bsudo(?: -\w+)*|\b[A-Z_]+=\S*)\s*(?:scripts\/|npx )?starling +(.*)/g
  return script
    .replaceAll('\\\n', ' ')
    .split('\n')
    .map((line) => line.replace(/(^|\s)#.*/, ''))
    .flatMap((line) => [...line.matchAll(start)])
    .flatMap(([, rest]) => [wordsIn(rest!), ...commandsIn(rest!)])
}

/** Splits like a shell, up to the first operator. */
function wordsIn(line: string): string[] {
  const words = line.match(/(?:\$\([^)]*\)|'[^']*'|"[^"]*"|[^\s|&;<>)'"])+|[|&;<>)]/g) ?? []
  const end = words.findIndex((word) => /^[|&;<>)]/.test(word))
  const before = end < 0 ? words : words.slice(0, end)
  // The 2 of `2>file` is no argument.
  if (words[end] === '>' && /\s2>/.test(line) && before.at(-1) === '2') before.pop()
  return before.map((word) => word.replace(/^(['"])(.*)\1$/, '$2'))
}

/** Returns why the command line is wrong, or undefined. */
export async function faultOfCommand(words: string[]): Promise<string | undefined> {
  const usage = simulatorUsages[words[0]!]
  if (usage !== undefined) {
    const known = usage.match(/--[a-z-]+/g)
    const unknown = words.find((word) => word.startsWith('--') && !known.includes(word))
    return unknown && `unknown option ${unknown}`
  }
  const program = await createCli(words, [agentVerbFile])
  for (const command of [program, ...program.commands])
    command.configureOutput({ writeOut: () => {}, writeErr: () => {} })
  // A hidden command of another program, such as `apply`, keeps its action: that is the error.
  for (const command of program.createHelp().visibleCommands(program)) command.action(() => {})
  try {
    await program.parseAsync(words, { from: 'user' })
    return undefined
  } catch (error) {
    return error.exitCode === 0 ? undefined : error.message
  }
}
