/** These rules judge the nodes that others cannot dial. */
import { nodeConditions } from '../../../../protocol/records/node-conditions.ts'
import { named } from '../../../base/named.ts'
import { type Facts, type Finding, nameOf, type Patient } from './facts.ts'
import { type Findings, forEach, living, problem, type Rule, warning } from './rule.ts'

const relayed = (facts: Facts): Patient[] => living(facts).filter(({ body }) => body?.relays)

export const relayRules: readonly Rule[] = [fewRelays, withoutMesh, forEach(relayed, wrongAddress)]

function has({ body }: Patient, { code }: { readonly code: string }): boolean {
  return body?.conditions?.some((each) => each.code === code) ?? false
}

const addRelay =
  'Add a node that all others can dial, or forward the agent port to one. It must not run with --relay off.'

function fewRelays(facts: Facts): Findings {
  const alive = new Map(living(facts).map((node) => [node.id, nameOf(node)]))
  const relaysOf = ({ body }: Patient) => body!.relays!.flatMap((id) => alive.get(id) ?? [])
  const few = relayed(facts).filter(
    (node) => relaysOf(node).length < 2 && !has(node, nodeConditions.noRelay),
  )
  return [...Map.groupBy(few, (node) => relaysOf(node)[0])].map(([relay, nodes]) => {
    const names = named(nodes.map(nameOf))
    if (relay === undefined)
      return problem('no-relay', `No node relays for ${names}, which others cannot dial.`, addRelay)
    const say = `${relay} is the only relay for ${names}, so its loss would cause a network partition.`
    return warning('single-relay', say, addRelay)
  })
}

/** Relays carry only the traffic of agents. */
function withoutMesh(facts: Facts): Findings {
  const nodes = relayed(facts).filter(
    (node) => node.body!.mesh?.serves === undefined && !has(node, nodeConditions.notDialable),
  )
  if (nodes.length === 0) return []
  return warning(
    'behind-nat',
    `Tasks on ${named(nodes.map(nameOf))} are behind NAT, so nodes in other networks cannot reach their services.`,
    'Run `starling mesh on`, or keep services that others call off these nodes.',
  )
}

function wrongAddress(node: Patient, name: string): Finding | undefined {
  if (node.checkup?.hasItsAddress !== false || !has(node, nodeConditions.notDialable))
    return undefined
  return problem(
    'wrong-address',
    `Other nodes cannot connect to ${name} at ${node.body!.host}, and its machine does not have that address.`,
    'Start its agent with an --advertise that the others reach, or forward that address to it.',
  )
}
