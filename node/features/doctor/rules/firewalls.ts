/** These rules judge the connections along the paths of tasks, and name the firewalls that can be in the way. */
import { named } from '../../../base/named.ts'
import { isUnanswered } from '../../../cluster/network/knock.ts'
import {
  type Connection,
  type Facts,
  type Finding,
  type Firewall,
  nameOf,
  type Patient,
  type Target,
} from './facts.ts'
import { living, problem } from './rule.ts'

type Hook = Firewall['hook']

interface Failure {
  /** The node whose firewall is suspected. */
  readonly at: Patient
  readonly hook: Hook
  readonly path: string
  readonly isOnPlainNetwork: boolean
}

const manual = 'docs/operations/firewalls.md'
const interfaces = ['starling+', 'stv+', 'docker0']
const targetNames: { readonly [kind in Target['kind']]: string } = {
  'host-port': 'a host port',
  instance: 'an instance',
  service: 'the virtual IPs',
  dns: 'the cluster DNS',
}

/** The findings of other rules that a firewall on their node can cause. */
const hooksByCause: { readonly [cause: string]: readonly Hook[] } = {
  'port-closed': ['input'],
  'partly-reachable': ['input'],
  'task-ports-closed': ['input'],
  'mesh-no-path': ['input', 'output'],
  'service-addresses-blocked': ['input', 'output'],
  'dns-blocked': ['input', 'output'],
}

export function withFirewall(finding: Finding, { nodes }: Facts): Finding {
  const hooks = hooksByCause[finding.cause]
  const node = hooks && nodes.find((each) => each.checkup && nameOf(each) === finding.node)
  return node
    ? { ...finding, say: finding.say + describe(node, firewallsAt(node, hooks)) }
    : finding
}

export function blockedPaths(facts: Facts): Finding[] {
  const nodes = new Map(living(facts).map((node) => [node.id, node]))
  const failures = [...nodes.values()].flatMap((from) =>
    (from.checkup?.connections ?? []).flatMap((each) => {
      const to = nodes.get(each.nodeId)
      if (each.result === 'open' || to === undefined || isExplained(each, from, to, facts))
        return []
      return [locate(each, from, to)]
    }),
  )
  return [...Map.groupBy(failures, ({ at }) => at)].map(([node, all]) => {
    const firewalls = firewallsAt(
      node,
      all.map(({ hook }) => hook),
    )
    const paths = [...new Set(all.map(({ path }) => path))]
    const say = `New connections fail ${named(paths)}.${describe(node, firewalls)}`
    return {
      ...problem('path-blocked', say, remedy(node, all, firewalls, facts)),
      node: nameOf(node),
    }
  })
}

/** Whether another finding has the cause of this failure. */
function isExplained(
  failed: Connection,
  from: Patient,
  to: Patient,
  { paths = [] }: Facts,
): boolean {
  const { connections = [], knocks, dns } = from.checkup!
  if (from === to) return failed.target.kind !== 'host-port' && dns?.answers === false
  if (failed.from !== undefined)
    return connections.some(
      (each) => !each.from && each.target.host === failed.target.host && each.result !== 'open',
    )
  if (to.body?.mesh?.serves !== undefined)
    return paths.some(
      (each) => each.from === from.id && each.to === to.id && each.tunnel?.kind === 'none',
    )
  const knock = knocks.find(({ nodeId }) => nodeId === to.id)
  return knock?.agent !== 'open' || isUnanswered(knock.task)
}

function locate({ from: instance, target }: Connection, from: Patient, to: Patient): Failure {
  const source = instance === undefined ? nameOf(from) : `instances on ${nameOf(from)}`
  const path = `from ${source} to ${targetNames[target.kind]} of ${nameOf(to)} (${target.host}:${target.port})`
  const hook = target.kind === 'host-port' ? 'input' : 'forward'
  if (instance !== undefined)
    return { at: from, hook: from === to ? hook : 'forward', path, isOnPlainNetwork: false }
  const isOnPlainNetwork = to.body?.mesh?.serves === undefined
  const isAtSource =
    firewallsAt(to, [hook]).length === 0 && firewallsAt(from, ['output']).length > 0
  return isAtSource
    ? { at: from, hook: 'output', path, isOnPlainNetwork }
    : { at: to, hook, path, isOnPlainNetwork }
}

function firewallsAt({ checkup }: Patient, hooks: readonly Hook[]): Firewall[] {
  return (checkup?.firewalls ?? []).filter(({ hook }) => hooks.includes(hook))
}

function describe(node: Patient, firewalls: readonly Firewall[]): string {
  const names = new Set(
    firewalls.map(({ kind, table }) => (table ? `the nftables table ${table}` : kind)),
  )
  return names.size === 0
    ? ''
    : ` On ${nameOf(node)} these packets are filtered by ${[...names].join(' and ')}.`
}

function remedy(
  node: Patient,
  failures: readonly Failure[],
  firewalls: readonly Firewall[],
  { mesh }: Facts,
): string {
  if (failures.some(({ isOnPlainNetwork }) => isOnPlainNetwork))
    return `Let all machines of the cluster reach each other's task ports (${manual}).`
  if (firewalls.length === 0)
    return `No firewall was found on ${nameOf(node)}. Check \`nft list ruleset\`, \`ip rule\` and any VPN (${manual}).`
  const commands = [
    ...new Set(firewalls.flatMap((each) => commandsFor(each, mesh?.isOn === true))),
  ].join('; ')
  const range =
    mesh?.isOn && mesh.tunnel === 'none' ? ` Without a tunnel, also accept ${mesh.cidr}.` : ''
  return `On ${nameOf(node)}, run \`${commands}\`.${range} The permanent rules are in ${manual}.`
}

function commandsFor({ kind, hook, table, chain }: Firewall, hasMesh: boolean): string[] {
  const [way, side] = hook === 'output' ? ['out', 'o'] : ['in', 'i']
  if (kind === 'firewalld')
    return [
      'firewall-cmd --permanent --zone=trusted --add-interface=starling+ --add-interface=stv+',
      'firewall-cmd --reload',
    ]
  if (kind === 'ufw')
    return interfaces.map(
      (name) => `ufw ${hook === 'forward' ? 'route ' : ''}allow ${way} on ${name}`,
    )
  if (kind === 'iptables')
    return interfaces.map((name) => `iptables -I ${hook.toUpperCase()} -${side} ${name} -j ACCEPT`)
  // The names come from another node, and end up in a shell.
  const place = `${table} ${chain}`.replace(/[^\w ./-]/g, '')
  const matches = interfaces.map((name) => `${side}ifname "${name.replace('+', '*')}"`)
  // Replies from outside and published ports need these. Without the mesh, the last two would open private ports.
  if (hook === 'forward') matches.push('ct state established,related')
  if (hook === 'forward' && hasMesh)
    matches.push('oifname "stv*" ct status dnat', 'oifname "docker0" ct status dnat')
  return matches.map((match) => `nft 'insert rule ${place} ${match} accept'`)
}
