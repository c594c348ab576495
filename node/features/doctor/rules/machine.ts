/** These rules judge each living node by what it tells of its own machine. */

import type { Condition } from '../../../../protocol/records/condition.ts'
import { observedConditions } from '../../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../../protocol/records/node-conditions.ts'
import { conditionsIn, conditionsOfNode, mergeConditions } from '../../../base/conditions.ts'
import { judgeCondition, judgeTaskCondition } from './conditions.ts'
import type { Finding, Patient } from './facts.ts'
import { forEach, living, problem, type Rule, warning } from './rule.ts'

export const machineRules: readonly Rule[] = [conditions, tasks, names, portRanges].map((judge) =>
  forEach(living, judge),
)

/** A new agent waits up to 10 s for the others before it serves names, and a busy machine needs as long again. */
const namesStartMs = 20_000

function conditions(node: Patient, name: string): Finding[] {
  return conditionsOf(node).map((condition) => judgeCondition(name, condition))
}

/** The checkup is newer than the node's record. */
function conditionsOf(node: Patient): Condition[] {
  return mergeConditions(conditionsIn(node.checkup ?? {}), conditionsOfNode(node))
}

function tasks({ checkup }: Patient, name: string): Finding[] {
  return (checkup?.tasks ?? []).flatMap((task) =>
    observedConditions(task).map((condition) => judgeTaskCondition(task, name, condition)),
  )
}

function names(node: Patient, name: string): Finding | undefined {
  if (node.checkup === undefined || node.checkup.upMs < namesStartMs) return undefined
  const { namesLack, dns } = node.checkup
  const { code } = nodeConditions.noServiceAddresses
  if (namesLack !== undefined && !conditionsOf(node).some((each) => each.code === code))
    return warning(
      code,
      `Service discovery is unavailable on ${name}: ${namesLack}.`,
      'Run its agent as root on Linux, with ip, nsenter and unshare. Or start it with --service-discovery off.',
    )
  if (dns === undefined) return undefined
  if (!dns.answers && !dns.isReached)
    return problem(
      'service-addresses-blocked',
      `Programs on ${name} cannot reach the virtual IPs of services, such as ${dns.address}.`,
      `Check whether \`ip route get ${dns.address}\` names the interface starling0, ` +
        'and whether a firewall drops the packets.',
    )
  if (!dns.answers)
    return problem(
      'dns-blocked',
      `The cluster's DNS on ${name} accepts connections at ${dns.address}, but does not answer by UDP.`,
      `Let its firewall pass UDP to port 53 of ${dns.address}.`,
    )
  if (dns.upstream) return undefined
  return warning(
    'dns-upstream',
    `The DNS servers of ${name} do not answer, so its tasks cannot resolve names outside the cluster.`,
    'Correct its /etc/resolv.conf, or let it reach the servers that are named there.',
  )
}

function portRanges({ checkup }: Patient, name: string): Finding | undefined {
  if (checkup?.outgoingPorts === undefined) return undefined
  const [first, last] = checkup.taskPorts as [number, number]
  const [from, to] = checkup.outgoingPorts as [number, number]
  if (to < first || last < from) return undefined
  return warning(
    'ports-overlap',
    `${name} uses the ports ${from} to ${to} for outgoing connections, so a task may find its own port taken.`,
    `Add ${first}-${last} to its sysctl net.ipv4.ip_local_reserved_ports, or choose other --ports.`,
  )
}
