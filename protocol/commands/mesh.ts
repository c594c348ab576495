/** The command that switches the mesh on or off. What it does not name stays as it was. */
import { check } from '../base/schema.ts'
import { isSameContent, type Value } from '../base/value.ts'
import type { Problem } from '../contract/request.ts'
import { rangeOf } from '../discovery/address-range.ts'
import { rangeProblem } from '../mesh/range.ts'
import { ownRulesTerm, withOwnRules } from '../network-policy/own-rules.ts'
import { meshKey } from '../placement/state/mesh.ts'
import { kinds } from '../records/kinds.ts'
import {
  describeLacks,
  lacksFor,
  type MeshBody,
  meshDefaults,
  meshSchema,
} from '../records/mesh.ts'
import { blockCount, overlaps, parseRange } from '../records/mesh-range.ts'
import type { NodeBody } from '../records/node.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'

export const meshRules: Rules<'set-mesh'> = {
  'set-mesh': { decide: setMesh, keysOf: () => [meshKey] },
}

const namedMax = 5

function setMesh(command: CommandOf<'set-mesh'>, facts: Facts): Outcome {
  const held = kinds.mesh.read(facts.record(meshKey)?.body ?? null)
  const accepted = { created: held === undefined && command.isOn, id: 'mesh', version: null }
  if (held === undefined && !command.isOn) return { accepted }
  const checked = check(meshSchema, settingAfter(command, held, facts))
  if (!checked.ok)
    return { problem: { ...refusal('invalid', 'the mesh is not valid'), issues: checked.issues } }
  const setting = checked.value
  const body = setting as unknown as Value
  if (held !== undefined && isSameContent(held as unknown as Value, body))
    return { accepted, confirm: [meshKey] }
  const problem =
    (setting.isOn ? problemOfOn(setting, held, facts) : problemOfOff(facts)) ??
    (command.isForced ? undefined : problemBehindNat(setting, held, facts))
  if (problem !== undefined) return { problem }
  return { writes: [{ key: meshKey, body }], accepted: () => accepted }
}

function settingAfter(
  { isOn, cidr, mtu, tunnel, isForced }: CommandOf<'set-mesh'>,
  held: MeshBody | undefined,
  facts: Facts,
): object {
  const { isForced: wasForced, ...before } = held ?? { ...meshDefaults, isForced: false }
  if (!isOn) return { ...before, isOn }
  return {
    ...before,
    isOn,
    cidr: cidr ?? before.cidr,
    mtu: mtu ?? before.mtu,
    tunnel: tunnel ?? before.tunnel,
    since: held?.isOn ? held.since : facts.stamp(),
    ...((isForced || (wasForced && held?.isOn)) && { isForced: true }),
  }
}

function problemOfOn(
  setting: MeshBody,
  held: MeshBody | undefined,
  facts: Facts,
): Problem | undefined {
  const nodes = liveNodes(facts)
  const isInUse = held !== undefined && (held.isOn || facts.meshUse().meshed > 0)
  if (isInUse && held.cidr !== setting.cidr) {
    const cure = 'run `starling mesh off`, and wait until no instance has a mesh address'
    return refusal('exists', `the range ${held.cidr} is in use: to change it, ${cure}`)
  }
  const detail =
    (isInUse ? undefined : (rangeProblem(setting.cidr) ?? clashOf(setting.cidr, nodes))) ??
    (setting.isForced ? undefined : (unableNodes(setting, nodes) ?? sharedMachine(nodes)))
  return detail === undefined ? undefined : refusal('invalid', detail)
}

/** Without the mesh no node could enforce them, so their jobs would run nowhere. */
function problemOfOff(facts: Facts): Problem | undefined {
  const restrictions = [
    ...facts
      .keys(kinds.isolation.prefix)
      .map((key) => `the isolation of the folder ${kinds.isolation.idsOf(key)[0]}`),
    ...facts
      .keys(kinds.networkPolicy.prefix)
      .map((key) => `the network policy ${kinds.networkPolicy.idsOf(key).join('/')}`),
    ...facts
      .index(withOwnRules)
      .idsWith(ownRulesTerm)
      .map((job) => `the \`network\` of the job ${job}`),
  ]
  if (restrictions.length === 0) return undefined
  return refusal('exists', `network policies need the mesh: first remove ${some(restrictions)}`)
}

/** Only WireGuard carries the traffic of tasks to nodes that others cannot dial. */
function problemBehindNat(
  setting: MeshBody,
  held: MeshBody | undefined,
  facts: Facts,
): Problem | undefined {
  const wasCarried = held?.isOn === true && held.tunnel === 'wireguard'
  const wasFlat = held?.isOn === true && held.tunnel === 'none'
  const cutsOff = setting.isOn ? setting.tunnel === 'none' && !wasFlat : wasCarried
  const names = cutsOff ? liveNodes(facts).flatMap(({ name, relays }) => (relays ? name : [])) : []
  if (names.length === 0) return undefined
  return refusal(
    'invalid',
    `without WireGuard nobody would reach the services on the nodes behind NAT: ${some(names.sort())}. ` +
      'Drain them and use --force, or keep the tunnel',
  )
}

function liveNodes(facts: Facts): NodeBody[] {
  return facts
    .keys(kinds.node.prefix)
    .filter((key) => facts.isPresent(kinds.node.idsOf(key)[0]))
    .flatMap((key) => kinds.node.read(facts.record(key)!.body) ?? [])
}

/** Returns why the range does not suit these nodes. */
function clashOf(cidr: string, nodes: readonly NodeBody[]): string | undefined {
  const range = parseRange(cidr)!
  const cure = 'choose another range with --cidr of `starling mesh on`'
  const isInRange = (other: string): boolean => {
    const parsed = parseRange(other)
    return parsed !== undefined && overlaps(range, parsed)
  }
  for (const node of nodes) {
    const services = node.serviceCidr ?? rangeOf({}).cidr
    if (isInRange(services))
      return `${cidr} overlaps the range of the services, ${services}: ${cure}`
    const listed = node.addresses.map((address) => address.split('/')[2])
    const address = [node.host, node.bindHost, ...listed].find((each) => isInRange(`${each}/32`))
    if (address !== undefined)
      return `${cidr} contains ${address}, an address of the node ${node.name}: ${cure}`
  }
  if (blockCount(range) >= nodes.length) return undefined
  return `${cidr} has room for ${blockCount(range)} of the ${nodes.length} nodes, which need a /24 each: ${cure}`
}

function unableNodes({ tunnel }: MeshBody, nodes: readonly NodeBody[]): string | undefined {
  const unable = nodes.flatMap(({ name, mesh }) => {
    const lacks = lacksFor(mesh, tunnel)
    return lacks.length === 0 ? [] : `${name} lacks ${describeLacks(lacks)}`
  })
  if (unable.length === 0) return undefined
  return (
    `some nodes cannot run the mesh: ${some(unable.sort())}. ` +
    'With --force they take no job that has ports, and their tasks cannot reach other instances'
  )
}

/** Nodes behind different NATs may have the same private address. */
function sharedMachine(nodes: readonly NodeBody[]): string | undefined {
  const dialable = nodes.filter(({ relays }) => relays === undefined)
  const machines = Map.groupBy(dialable, ({ host, bindHost }) => `${host} ${bindHost}`)
  const shared = [...machines.values()].find((group) => group.length > 1)
  if (shared === undefined) return undefined
  const names = some(shared.map(({ name }) => name).sort())
  return `a machine runs the mesh for only one agent, and these have the address ${shared[0]!.host}: ${names}`
}

function some(all: readonly string[]): string {
  const more = all.length > namedMax ? `; and ${all.length - namedMax} more` : ''
  return `${all.slice(0, namedMax).join('; ')}${more}`
}
