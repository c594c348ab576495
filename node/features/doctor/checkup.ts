/** An agent examines its own machine, and knocks at other nodes. It measures, and judges nothing. */

import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { ClusterView, NodeView } from '../../../protocol/contract/view.ts'
import { rangeOf } from '../../../protocol/discovery/address-range.ts'
import { type Condition, conditionOf } from '../../../protocol/records/condition.ts'
import type { Backend } from '../../api/backend.ts'
import { conditionsOfNode, messagesOf } from '../../base/conditions.ts'
import { knock, knockAtAgent } from '../../cluster/network/knock.ts'
import { isLoopback } from '../../http/auth.ts'
import { usualPorts } from '../../tasks/runtime/ports.ts'
import { runningTasks } from '../../tasks/usage/own-usage.ts'
import type { IngressSettings } from '../ingress/settings.ts'
import { isAnswered, knockMs } from './connections/probe.ts'
import {
  type Checkup,
  checkupConditionsMax,
  examinedMax,
  type Knock,
  tasksToldMax,
} from './rules/facts.ts'

export interface OwnSettings {
  readonly ports: readonly [number, number] | undefined
  readonly names: 'auto' | 'off'
  readonly ingress: IngressSettings | undefined
}

export async function checkUp(backend: Backend, settings: OwnSettings): Promise<Checkup> {
  const view = backend.view()
  const taskPorts = settings.ports ?? usualPorts
  const { servicePath = 'host-ports', servicePathReason } = backend.servicePath?.() ?? {}
  const others = toKnockAt(view).filter(({ id }) => id !== view.self)
  const { testConnections } = await import('./connections/connections.ts')
  const { findFirewalls } = await import('./connections/firewalls.ts')
  const [knocks, dns, outgoingPorts, connections, firewalls] = await Promise.all([
    Promise.all(others.map((node) => knockAt(node, taskPorts[1]))),
    servicePath === 'host-ports'
      ? undefined
      : askDns(rangeOf(view.nodeBody(view.self) ?? {}).resolver),
    readOutgoingPorts(taskPorts),
    testConnections(backend, taskPorts, byUrgency(view)),
    findFirewalls(),
  ])
  const conditions = backend.conditions('admin').slice(0, checkupConditionsMax)
  const apartMs = view.apartMs()
  return {
    troubles: messagesOf(conditions),
    conditions,
    tasks: tasksWithConditions(view),
    digest: view.digest(),
    apartMs: Number.isFinite(apartMs) ? Math.max(0, Math.round(apartMs)) : null,
    upMs: Math.round(performance.now()),
    config: { ...backend.config },
    hasItsAddress: hasAddress(view.node(view.self)?.body, conditions),
    taskPorts: [...taskPorts],
    ...(outgoingPorts && { outgoingPorts }),
    ...(settings.names === 'auto' && servicePathReason && { namesLack: servicePathReason }),
    ...(dns && { dns }),
    knocks,
    connections,
    firewalls,
  }
}

/**
 * Nodes that look ill come first. All agents choose the same ones while they agree on the members, so in a large
 * cluster those that are examined knock at each other.
 */
export function byUrgency(view: ClusterView): NodeView[] {
  const isWell = (node: NodeView) => node.state === 'alive' && conditionsOfNode(node).length === 0
  const members = view.nodes().filter(({ state, isRevoked }) => state !== 'left' && !isRevoked)
  return members.sort((a, b) => Number(isWell(a)) - Number(isWell(b)))
}

/** Nodes that are down get half of the places at most, so that they do not hide a firewall among the others. */
function toKnockAt(view: ClusterView): NodeView[] {
  // The address of a node that uses relays leads nowhere, or to a stranger.
  const known = byUrgency(view).filter(({ body }) => body !== undefined && !body.relays)
  const down = known.filter(({ state }) => !isPresent(state)).slice(0, examinedMax / 2)
  return [...down, ...known.filter(({ state }) => isPresent(state))].slice(0, examinedMax)
}

async function knockAt({ id, body }: NodeView, taskPort: number): Promise<Knock> {
  const [agent, task] = await Promise.all([
    knockAtAgent(body!.addresses, knockMs),
    knock({ host: body!.host, port: taskPort }, knockMs),
  ])
  return { nodeId: id, agent, taskPort, task }
}

async function askDns(address: string): Promise<NonNullable<Checkup['dns']>> {
  const [knocked, answers, upstream] = await Promise.all([
    knock({ host: address, port: 53 }, knockMs),
    isAnswered('starling', address),
    isAnswered('starling.invalid'),
  ])
  return { address, isReached: knocked === 'open', answers, upstream }
}

function tasksWithConditions(view: ClusterView): NonNullable<Checkup['tasks']> {
  const all = runningTasks(view).flatMap(
    ({ allocation: { job, id }, task: { name, conditions } }) =>
      conditions === undefined ? [] : [{ job, allocation: id, task: name, conditions }],
  )
  return all.slice(0, tasksToldMax)
}

/** A name is not looked for. */
function hasAddress(node: NodeView['body'], conditions: readonly Condition[]): boolean {
  if (node === undefined || !isIP(node.host) || isLoopback(node.host)) return true
  return node.bindHost === undefined && conditionOf({ conditions }, 'address-gone') === undefined
}

async function readOutgoingPorts([first, last]: readonly [number, number]) {
  const read = (name: string) => readFile(`/proc/sys/net/ipv4/${name}`, 'utf8').catch(() => '')
  const numbers = (text: string) => (text.match(/\d+/g) ?? []).map(Number)
  const reserved = (await read('ip_local_reserved_ports')).split(',').map(numbers)
  if (reserved.some((range) => range[0]! <= first && last <= range.at(-1)!)) return undefined
  const range = numbers(await read('ip_local_port_range'))
  return range.length === 2 ? range : undefined
}
