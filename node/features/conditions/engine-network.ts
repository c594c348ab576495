/** Tells whether the machine still has what the Docker engine has set up for the network of containers. */

import { readFile } from 'node:fs/promises'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { run } from '../../base/run.ts'
import type { EngineBridge } from '../../tasks/runtime/runtime.ts'
import { conditions } from './conditions.ts'

export class EngineNetwork {
  /** An engine in another network namespace has a bridge that this agent never sees. */
  #hasSeenBridge = false

  async conditions({ name, hasRules }: EngineBridge): Promise<Condition[]> {
    const devices = await readFile('/proc/net/dev', 'latin1')
    if (!devices.split('\n').some((line) => line.trim().startsWith(`${name}:`))) {
      const message = `the bridge ${name} of the Docker engine is gone, so containers have no network`
      return this.#hasSeenBridge ? [raise(conditions.engineBridgeMissing, message)] : []
    }
    this.#hasSeenBridge = true
    if (!hasRules) return []
    const found: Condition[] = []
    // In the usual case this is the only program that an idle node starts for the engine.
    const usesIptables = await jumpsToDocker().catch(() => false)
    if (!usesIptables && (await areRulesMissing())) {
      const message =
        'the firewall rules of the Docker engine are gone, so containers cannot publish ports'
      found.push(raise(conditions.engineRulesMissing, message))
    }
    if ((await readFile('/proc/sys/net/ipv4/ip_forward', 'latin1')).trim() === '0') {
      const message = "IP forwarding is off, so other machines cannot reach this node's containers"
      found.push(raise(conditions.forwardingOff, message))
    }
    if (!usesIptables && (await isForwardingBlocked(name))) {
      const message = `the firewall drops packets from ${name}, so containers reach neither DNS nor services`
      found.push(raise(conditions.forwardingBlocked, message))
    }
    return found
  }
}

/** With its nftables backend, Docker adds no exception to the FORWARD chain of iptables, which ufw sets to drop. */
async function isForwardingBlocked(bridge: string): Promise<boolean> {
  const tables = await run(['nft', 'list', 'tables', 'ip']).catch(() => '')
  if (!tables.includes('table ip docker-bridges')) return false
  const rules = (await run(['iptables', '-w', '2', '-S']).catch(() => '')).split('\n')
  // An exception may also go by the source address, or by a mark.
  const mayAccept = (rule: string): boolean =>
    /^-A \S*forward/i.test(rule) &&
    rule.endsWith(' -j ACCEPT') &&
    (rule.includes(` -i ${bridge} `) ||
      (!rule.includes(` -o ${bridge} `) && / (--mark|-s) /.test(rule)))
  return rules.includes('-P FORWARD DROP') && !rules.some(mayAccept)
}

/** The rules may be in nftables or in the legacy tables. False unless every place could be read. */
async function areRulesMissing(): Promise<boolean> {
  const legacyTables = await readFile('/proc/net/ip_tables_names', 'latin1').catch(() => '')
  try {
    if (await areInNftables()) return false
    if (!/^nat$/m.test(legacyTables)) return true
    return !(await areInIptables('iptables-legacy'))
  } catch {
    return false
  }
}

async function areInNftables(): Promise<boolean> {
  const chains = await run(['nft', 'list', 'chains', 'ip']).catch(() => undefined)
  if (chains === undefined) return await areInIptables('iptables')
  if (chains.includes('table ip docker-bridges')) return true
  const nat = chains.split(/^table /m).find((table) => table.startsWith('ip nat '))
  if (!nat?.includes('chain PREROUTING ')) return false
  return await jumpsToDocker()
}

async function jumpsToDocker(): Promise<boolean> {
  return (await run(['nft', 'list', 'chain', 'ip', 'nat', 'PREROUTING'])).includes('jump DOCKER')
}

async function areInIptables(program: string): Promise<boolean> {
  return (await run([program, '-w', '2', '-t', 'nat', '-S', 'PREROUTING'])).includes('-j DOCKER')
}
