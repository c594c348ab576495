/**
 * Removes Docker's port forwards to our former containers. A saved ruleset brings them back, and Docker cannot delete
 * a rule that `nft` has reloaded. Such a rule takes the port from the next container, or exposes the next holder of the
 * address. Where a rule is missing, Docker's userland proxy forwards the port.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { blockAround } from '../../../protocol/records/mesh-range.ts'
import type { Reconciler } from './item.ts'
import { changeRules, rulesIn } from './listed-rules.ts'

export interface EnginePortsItem {
  readonly kind: 'engine-ports'
  /** Only forwards into this block of the mesh are examined. */
  readonly block: string
  /** Those that belong to instances, such as `tcp 8080 10.112.3.2`. */
  readonly forwards: readonly string[]
}

const engineMs = 2000

export const enginePorts: Reconciler<EnginePortsItem> = {
  follows: (topic) => topic === 'all' || topic === 'table ip nat',

  async reconcile({ wanted, repaired }) {
    const stale = ((await rulesIn('ip nat DOCKER')) ?? []).filter(({ text }) => {
      const [, protocol, port, address] =
        /\b(tcp|udp) dport (\d+) .*dnat to ([\d.]+):/.exec(text) ?? []
      if (address === undefined || blockAround(address) !== wanted.block) return false
      return !wanted.forwards.includes(`${protocol} ${port} ${address}`)
    })
    if (stale.length === 0) return
    // Docker may be about to delete the rules of a container that has just ended.
    await sleep(engineMs)
    const left = new Set((await rulesIn('ip nat DOCKER'))?.map((it) => it.text + it.removal))
    const removals = stale.flatMap(({ text, removal }) => (left.has(text + removal) ? removal : []))
    if (await changeRules(removals)) repaired('port forwards to former containers')
  },
}
