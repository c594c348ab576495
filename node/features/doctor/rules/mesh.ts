/** These rules judge the mesh: its start, its tunnels, and what is open to the internet without it. */
import { isIP } from 'node:net'
import ipaddr from 'ipaddr.js'
import { conditionOf } from '../../../../protocol/records/condition.ts'
import { describeLacks, lacksFor } from '../../../../protocol/records/mesh.ts'
import type { NodePath } from '../../../api/network-map.ts'
import { named } from '../../../base/named.ts'
import { type Facts, findingsMax, nameOf } from './facts.ts'
import { type Findings, forEach, living, problem, type Rule, warning } from './rule.ts'

/** Tunnels usually come up within a few seconds. */
const startMs = 30_000

export const meshRules: readonly Rule[] = [unableNodes, lateStart, noPaths, mtuFaults, openPorts]

/** An agent that knows the mesh reports this as a condition of its own. */
function unableNodes(facts: Facts): Findings {
  const { mesh } = facts
  if (!mesh?.isOn) return []
  return forEach(living, ({ body }, name) => {
    const lacks = body === undefined ? [] : lacksFor(body.mesh, mesh.tunnel)
    if (lacks.length === 0 || conditionOf(body!, 'mesh-unavailable')) return undefined
    return problem(
      'mesh-unavailable',
      `${name} lacks ${describeLacks(lacks)}, so it is not on the mesh and takes no job that has ports.`,
      'Install what is missing, or drain the node.',
    )
  })(facts)
}

function lateStart({ mesh, nodes }: Facts): Findings {
  const awaited = new Set(mesh?.awaited)
  if (mesh === undefined || awaited.size === 0 || mesh.ageMs < startMs) return []
  const names = named(nodes.filter(({ id }) => awaited.has(id)).map(nameOf))
  return problem(
    'mesh-starting',
    `The mesh is waiting for the tunnels of ${names}, and new jobs with ports do not start until then.`,
    mesh.isForced
      ? 'It stops waiting 30 s after --force. Repair those nodes, or they take no job that has ports.'
      : 'Repair or stop those nodes. Or run `starling mesh on --force`, or `starling mesh off`.',
  )
}

function noPaths(facts: Facts): Findings {
  const todo =
    facts.mesh?.tunnel === 'none'
      ? 'Without a tunnel the nodes must be in one network that passes any source address. Or use WireGuard.'
      : "Let the nodes reach each other's mesh ports, or those of a relay (docs/operations/firewalls.md)."
  return byTarget(facts, ({ tunnel }) => tunnel?.kind === 'none').map(({ node, from }) => ({
    ...problem('mesh-no-path', `Tasks on ${from} cannot reach those on ${node}.`, todo),
    node,
  }))
}

function mtuFaults(facts: Facts): Findings {
  return byTarget(facts, ({ tunnel }) => tunnel?.isMtuFaulty === true).map(({ node, from }) => ({
    ...problem(
      'mesh-mtu',
      `Packets of ${facts.mesh?.mtu} bytes from ${from} do not reach ${node}, although small ones do.`,
      'Lower the MTU with `starling mesh on --mtu`.',
    ),
    node,
  }))
}

/** Returns the nodes to which such paths lead, each with the names of the nodes from which they do. */
function byTarget(facts: Facts, isWanted: (path: NodePath) => boolean) {
  const names = new Map(living(facts).map((node) => [node.id, nameOf(node)]))
  const paths = (facts.paths ?? []).filter(
    (path) => isWanted(path) && names.has(path.from) && names.has(path.to),
  )
  return [...Map.groupBy(paths, ({ to }) => to)].slice(0, findingsMax).map(([to, all]) => ({
    node: names.get(to)!,
    from: named(all.map(({ from }) => names.get(from)!)),
  }))
}

const privateRanges = ['private', 'carrierGradeNat', 'loopback', 'linkLocal', 'uniqueLocal']

/** A host name is not looked up. */
function isPublic(host = ''): boolean {
  return isIP(host) !== 0 && !privateRanges.includes(ipaddr.process(host.split('%')[0]!).range())
}

function openPorts(facts: Facts): Findings {
  if (facts.mesh?.isOn) return []
  const nodes = living(facts).filter(
    ({ id, body }) => facts.unpublished?.has(id) && isPublic(body?.host),
  )
  if (nodes.length === 0) return []
  const names = named(nodes.map(nameOf))
  const jobs = [...new Set(nodes.flatMap(({ id }) => facts.unpublished!.get(id)!))].sort()
  return warning(
    'public-task-ports',
    `Ports of ${named(jobs)} are not published, but listen on the public address of ${names}.`,
    'Run `starling mesh on`, which closes them, unless a firewall does that already.',
  )
}
