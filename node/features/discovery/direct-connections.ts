/**
 * Finds this machine's TCP connections to the mesh addresses of nodes that are down. Clients of data services connect
 * to single instances, and a tunnel drops packets for a dead peer without an error. So they would wait for minutes.
 */
import { LruMap } from 'toad-cache'
import { blockAround } from '../../../protocol/records/mesh-range.ts'
import { fieldsOf, type PassedOn } from './kernel-connections.ts'
import type { Instance, NameTable } from './table.ts'

const blocksMax = 10_000

export class DirectConnections {
  #ownAddress: string | undefined
  #listed: NameTable['nodes'] = {}
  /** By block: the port that is probed, and a filter for all sockets to the block. */
  readonly #down = new LruMap<Instance & PassedOn>(blocksMax)

  update({ self = '', nodes }: Pick<NameTable, 'self' | 'nodes'>): void {
    for (const [node, { meshHost, agent }] of Object.entries(this.#listed)) {
      if (Object.hasOwn(nodes, node) || meshHost === undefined || agent === undefined) continue
      const block = blockAround(meshHost)
      this.#down.set(block, { node, host: meshHost, port: agent.port, name: `dst ${block}` })
    }
    for (const { meshHost } of Object.values(nodes))
      if (meshHost !== undefined) this.#down.delete(blockAround(meshHost))
    this.#listed = nodes
    this.#ownAddress = nodes[self]?.meshHost
  }

  /** Returns one entry for each node. Probes do not count, or each would cause the next. */
  toDownNodes(tracked: string): (Instance & PassedOn)[] {
    if (this.#down.size === 0 || this.#ownAddress === undefined) return []
    const found = new Set<Instance & PassedOn>()
    for (const line of tracked.split('\n')) {
      if (!/ (ESTABLISHED|SYN_SENT) /.test(line)) continue
      const [source, destination, , port] = fieldsOf(line)
      // `ss` cannot end the sockets of containers, which have other addresses.
      const down = source === this.#ownAddress && this.#down.get(blockAround(destination!))
      if (down && down.port !== Number(port)) found.add(down)
    }
    return [...found]
  }
}
