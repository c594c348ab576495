/** How the nodes reach each other: `mesh paths`, and a column of `nodes`. */
import type { NetworkMap, NodePath } from '../api/network-map.ts'
import type { Node } from '../api/nodes.ts'
import type { Client } from '../client/client.ts'
import { ignoreStatus } from '../client/failure.ts'
import { describeWay, mainWay, namesIn, notesOn, sortPaths } from '../client/path-words.ts'
import { type CommonOptions, print, printJson } from './command.ts'
import { table } from './text/table.ts'

export async function showPaths(client: Client, { json }: CommonOptions): Promise<void> {
  const map = await client.get<NetworkMap>('/v1/network', { probe: true })
  if (json) return printJson(map)
  const nameOf = namesIn(map.nodes)
  const rows = sortPaths(map.paths, nameOf).map(({ from, to, agent, tunnel }) => [
    ...[from, to].map(nameOf),
    ...[agent, tunnel].map((way) => describeWay(way, nameOf)),
  ])
  print(rows.length === 0 ? 'no other live node\n' : table(['FROM', 'TO', 'AGENTS', 'MESH'], rows))
  for (const note of notesOn(map)) print(`${note}\n`)
}

/**
 * Returns by node how the asked agent reaches it. Undefined if no path has a tunnel or a relay. An older agent does not
 * tell that, and a token for some folders may not ask.
 */
export async function pathCells(
  client: Client,
  nodes: readonly Node[],
): Promise<Map<string, string> | undefined> {
  const asked = client.get<{ items: NodePath[] }>('/v1/network/paths')
  const items = (await asked.catch(ignoreStatus(403, 404)))?.items ?? []
  const isOfNote = ({ agent, tunnel }: NodePath) => tunnel !== undefined || agent.kind === 'relayed'
  const hasRelays = items.length > 0 && nodes.some(({ relays }) => relays !== undefined)
  if (!hasRelays && !items.some(isOfNote)) return undefined
  const nameOf = namesIn(nodes)
  return new Map(items.map((path) => [path.to, describeWay(mainWay(path), nameOf)]))
}
