/** `secret` and `secrets`: a value goes to the agent, and never comes back. */

import { createInterface } from 'node:readline/promises'
import { Writable } from 'node:stream'
import { Argument, type Command } from 'commander'
import type { DeletedSecret, Secret, SetSecret } from '../api/secrets.ts'
import { readInputUpTo, TooLarge } from '../base/decode-text.ts'
import { httpLimits } from '../base/limits.ts'
import { named } from '../base/named.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { withoutParts } from '../client/object-parts.ts'
import { nodeCount } from '../client/units.ts'
import { type CommonOptions, clientOf, print, printJson, reading, readNumber } from './command.ts'
import { readFolder, secretPath } from './names.ts'
import { type QuorumOptions, quorumOption, quorumQuery, refuseQuorum } from './quorum.ts'
import { clockTime, table } from './text/table.ts'

interface SecretOptions extends CommonOptions, QuorumOptions {
  readonly file?: string
  readonly copies?: number
}

/** Both verbs do the same. People say `secrets` to see them, and `secret` to set one. */
export function addSecrets(program: Command): void {
  addVerb(program, 'secrets', 'List secrets, without their values')
  addVerb(program, 'secret', 'Set or delete a secret')
}

function addVerb(program: Command, verb: string, what: string): void {
  const words = new Argument('[action]', 'set, delete, or the folder of those to list')
  reading(program, verb, what)
    .addArgument(words.choices(['set', 'delete']).argParser(String))
    .argument('[name]')
    .option(
      '--file <FILE>',
      'read the value from this file, including a final newline (default: standard input)',
    )
    .option(
      '--copies <number>',
      'nodes that must store the secret before it is acknowledged',
      readNumber,
    )
    .addOption(quorumOption())
    .action(
      async (word = 'ls', name: string | undefined, options: SecretOptions, command: Command) => {
        const action = Object.hasOwn(actions, word) ? actions[word]! : undefined
        if (word === 'get')
          command.error('error: secret values cannot be read; `starling secrets` lists the names')
        const client = clientOf(options, command)
        if (action === undefined && name !== undefined) command.error('error: name one folder')
        if (action === undefined || action === show)
          return await show(client, action ? name : word, options)
        if (name === undefined) command.error(`error: usage: \`starling secret ${word} NAME\``)
        await action(client, name, options)
      },
    )
}

type Action = (client: Client, name: string, options: SecretOptions) => Promise<void>

async function show(client: Client, folder: string | undefined, options: SecretOptions) {
  refuseQuorum(options, 'a list')
  const query = { folder: folder === undefined ? undefined : readFolder(folder) }
  const items = await client.list<Secret>('/v1/secrets', query)
  if (options.json) printJson({ items })
  else print(showSecrets(withoutParts(items), folder))
}

async function set(client: Client, name: string, options: SecretOptions): Promise<void> {
  const path = secretPath(name)
  const query = { w: options.copies, ...quorumQuery(options) }
  const value = await readValue(name, options.file)
  const written = await client.put<SetSecret>(path, { value }, query)
  if (options.json) return printJson(written)
  const notes = lineBreakNote(name, value, options) + usersNote(written)
  print(`secret ${name} set, stored on ${nodeCount(written.copies)}\n${notes}`)
}

/** Says which instances have the old value, and how they get the new one. */
function usersNote({ rollOuts = [], outdated = [] }: Partial<SetSecret>): string {
  const [first] = outdated
  const restart = first && `\`starling restart ${outdated.length === 1 ? first : 'JOB'}\``
  return [
    rollOuts.length === 0 ? '' : `rolling out the new value to ${named(rollOuts, usersShown)}\n`,
    first === undefined
      ? ''
      : `${named(outdated, usersShown)}: the old value is in use until you run ${restart}\n`,
  ].join('')
}

/** Editors end a password's file with a line break, and no service takes the password with it. */
function lineBreakNote(name: string, value: string, { file }: SecretOptions): string {
  if (file === undefined || !/^[^\n]*\n$/.test(value)) return ''
  return `the value includes the file's trailing newline; to strip it: starling secret set ${name} < ${file}\n`
}

async function remove(client: Client, name: string, options: SecretOptions): Promise<void> {
  const query = { w: options.copies, ...quorumQuery(options) }
  const deleted = await client.delete<DeletedSecret>(secretPath(name), query)
  if (options.json) return printJson(deleted)
  print(`secret ${name} deleted, stored on ${nodeCount(deleted.copies)}\n${warning(deleted)}`)
}

/** People who know other programs may use the words of those. */
const actions: { readonly [word: string]: Action | typeof show } = {
  ...{ ls: show, list: show },
  ...{ set, create: set },
  ...{ delete: remove, rm: remove },
}

const usersShown = 10

function warning({ jobs }: DeletedSecret): string {
  if (jobs.length === 0) return ''
  const users = named(jobs, usersShown)
  return `warning: these jobs use the secret, and cannot start tasks until it is set again: ${users}\n`
}

/** A file is taken as it is. From standard input one line break at the end is left out, as `echo` adds it. */
async function readValue(name: string, file: string | undefined): Promise<string> {
  if (file === undefined && process.stdin.isTTY) return await askFor(name)
  const { secretBytes } = httpLimits
  const bytes = await readInputUpTo(file ?? '-', secretBytes + '\r\n'.length).catch(
    (error: Error) => {
      throw new CommandFailure(
        error instanceof TooLarge
          ? `the value is too large: a secret may have at most ${secretBytes} bytes`
          : `${file ?? 'standard input'} cannot be read: ${error.message}`,
      )
    },
  )
  return file === undefined ? textOf(bytes).replace(/\r?\n$/, '') : textOf(bytes)
}

/** An environment variable holds text. Other bytes would be altered on the way, and the secret would be wrong. */
function textOf(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    throw new CommandFailure(
      'the value is not valid UTF-8: encode it first, for example with base64',
    )
  }
}

/** On a terminal the value is not shown while it is typed. */
async function askFor(name: string): Promise<string> {
  process.stderr.write(`value of ${name}: `)
  const output = new Writable({ write: (_chunk, _encoding, done) => done() })
  const terminal = createInterface({ input: process.stdin, output, terminal: true })
  try {
    return await terminal.question('')
  } finally {
    terminal.close()
    process.stderr.write('\n')
  }
}

const remarks: { readonly [standing in Secret['standing']]: string } = {
  current: '',
  former: ' (old key: re-encryption pending)',
  next: ' (not yet used by this agent: give it the current key file)',
  unknown: ' (cannot be decrypted on this node: give it the current key file)',
}

function showSecrets(secrets: readonly Secret[], folder: string | undefined): string {
  if (secrets.length === 0 && folder !== undefined) return `no secrets in ${folder}\n`
  if (secrets.length === 0) return 'no secrets\n'
  const rows = secrets.map(({ name, node, at, key, standing }) => [
    name,
    clockTime(at),
    node,
    key + remarks[standing],
  ])
  return table(['SECRET', 'UPDATED', 'NODE', 'KEY'], rows)
}
