/**
 * Docker creates our bridge and attaches containers, but does not notice if that is undone. So we remember its ports.
 * A bridge comes back only while one of them exists, because Docker may remove an empty one.
 */
import type { Change, ListedLink, Listing, NetworkSpec } from './network-changes.ts'

export class BridgePorts {
  /** By the index of a link, its bridge as it was last seen. */
  #bridges = new Map<number, ListedLink>()

  changesFor(spec: NetworkSpec, { links }: Listing): Change[] {
    const ours = new Set(spec.links.flatMap(({ name, bridgeFlags }) => (bridgeFlags ? name : [])))
    const before = this.#bridges
    const commands = new Map<string, string>()
    this.#bridges = new Map()
    for (const { ifindex, ifname, master } of links.values()) {
      const bridge = master === undefined ? before.get(ifindex) : links.get(master)
      if (bridge === undefined || !ours.has(bridge.ifname)) continue
      this.#bridges.set(ifindex, bridge)
      const { ifname: name, address } = bridge
      if (!links.has(name))
        commands.set(`link add name ${name} address ${address} type bridge`, name)
      if (master === undefined) commands.set(`link set dev ${ifname} master ${name}`, name)
    }
    return [...commands].map(([command, name]) => ({ what: `ports of ${name}`, command }))
  }
}
