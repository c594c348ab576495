/** The commands that need no running agent: `agent`, `init` and `version`. */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Command } from 'commander'
import {
  type Flags,
  readSettings,
  type SettingName,
  type Settings,
  settingTable,
  spellingsOf,
  variableOf,
} from '../agent/settings.ts'
import { defaultKeyFile } from '../api/auth/local-token.ts'
import { ownCommit } from '../base/commit.ts'
import { AgentError } from '../base/errors.ts'
import { requireLinux } from '../base/platform.ts'
import { version } from '../base/version.ts'
import { newKeyring, writeKeyring } from '../cluster/identity/keyring.ts'

export function agentVerbs(program: Command): void {
  addAgent(program)
  addInit(program)
  program
    .command('version')
    .description('Print the version, and its commit on stderr')
    .option('--json', 'print JSON')
    .action(({ json }: { json?: boolean }) => printVersion(json === true))
}

/** Before an upgrade, released agents compare all that this prints on stdout with the version that they want. */
function printVersion(asJson: boolean): void {
  const commit = ownCommit()
  if (asJson) return print(JSON.stringify({ version, commit }))
  print(version)
  if (commit !== undefined) process.stderr.write(`commit ${commit}\n`)
}

/** Rejects with an AgentError if a file or a program that the settings name would keep the agent from starting. */
async function checkNamedThings(settings: Settings): Promise<void> {
  const { outlets, pools, oidc, certificate, ingress } = settings
  await (await import('../data/formats/data-format.ts')).readFormat(settings.data)
  if (pools !== undefined) (await import('../features/pools/config.ts')).readPoolsFile(pools)
  if (outlets !== undefined) (await import('../features/exporters/config.ts')).readOutlets(outlets)
  if (oidc !== undefined) (await import('../api/auth/login/rules.ts')).readLoginSettings(oidc)
  if (certificate !== undefined)
    (await import('../http/given-certificate.ts')).loadCertificate(certificate)
  if (ingress?.proxy === 'haproxy')
    await (await import('../features/ingress/workers.ts')).requireHaproxy()
}

function addAgent(program: Command): void {
  const agent = program
    .command('agent')
    .description('Run the agent on this machine, until SIGTERM or SIGINT')
    .addHelpText(
      'after',
      `\nEach option is also read from ${variableOf('<name>')}, and from a settings file in YAML.`,
    )
  for (const [name, setting] of Object.entries(settingTable)) {
    const { value, help, fallback } = setting
    const form = 'isSwitch' in setting ? `[${value}]` : `<${value}>`
    const [standard, ...older] = spellingsOf(name as SettingName)
    agent.option(`--${standard} ${form}`, `${help} (default: ${fallback})`)
    // install.sh accepts only the settings that the help shows.
    for (const old of older) agent.option(`--${old} <${value}>`, `the old name of --${standard}`)
  }
  agent.option('--config <FILE>', 'settings file')
  agent.option('--check', 'only check the settings, and start nothing')
  agent.action(async ({ check }: { check?: boolean }) => {
    if (check) {
      const settings = readSettings(flagsOf(agent.opts()), process.env, ({ message }) =>
        process.stderr.write(`warning: ${message}\n`),
      )
      await checkNamedThings(settings)
      return print('the settings are valid')
    }
    requireLinux()
    // The agent takes a while to load, and the other commands do not need it.
    const { runAgent } = await import('../agent/run-agent.ts')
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
    .description('Create a cluster key for agents that start with --key')
    .action(async (file: string | undefined) => {
      const path = resolve(file ?? defaultKeyFile())
      if (existsSync(path))
        throw new AgentError('key-invalid', `${path} already exists and was not changed`)
      const keyring = newKeyring()
      await writeKeyring(path, keyring)
      print(`key of cluster ${keyring.cluster} written to ${path}`)
      print(`copy it to every machine, then: starling agent --key ${path} --join HOST:PORT`)
    })
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
