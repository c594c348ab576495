/** These rules judge who reaches whom: why a node is down, and where a firewall is in the way. */
import { named } from '../../../base/named.ts'
import { isUnanswered } from '../../../cluster/network/knock.ts'
import { listenedOn } from '../../../cluster/network/wire/address.ts'
import { type Facts, type Finding, type Knock, nameOf, type Patient } from './facts.ts'
import { forEach, living, problem, type Rule, warning } from './rule.ts'

const down = ({ nodes }: Facts) =>
  nodes.filter(({ state, isForgotten }) => state === 'down' && !isForgotten)

type Heard = readonly (Knock & { from: string })[]

export const reachRules: readonly Rule[] = [reachability, forEach(living, silence)]

/** The knocks and the names are indexed first, because a cluster can have thousands of nodes. */
function reachability(facts: Facts): Finding[] {
  const all = facts.nodes.flatMap((node) =>
    (node.checkup?.knocks ?? []).map((knock) => ({ ...knock, from: nameOf(node) })),
  )
  const byTarget = Map.groupBy(all, ({ nodeId }) => nodeId)
  const byName = Map.groupBy(living(facts), nameOf)
  // Older agents also knock at a node that uses relays.
  const at = ({ id, body }: Patient) => (body?.relays ? [] : (byTarget.get(id) ?? []))
  return [
    forEach(
      down,
      (node, name) =>
        newIdentity(node, name, byName.get(name) ?? []) ?? whyDown(node, name, at(node)),
    ),
    forEach(living, (node, name) => agentPort(node, name, at(node))),
    forEach(living, (node, name) => taskPorts(node, name, at(node))),
  ].flatMap((rule) => rule(facts))
}

function silence(node: Patient, name: string): Finding | undefined {
  if (node.silence === undefined) return undefined
  return problem(
    'no-answer',
    `${name} is alive, but did not respond to the diagnostics request: ${node.silence}.`,
    'Check its log, and whether it is overloaded, ' +
      'out of file descriptors or has just died. If not, compare the MTUs of the links.',
  )
}

function placeOf({ body }: Patient): string {
  const [first] = listenedOn(body?.addresses ?? [])
  return first === undefined ? 'its address' : `${first.host}:${first.port}`
}

function openPort(node: Patient): string {
  return `Let all machines of the cluster reach ${placeOf(node)} by TCP (docs/operations/firewalls.md).`
}

function newIdentity(node: Patient, name: string, namesakes: Patient[]): Finding | undefined {
  if (namesakes.length === 0) return undefined
  if (!namesakes.some((other) => placeOf(other) === placeOf(node)))
    return warning(
      'replaced',
      `The former ${name} at ${placeOf(node)} is down, and another machine has its name.`,
      `If the old machine is permanently lost, run \`starling nodes forget ${node.id}\`.`,
    )
  return warning(
    'new-identity',
    `${name} has come back with a new identity, so its data directory was emptied or replaced.`,
    `Start it with its old --data to get its volumes back, or run \`starling nodes forget ${node.id}\`.`,
  )
}

function whyDown(node: Patient, name: string, knocks: Heard): Finding {
  const place = placeOf(node)
  if (knocks.length === 0)
    return problem('down', `${name} is down.`, 'Run `starling doctor` on its machine.')
  if (knocks.some(({ agent }) => agent === 'open'))
    return problem(
      'agent-silent',
      `${name} is down, although ${place} accepts connections. Its agent hangs, or is refused by the cluster.`,
      'Run `starling doctor` on its machine. If it gets no answer, check whether a disk hangs, or restart the agent.',
    )
  if (knocks.some(({ agent }) => agent === 'refused'))
    return problem(
      'agent-ended',
      `${name} is down. Its machine is on, but nothing listens at ${place}.`,
      'Start its agent. `starling doctor` on its machine says why the agent exited.',
    )
  if (knocks.some(({ task }) => !isUnanswered(task)))
    return problem(
      'port-closed',
      `${name} is down. Its machine is on, but a firewall drops what is sent to ${place}.`,
      openPort(node),
    )
  return problem(
    'machine-silent',
    `${name} is down, and its machine is unreachable.`,
    `Switch it on, or check its network and its firewall. If it is lost, run \`starling nodes forget ${name}\`.`,
  )
}

/** Such a node lives on the links that it has opened itself, or that are older than the firewall. */
function agentPort(node: Patient, name: string, knocks: Heard): Finding | undefined {
  if (node.silence !== undefined) return undefined
  const failed = knocks.filter(({ agent }) => agent !== 'open').map(({ from }) => from)
  if (failed.length === 0) return undefined
  const say = `${named(failed)} cannot connect to ${name} at ${placeOf(node)}`
  if (failed.length < knocks.length)
    return problem(
      'partly-reachable',
      `${say}, but others can.`,
      `Check the routes and firewalls between them. ${openPort(node)}`,
    )
  if (node.checkup?.hasItsAddress === false)
    return problem(
      'wrong-address',
      `${say}, and its machine does not have that address.`,
      'Start its agent with an --advertise that the others reach, or forward that address to it.',
    )
  return problem(
    'port-closed',
    `${say}, so a connection that breaks may not be restored.`,
    openPort(node),
  )
}

function taskPorts(node: Patient, name: string, knocks: Heard): Finding | undefined {
  // On the mesh these ports are closed on purpose.
  if (node.checkup === undefined || node.body?.mesh?.serves !== undefined) return undefined
  const [first, last] = node.checkup.taskPorts as [number, number]
  const failed = knocks
    .filter(({ taskPort }) => first <= taskPort && taskPort <= last)
    .filter(({ agent, task }) => agent === 'open' && isUnanswered(task))
  if (failed.length === 0) return undefined
  const who = named(failed.map(({ from }) => from))
  return problem(
    'task-ports-closed',
    `${who} can reach the agent of ${name}, but not port ${failed[0]!.taskPort}, which is for its tasks.`,
    `Let all machines of the cluster reach its ports ${first} to ${last} (docs/operations/firewalls.md).`,
  )
}
