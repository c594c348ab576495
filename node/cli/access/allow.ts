/**
 * `allow`: lets containers on this machine use host paths, without a restart of its agent. It writes into the agent's
 * data directory, so a token of the cluster is not enough.
 */
import { access, constants } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { Command } from 'commander'
import {
  isInside,
  pathOf as pathOfEntry,
  readOnlyMark,
} from '../../../protocol/placement/fit/policy/paths.ts'
import { all, type Policy } from '../../../protocol/records/policy.ts'
import type { ShownSetting } from '../../agent/settings-route.ts'
import type { Cluster } from '../../api/cluster.ts'
import type { Node } from '../../api/nodes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import {
  allowedPathsMax,
  hostPathsWith,
  readAllowedPaths,
  writeAllowedPaths,
} from '../../tasks/runtime/policy/allowed-paths.ts'
import { guardedPaths } from '../../tasks/runtime/policy/guarded-paths.ts'
import { type CommonOptions, clientOf, print, printJson, reading } from '../command.ts'
import { pathOf } from '../names.ts'
import { table } from '../text/table.ts'
import { waitFor } from '../wait.ts'

interface Options extends CommonOptions {
  readonly revoke?: boolean
  readonly data?: string
}

/** The agent whose paths are meant. */
interface Local {
  readonly data: string
  /** The entries of its `--host-paths`. They are not known without an answer of the agent. */
  readonly fixed: readonly string[]
  /** Undefined with `--data`, for which the agent need not run. */
  readonly policy?: () => Promise<Policy>
}

const examples = `
  starling allow                        list the host paths that this node allows
  starling allow /srv/shop ./conf:ro    allow these, the second one only for reading
  starling allow --revoke /srv/shop     running tasks keep the path until they stop
`

/** The agent reads the file every five seconds. */
const appliedWithinMs = 60_000

export function addAllow(program: Command): void {
  reading(program, 'allow [paths...]', 'Allow containers on this machine to mount host paths')
    .option('--revoke', 'revoke the paths instead')
    .option('--data <DIR>', "the agent's data directory, if the agent does not run")
    .addHelpText('after', examples)
    .action(async (paths: string[], options: Options, command: Command) => {
      if (options.revoke && paths.length === 0)
        throw new CommandFailure('name the paths, as in `starling allow --revoke /srv/shop`')
      const local =
        options.data === undefined
          ? await agentHere(clientOf(options, command))
          : await agentIn(resolve(options.data))
      if (paths.length > 0) await change(local, paths.map(toEntry), options.revoke ?? false)
      show(local, options)
    })
}

function toEntry(given: string): string {
  const path = pathOfEntry(given)
  if (path === '' || /:rw$/.test(path))
    throw new CommandFailure(`${JSON.stringify(given)} must be PATH, or PATH${readOnlyMark}`)
  return resolve(path) + given.slice(path.length)
}

async function agentIn(data: string): Promise<Local> {
  await access(join(data, 'identity.key'))
    .then(() => access(data, constants.W_OK))
    .catch(() => {
      throw new CommandFailure(`${data} is not a writable data directory of an agent`, [
        "run `starling allow` on the machine of the node, as root or as the agent's user",
      ])
    })
  return { data, fixed: [] }
}

async function agentHere(client: Client): Promise<Local> {
  const [{ self, name }, { items }] = await Promise.all([
    client.get<Cluster>('/v1/cluster'),
    client.get<{ items: ShownSetting[] }>('/v1/settings'),
  ])
  const setting = (wanted: string): string => items.find((it) => it.name === wanted)?.value ?? ''
  const { data } = await agentIn(setting('data'))
  // Another machine may have an agent with the same directory.
  const { loadIdentity } = await import('../../cluster/identity/identity.ts')
  if ((await loadIdentity(data)).self !== self)
    throw new CommandFailure(`the node ${name} is not on this machine, so nothing was changed`, [
      'run `starling allow` on the machine of the node',
    ])
  return {
    data,
    fixed: setting('host-paths')
      .split(', ')
      .filter((entry) => entry.startsWith('/') || entry === all),
    policy: async () => (await client.get<Node>(pathOf('nodes', self))).policy ?? {},
  }
}

async function change(local: Local, entries: readonly string[], revokes: boolean): Promise<void> {
  const before = readAllowedPaths(local.data)
  const isNamed = (entry: string, among: readonly string[]): boolean =>
    among.map(pathOfEntry).includes(pathOfEntry(entry))
  const unknown = revokes ? entries.find((entry) => !isNamed(entry, before)) : undefined
  if (unknown !== undefined)
    throw new CommandFailure(`${unknown} was not allowed by this command, so nothing was changed`, [
      "`starling allow` lists the paths; those of --host-paths are in the agent's settings",
    ])
  const others = before.filter((entry) => !isNamed(entry, entries))
  const after = revokes ? others : [...others, ...new Set(entries)]
  if (!revokes && hostPathsWith({}, [...local.fixed, ...after]) === undefined)
    throw new CommandFailure(
      `a node allows at most ${allowedPathsMax} paths of 8 KiB in all: allow a directory above them instead`,
    )
  if (!revokes) await warnOfGuarded(local, entries)
  await writeAllowedPaths(local.data, after)
  const gone = before.filter((entry) => !after.includes(entry) && !local.fixed.includes(entry))
  if (local.policy !== undefined) await untilApplied(local.policy, after, gone)
}

async function warnOfGuarded({ data }: Local, entries: readonly string[]): Promise<void> {
  const guarded = await guardedPaths([data])
  for (const path of entries.map(pathOfEntry))
    if (guarded.some((each) => isInside(each, path)))
      process.stderr.write(`warning: ${path} can give any job control of this machine\n`)
}

async function untilApplied(
  policy: () => Promise<Policy>,
  allowed: readonly string[],
  gone: readonly string[],
): Promise<void> {
  const look = async () => {
    const entries = (await policy())['host-paths'] ?? []
    const has = (entry: string): boolean => entries.includes(entry)
    return {
      text: 'waiting for the agent to apply the change',
      isDone: allowed.every(has) && !gone.some(has),
    }
  }
  const late = (passed: string): CommandFailure =>
    new CommandFailure(`the change is stored, but the agent has not applied it after ${passed}`, [
      "check the agent's log; an older release needs --host-paths instead",
    ])
  await waitFor(look, appliedWithinMs, late)
}

function show({ data, fixed }: Local, { json }: Options): void {
  const itemsOf = (entries: readonly string[], from: string) =>
    entries.map((entry) => ({
      path: pathOfEntry(entry),
      readOnly: entry.endsWith(readOnlyMark),
      from,
    }))
  const items = [...itemsOf(fixed, '--host-paths'), ...itemsOf(readAllowedPaths(data), 'allow')]
  const rows = items.map(({ path, readOnly, from }) => [path, readOnly ? 'read' : 'write', from])
  if (json) printJson({ items })
  else if (rows.length === 0) print('no host paths are allowed besides the default ones\n')
  else print(table(['PATH', 'ACCESS', 'FROM'], rows))
}
