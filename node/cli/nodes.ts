/** What the nodes have, how they are and who watches them, and taking one out of use. */

import { Argument, type Command, InvalidArgumentError } from 'commander'
import { amountOf } from '../../protocol/records/job/device-amounts.ts'
import type { LabelChanges } from '../../protocol/records/node.ts'
import type { Watcher } from '../api/cluster/watchers.ts'
import type { Cluster } from '../api/cluster.ts'
import type { Node } from '../api/nodes.ts'
import type { Volume } from '../api/volumes.ts'
import { conditionsIn } from '../base/conditions.ts'
import { named } from '../base/named.ts'
import { printable } from '../base/printable.ts'
import type { Client } from '../client/client.ts'
import { sayQuorum } from '../client/quorum-words.ts'
import { compactBytes, compactCores } from '../client/units.ts'
import { type CommonOptions, print, printJson, reading, talking } from './command.ts'
import { isConfirmed } from './confirm.ts'
import { pathOf } from './names.ts'
import { pathCells } from './paths.ts'
import { stateCell } from './text/colour.ts'
import { showKeys } from './text/keys.ts'
import { clockTime, table } from './text/table.ts'
import { addWaiting, type WaitOptions, waitUntilDrained, whySharedStays } from './wait.ts'

const actions = ['certificates', 'lock', 'unlock', 'revoke', 'forget'] as const

const actionsHelp = `
Actions:
  certificates   list who has admitted each node, and the nodes that were revoked
  lock, unlock   set whether a node needs a certificate in addition to the cluster key
  revoke         remove nodes permanently, and rotate the cluster key
  forget         stop looking for a lost node, and remove it from the voters`

export function addNodes(program: Command): void {
  reading(program, 'nodes', 'List nodes with their allocated and total resources')
    .addArgument(new Argument('[action]').choices(actions))
    .argument('[nodes...]', 'the nodes to revoke or forget')
    .option('-y, --yes', 'revoke or forget without confirmation')
    .addHelpText('after', actionsHelp)
    .act(
      async (
        client,
        action: (typeof actions)[number] | undefined,
        nodes: string[],
        options: ForgetOptions,
      ) => {
        if (action !== undefined) return await act(client, action, nodes, options)
        const items = await client.list<Node>('/v1/nodes')
        if (options.json) printJson({ items })
        else
          print(
            showNodes(items, await pathCells(client, items)) +
              showConditions(items) +
              showKeys(items),
          )
      },
    )
  reading(program, 'watchers <node>', 'Show which nodes probe a node, and their results').act(
    async (client, node: string, options: CommonOptions) => {
      const path = `${pathOf('nodes', node)}/watchers`
      const { items } = (await client.get(path)) as { items: Watcher[] }
      if (options.json) printJson({ items })
      else print(showWatchers(items))
    },
  )
  addWaiting(
    talking(program, 'drain <nodes...>', 'Move all work off nodes, and mark them unschedulable'),
    'wait until the nodes are empty',
  )
    .option('--off', 'end the drain, and make the nodes schedulable')
    .option(
      '--deadline <duration>',
      'after this time, stop all remaining instances, including batch jobs',
    )
    .option('--move-volumes', 'also move persistent volumes, with their instances')
    .act(async (client, nodes: string[], options: DrainOptions) => {
      const { deadline } = options
      const moveVolumes = options.moveVolumes && { moveVolumes: true }
      const draining = options.off !== true
      const body = { draining, ...(deadline !== undefined && { deadline }), ...moveVolumes }
      for (const node of nodes) {
        await client.post(`${pathOf('nodes', node)}/drain`, body)
        print(`${node} ${options.off ? 'is schedulable again' : 'is draining'}\n`)
        if (draining) print(await whatStaysOn(client, node, Boolean(moveVolumes)))
      }
      if (!options.wait || options.off) return
      for (const node of nodes) await waitUntilDrained(client, node, options.timeout)
    })
  addCordon(program, 'cordon', 'Mark nodes unschedulable, and keep their instances')
  addCordon(program, 'uncordon', 'Mark nodes schedulable again')
  talking(program, 'label <node> <changes...>', 'Set or remove the labels of a node').act(
    async (client, node: string, changes: string[]) => {
      const body = readLabels(changes)
      const path = `${pathOf('nodes', node)}/labels`
      await client.post(path, body)
      print(`${node} labelled; instances whose constraints no longer match will move\n`)
    },
  )
}

async function act(
  client: Client,
  action: (typeof actions)[number],
  nodes: string[],
  options: ForgetOptions,
) {
  if (action === 'forget') return await forget(client, nodes, options)
  const { lockCluster, revokeNodes, showCertificates } = await import('./access/keyring.ts')
  if (action === 'revoke') return await revokeNodes(client, nodes, options)
  if (nodes.length > 0)
    throw new InvalidArgumentError(`${action} applies to the whole cluster, and takes no node`)
  if (action === 'certificates') return await showCertificates(client, options)
  await lockCluster(client, action === 'lock', options)
}

async function forget(client: Client, nodes: string[], { yes }: ForgetOptions) {
  if (nodes.length === 0) throw new InvalidArgumentError('name a node: starling nodes forget NODE')
  const names = nodes.join(', ')
  const effect =
    `${names} will no longer count towards the quorum of singletons and quorum writes. ` +
    'Do this only if its machine is off or destroyed: ' +
    'if it still runs, a singleton may run twice, and quorum writes may be lost.\n'
  if (!yes && !(await isConfirmed(effect, `Forget ${names}?`))) return
  for (const node of nodes) {
    await client.post(`${pathOf('nodes', node)}/forget`)
    print(`${node} forgotten\n`)
  }
  const { quorum } = await client.get<Cluster>('/v1/cluster')
  if (quorum?.waitsFor) process.stderr.write(`Quorum: ${printable(sayQuorum(quorum))}.\n`)
}

function addCordon(program: Command, verb: 'cordon' | 'uncordon', description: string): void {
  talking(program, `${verb} <nodes...>`, description).act(async (client, nodes: string[]) => {
    const body = { cordoned: verb === 'cordon' }
    const outcome = body.cordoned ? 'cordoned; existing instances keep running' : 'uncordoned'
    for (const node of nodes) {
      await client.post(`${pathOf('nodes', node)}/cordon`, body)
      print(`${node} ${outcome}\n`)
    }
  })
}

/** `disk=ssd` sets a label, and `disk-` takes it away. */
function readLabels(changes: readonly string[]): LabelChanges {
  return Object.fromEntries(
    changes.map((change) => {
      const at = change.indexOf('=')
      if (at > 0) return [change.slice(0, at), change.slice(at + 1)]
      if (at < 0 && change.length > 1 && change.endsWith('-')) return [change.slice(0, -1), null]
      throw new InvalidArgumentError(
        `"${change}" is not a label: write KEY=VALUE, or KEY- to remove it`,
      )
    }),
  )
}

interface ForgetOptions extends CommonOptions {
  yes?: boolean
}

/** Instances do not leave their volumes. */
async function whatStaysOn(client: Client, node: string, moveVolumes: boolean): Promise<string> {
  const { id } = await client.get<Node>(pathOf('nodes', node))
  const volumes = await client.list<Volume>('/v1/volumes')
  const isHeld = (each: Volume) => each.nodeId === id && each.state === 'in-use' && !each.isOfNode
  const held = volumes.filter(isHeld)
  const shared = held.filter(({ isShared }) => isShared).map(whySharedStays)
  const own = moveVolumes ? [] : held.filter(({ isShared }) => !isShared)
  const slots = [...new Set(own.map(({ job, slot }) => `${job}/${slot}`))]
  const stays = slots.length === 1 ? 'stays on the node with its' : 'stay on the node with their'
  const advice = `use \`starling drain ${node} --move-volumes\` to move them`
  const lines =
    slots.length === 0 ? shared : [`${named(slots)} ${stays} volumes; ${advice}`, ...shared]
  return lines.map((line) => `${line}\n`).join('')
}

interface DrainOptions extends CommonOptions, WaitOptions {
  moveVolumes?: boolean
  off?: boolean
  deadline?: string
}

function showNodes(nodes: readonly Node[], paths: ReadonlyMap<string, string> | undefined): string {
  const hasDevices = nodes.some((node) => showDevices(node) !== '')
  const amounts = ['CPU', 'MEMORY', ...(hasDevices ? ['DEVICES'] : [])]
  const hasCommits = nodes.some((node) => node.commit !== undefined)
  const program = ['VERSION', ...(hasCommits ? ['COMMIT'] : [])]
  const place = ['ADDRESS', ...(paths ? ['PATH'] : [])]
  const heads = ['NAME', 'STATE', ...place, ...amounts, 'RUNTIMES', 'LABELS', ...program, 'ID']
  const rows = nodes.map((node) => [
    node.name,
    showState(node),
    node.address || '-',
    ...(paths ? [paths.get(node.id) ?? '-'] : []),
    `${compactCores(node.committed.cpu)}/${compactCores(node.capacity.cpu)}` +
      (node.realCpu ? ` on ${compactCores(node.realCpu)}` : ''),
    `${compactBytes(node.committed.memory)}/${compactBytes(node.capacity.memory)}`,
    ...(hasDevices ? [showDevices(node) || '-'] : []),
    node.runtimes.join(',') || 'none',
    Object.entries(node.labels)
      .map(([key, value]) => `${key}=${value}`)
      .join(',') || '-',
    node.version || '-',
    ...(hasCommits ? [node.commit ?? '-'] : []),
    node.id.slice(-shortId),
  ])
  return table(heads, rows)
}

function showDevices({ capacity, committed }: Node): string {
  const taken = { ...committed.devices, gpu: committed.gpu }
  return Object.entries({ gpu: capacity.gpu, ...capacity.devices })
    .filter(([, count]) => count > 0)
    .map(([kind, count]) => `${kind}=${amountOf(taken, kind)}/${count}`)
    .join(',')
}

/** All ids begin alike, and so the end of one is shown. The agent takes it for the whole id. */
const shortId = 8

function showState({ state, draining, cordoned, awayUntil, revoked }: Node) {
  if (revoked) return stateCell('left', 'revoked')
  if (state === 'down' && awayUntil !== undefined && awayUntil > Date.now())
    return stateCell('suspect', `away until ${clockTime(awayUntil).slice(11)}`)
  if (cordoned) return stateCell('draining', `${state}, cordoned`)
  return draining ? stateCell('draining', `${state}, draining`) : stateCell(state)
}

function showWatchers(watchers: readonly Watcher[]): string {
  if (watchers.length === 0) return 'a node that is down is not probed\n'
  const seconds = (ms: number | undefined) =>
    ms === undefined ? '-' : `${(ms / 1000).toFixed(1)}s`
  const rows = watchers.map(({ node, state, silentMs, deadInMs }) => [
    node,
    state ?? 'unknown',
    seconds(silentMs),
    seconds(deadInMs),
  ])
  return table(['WATCHER', 'STATE', 'SILENT FOR', 'DOWN IN'], rows)
}

/** Only of nodes that are alive: what the others said last may no longer be true. */
function showConditions(nodes: readonly Node[]): string {
  const living = nodes.filter(({ state }) => state === 'alive')
  const shared = [...Map.groupBy(living, ({ name }) => name)].filter(([, same]) => same.length > 1)
  const lines = [
    ...living.flatMap((node) =>
      conditionsIn(node).map(({ code, message }) => `${node.name}: ${message} [${code}]\n`),
    ),
    ...shared.map(
      ([name, same]) =>
        `${name}: ${same.length} nodes have this name; give each its own with --name\n`,
    ),
  ]
  return lines.length === 0 ? '' : `\n${lines.join('')}`
}
