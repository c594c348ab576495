/** The commands that need no running agent: `agent`, `init`, `token`, `keyring` and `version`. */
import { localAccesses } from './identity/local-token.ts'
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import type { Command } from 'commander'
import { AgentError } from './base/errors.ts'
import { version } from './base/version.ts'
import { apiToken } from './identity/cluster-key.ts'
import { newKeyring, readKeyring, writeKeyring } from './identity/keyring.ts'
import { addKeyringVerb } from './keyring-verb.ts'
import { type Flags, type SettingName, settingTable, variableOf } from './settings.ts'

export function agentVerbs(program: Command): void {
  addAgent(program)
  addInit(program)
  addToken(program)
  addKeyringVerb(program, defaultKeyFile)
  program
    .command('version')
    .description('Print the version of this program')
    .option('--json', 'print JSON')
    .action(({ json }: { json?: boolean }) => print(json ? JSON.stringify({ version }) : version))
}

function addAgent(program: Command): void {
  const agent = program
    .command('agent')
    .description('Run the agent on this machine, until SIGTERM or SIGINT')
    .addHelpText(
      'after',
      `\nEach option is also read from ${variableOf('<name>')}, and from a settings file in YAML.`,
    )
  for (const [name, { value, help, fallback }] of Object.entries(settingTable))
    agent.option(`--${name} <${value}>`, `${help} (default: ${fallback})`)
  agent.option('--config <FILE>', 'settings file')
  agent.action(async () => {
    // The agent takes a while to load, and the other commands do not need it.
    const { runAgent } = await import('./run-agent.ts')
    await runAgent(flagsOf(agent.opts()))
  })
}

/** Turns the names of Commander's options, such as `logLevel`, into those of the flags: `log-level`. */
function flagsOf(options: { readonly [name: string]: unknown }): Flags {
  const dashed = (name: string) => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [dashed(name), String(value)]),
  ) satisfies { [name in SettingName]?: string }
}

function addInit(program: Command): void {
  program
    .command('init [file]')
    .description("Make a cluster's key; its machines start with --key FILE")
    .action(async (file: string | undefined) => {
      const path = resolve(file ?? defaultKeyFile())
      if (existsSync(path))
        throw new AgentError('key-invalid', `${path} exists already and was not changed`)
      const keyring = newKeyring()
      await writeKeyring(path, keyring)
      print(`key of cluster ${keyring.cluster} written to ${path}`)
      print(`copy it to every machine, then: starling agent --key ${path} --join HOST:PORT`)
    })
}

function addToken(program: Command): void {
  program
    .command('token')
    .description('Print the token of the cluster, which allows everything')
    .option('--key <FILE>', "the cluster's key (default: cluster.key in the data directory)")
    .option('--data <DIR>', 'data directory of an agent (default: ~/.starling)')
    .option('--json', 'print JSON')
    .action(async ({ key, data, json }: { key?: string; data?: string; json?: boolean }) => {
      const file = resolve(key ?? process.env.STARLING_KEY ?? keyFileIn(data))
      const found = await readKeyring(file)
      if (found === undefined)
        throw new AgentError('key-missing', `there is no key file ${file}; name it with --key`)
      const token = apiToken(found.keys[0])
      print(json ? JSON.stringify({ token }) : token)
    })
}

/** Root finds the key of an installed agent without naming it. */
function keyFileIn(data: string | undefined): string {
  const usual = defaultKeyFile(data)
  return data !== undefined || existsSync(usual) ? usual : (localAccesses()[0]?.keyFile ?? usual)
}

function defaultKeyFile(data = process.env.STARLING_DATA): string {
  return join(data ?? join(homedir(), '.starling'), 'cluster.key')
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
