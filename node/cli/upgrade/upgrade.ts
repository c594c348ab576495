/** `upgrade` takes the agents of the cluster to a version, and shows how far they are. */

import { type Command, InvalidArgumentError } from 'commander'
import { check } from '../../../protocol/base/schema.ts'
import { releaseVersion } from '../../../protocol/records/upgrade.ts'
import { named } from '../../base/named.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import { compactDuration } from '../../client/units.ts'
import type { UpgradeStatus } from '../../features/upgrade/status.ts'
import { type CommonOptions, print, printJson, reading, readNumber } from '../command.ts'
import { isConfirmed } from '../confirm.ts'
import { stateCell } from '../text/colour.ts'
import { table } from '../text/table.ts'
import { waitFor } from '../wait.ts'
import { pushRelease, readRelease } from './release.ts'

const path = '/v1/upgrade'

interface Options extends CommonOptions {
  readonly from?: string
  readonly canary?: string
  readonly canaryOnly?: boolean
  readonly parallel?: number
  readonly watch?: string
  readonly timeout?: string
  readonly dryRun?: boolean
  readonly detach?: boolean
  readonly yes?: boolean
  readonly cancel?: boolean
  readonly wait?: boolean
}

export function addUpgrade(program: Command): void {
  reading(program, 'upgrade [version]', 'Upgrade all agents, or show the progress of an upgrade')
    .option(
      '--from <DIR|URL>',
      'where the release is; not needed for a version that the nodes have',
    )
    .option('--canary <node>', 'the node to upgrade first (default: one with few tasks)')
    .option('--canary-only', 'upgrade only the canary')
    .option('--watch <duration>', 'how long the canary must stay healthy (default: 1m)')
    .option('--parallel <count>', 'nodes at a time after the canary (default: 1)', readNumber)
    .option('--timeout <duration>', 'how long a new agent may take to start (default: 20s)')
    .option('--dry-run', 'only show the plan')
    .option('--detach', 'do not wait for completion')
    .option('-y, --yes', 'begin without confirmation')
    .option('--wait', 'without a version: wait for the running upgrade')
    .option('--cancel', 'upgrade no further nodes')
    .act(async (client, version: string | undefined, options: Options) => {
      if (options.cancel) return show(await client.delete<UpgradeStatus>(path), options)
      if (version !== undefined) return begin(client, readVersion(version), options)
      if (options.from !== undefined)
        throw new InvalidArgumentError('a version is required: starling upgrade VERSION --from …')
      return options.wait
        ? follow(client, options)
        : show(await client.get<UpgradeStatus>(path), options)
    })
}

function readVersion(given: string): string {
  const version = given.replace(/^v/, '')
  if (check(releaseVersion, version).ok) return version
  throw new InvalidArgumentError(
    `${given} is not a version such as 1.2.3. A package is upgraded by \`starling install NAME --upgrade\``,
  )
}

async function begin(client: Client, version: string, options: Options): Promise<void> {
  const { from, canary, canaryOnly, parallel, watch, timeout } = options
  const isUrl = /^https?:\/\//.test(from ?? '')
  const local = from === undefined || isUrl ? [] : await readRelease(from, version)
  const wish = { version, canary, canaryOnly, parallel, watch, timeout, ...(isUrl && { from }) }
  const post = async (some: typeof local, dryRun: boolean) => {
    const files = Object.fromEntries(some.map(({ arch, sha256 }) => [arch, { sha256 }]))
    const body = { ...wish, files, dryRun }
    return await client.post<UpgradeStatus>(path, body)
  }
  const plan = await post(local, true)
  if (options.json && (options.dryRun || plan.upgrade === null)) return printJson(plan)
  if (plan.upgrade === null) return print(nothingToDo(version, plan))
  if (options.dryRun) return print(planText(plan))
  if (options.yes) process.stderr.write(planText(plan))
  else if (!(await isConfirmed(planText(plan), 'Begin?'))) return
  const needed = local.filter(({ arch }) => plan.nodes.some((node) => node.arch === arch))
  await pushRelease(client, needed)
  const begun = await post(needed, false)
  if (options.detach) show(begun, options)
  else await follow(client, options)
}

function nothingToDo(version: string, { nodes }: UpgradeStatus): string {
  const others = nodes.filter((node) => node.version !== version).map(nameOf)
  if (others.length === 0) return `all nodes run ${version}\n`
  return (
    `all nodes run ${version}, except those that are down: ${named(others)}. If an agent does not start, run\n` +
    `/opt/starling/${version}/bin/starling-service use on its machine, or the same in /usr/lib/starling\n`
  )
}

function planText({ upgrade, nodes }: UpgradeStatus): string {
  const { version, parallel, watchMs } = upgrade!
  const canary = nodes.find(({ isCanary }) => isCanary)!
  const others = nodes.filter(({ step, isCanary }) => step === 'waiting' && !isCanary)
  const left = nodes.filter(({ step }) => step === 'manual' || step === 'down')
  const lines = [
    `${canary.name} is upgraded from ${canary.version} to ${version} first, ` +
      `and is rolled back unless it stays healthy for ${compactDuration(watchMs)}.`,
    ...(others.length > 0
      ? [`The others (${named(others.map(nameOf))}) follow, ${parallel} at a time.`]
      : []),
    ...[...Map.groupBy(left, ({ reason }) => reason)].map(
      ([reason, some]) => `Skipped: ${named(some.map(nameOf))} (${reason}).`,
    ),
    ...(left.some(({ step }) => step === 'down') ? [lostSingleton] : []),
    'Tasks keep running. The API of each agent is unavailable for a few seconds.',
  ]
  return `${lines.join('\n')}\n`
}

const lostSingleton =
  'If a node went down with a singleton, the upgrade can stop that for a minute. ' +
  'Bring the node back first, or use `starling nodes forget` if it is permanently gone.'

const nameOf = ({ name }: { readonly name: string }) => name

/** Fails unless the upgrade is complete. The agent that is asked is replaced too, and is waited for then. */
async function follow(client: Client, options: Options): Promise<void> {
  const look = async () => {
    const status = await client.get<UpgradeStatus>(path)
    if (status.upgrade === null) throw new CommandFailure('no upgrade found')
    const isBusy = status.nodes.some(({ step }) => step === 'trying')
    const { state, summary: text } = status.upgrade
    return { text, isDone: state !== 'running' && (state === 'failed' || !isBusy), status }
  }
  const goesOn = 'the upgrade continues: `starling upgrade` shows it, and --cancel ends it'
  const never = () => new CommandFailure(goesOn)
  const { status } = await waitFor(look, Number.POSITIVE_INFINITY, never, goesOn)
  const { state, version } = status.upgrade!
  if (options.json) printJson(status)
  else print(nodeTable(status))
  if (state === 'complete') return
  throw new CommandFailure(`the upgrade to ${version} has not reached all nodes`, nextSteps(status))
}

function nextSteps({ upgrade, nodes }: UpgradeStatus): string[] {
  const failure = nodes.find(({ step }) => step === 'failed')
  const isMixed = nodes.some(({ step }) => step === 'done')
  const old = (failure ?? nodes.find(({ step }) => step !== 'done'))?.version
  return [
    ...(failure ? [`\`journalctl -u starling\` on ${failure.name} has the log`] : []),
    `\`starling upgrade ${upgrade!.version} --from …\` tries the remaining nodes again`,
    ...(isMixed ? [`\`starling upgrade ${old}\` rolls the others back`] : []),
  ]
}

function show(status: UpgradeStatus, { json }: Options): void {
  if (json) return printJson(status)
  const { summary = 'no upgrades', state = 'complete' } = status.upgrade ?? {}
  print(`${summary}\n\n${nodeTable(status)}`)
  if (state !== 'running' && state !== 'complete') print(`\n${nextSteps(status).join('\n')}\n`)
}

function nodeTable({ nodes }: UpgradeStatus): string {
  const rows = nodes.map(({ name, version, step, reason, arch, isCanary }) => [
    ...[name, version || '-', stateCell(step ?? '-')],
    reason ?? (arch === undefined ? 'manual upgrade required' : isCanary ? 'canary' : ''),
  ])
  return table(['NODE', 'VERSION', 'STEP', 'NOTE'], rows)
}
