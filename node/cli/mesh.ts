/** `mesh`: shows the private network of the cluster, and switches it on or off. */
import { Argument, type Command, Option } from 'commander'
import { meshDefaults, type TunnelKind, tunnelKinds } from '../../protocol/records/mesh.ts'
import type { MeshStatus } from '../api/mesh-status.ts'
import type { Written } from '../api/shapes.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { describeMesh, describeMeshNode, describeSetting } from '../client/mesh-words.ts'
import { type CommonOptions, print, printJson, reading, readNumber } from './command.ts'
import { showPaths } from './paths.ts'
import { table } from './text/table.ts'
import { addWaiting, defaultTimeoutMs, type WaitOptions, waitFor } from './wait.ts'

interface MeshOptions extends CommonOptions, WaitOptions {
  cidr?: string
  mtu?: number
  tunnel?: TunnelKind
  force?: boolean
}

const examples = `
  starling mesh                     the setting, each node's block, and how far a change is
  starling mesh on --wait           sets up tunnels, and then replaces the instances one by one
  starling mesh on --tunnel none    for one node or a flat network: the same addresses, not encrypted
  starling mesh off
  starling mesh paths               tests how up to 32 nodes reach each other
`

export function addMesh(program: Command): void {
  const mesh = reading(program, 'mesh', 'Show, enable or disable the private network of the nodes')
    .addArgument(
      new Argument('[action]').choices(['status', 'on', 'off', 'paths']).default('status'),
    )
    .option(
      '--cidr <range>',
      `the range of addresses (at first: ${meshDefaults.cidr} if that is free)`,
    )
    .option('--mtu <bytes>', `the MTU of the tunnels (at first: ${meshDefaults.mtu})`, readNumber)
    .addOption(
      new Option('--tunnel <kind>', `the tunnel (at first: ${meshDefaults.tunnel})`).choices(
        tunnelKinds,
      ),
    )
    .option('--force', 'do it although some nodes cannot run it, or are cut off behind NAT')
  addWaiting(mesh, 'wait until all instances have their new addresses')
    .addHelpText('after', examples)
    .act(async (client, action: string, options: MeshOptions) => {
      const { cidr, mtu, tunnel, force } = options
      if (action !== 'on' && (cidr ?? mtu ?? tunnel) !== undefined)
        throw new CommandFailure('--cidr, --mtu and --tunnel go with `starling mesh on`')
      if (force && action !== 'on' && action !== 'off')
        throw new CommandFailure('--force goes with `starling mesh on` or `off`')
      if (action === 'paths') return await showPaths(client, options)
      if (action !== 'status') return await switchTo(action === 'on', client, options)
      if (options.wait) await waitUntilSettled(client, options)
      show(await client.get<MeshStatus>('/v1/mesh'), options)
    })
}

async function switchTo(on: boolean, client: Client, options: MeshOptions): Promise<void> {
  const { cidr, mtu, tunnel, force, json, wait } = options
  const body = { on, cidr, mtu, tunnel, force }
  const written = await client.put<Written>('/v1/mesh', body)
  if (wait) await waitUntilSettled(client, options)
  if (json) return printJson(written)
  const status = await client.get<MeshStatus>('/v1/mesh')
  print(`${describeMesh(status)}\n`)
  if (!isSettled(status)) print('`starling mesh --wait` follows the change\n')
}

/** A batch keeps its mesh address until it ends, and nobody waits for that. */
function isSettled({ state, instances }: MeshStatus): boolean {
  return state !== 'starting' && instances.outdated === 0
}

async function waitUntilSettled(client: Client, { timeout }: WaitOptions): Promise<void> {
  let job: string | undefined
  const look = async () => {
    const status = await client.get<MeshStatus>('/v1/mesh')
    job = status.outdatedJobs[0]
    return { text: describeMesh(status), isDone: isSettled(status) && !status.instances.starting }
  }
  await waitFor(look, timeout ?? defaultTimeoutMs, (passed) => {
    const hint =
      job === undefined
        ? '`starling mesh` shows the nodes that it waits for'
        : `run \`starling why ${job}\` for details`
    return new CommandFailure(`the change of the mesh is not complete after ${passed}`, [hint])
  })
}

function show(status: MeshStatus, { json }: CommonOptions): void {
  if (json) return printJson(status)
  print(`${describeMesh(status)}\n`)
  if (status.state !== 'off') print(`${describeSetting(status)}\n`)
  const rows = status.nodes.map((node) => [node.name, node.block ?? '-', describeMeshNode(node)])
  print(`\n${table(['NODE', 'BLOCK', 'STATE'], rows)}`)
}
