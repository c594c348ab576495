/** Nodes that are a risk for what runs there: in trouble, too busy, with a wrong clock, or gone again and again. */
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import type { Node } from '../../api/nodes.ts'
import type { Use } from '../../api/usage.ts'
import { sumAmounts } from '../../base/amounts.ts'
import type { Advice, Observed } from './advice.ts'

/** A machine that is fuller slows down, or ends tasks to get memory. */
const hotPercent = 90
const flappingFrom = 3

export function adviseOnNodes({ nodes, uses, lapses }: Observed): Advice[] {
  const usesOf = Map.groupBy(uses, ({ node }) => node)
  return nodes
    .filter(({ state }) => state === 'alive' || state === 'suspect')
    .flatMap((node) => [
      ...adviseOnConditions(node),
      ...adviseOnHeat(node, usesOf.get(node.name) ?? []),
      ...adviseOnClock(node),
      ...adviseOnLapses(node, lapses.get(node.name) ?? 0),
    ])
}

/** What its agent complains of, such as a full disk or an engine that does not answer. */
function adviseOnConditions({ name, conditions = [] }: Node): Advice[] {
  const others = conditions.filter(({ code }) => code !== nodeConditions.clock.code)
  return others.map(({ message, remedy }) => ({
    kind: 'limited-node',
    node: name,
    say: `${name} is degraded.`,
    evidence: `Its agent reports: ${message}.`,
    todo: remedy ?? nodeConditions.unknown.remedy,
  }))
}

/** Its own tasks count, not other programs, since the node may offer only a part of its machine. */
function adviseOnHeat(node: Node, uses: readonly Use[]): Advice[] {
  const { name, used } = node
  const capacity = { ...node.capacity, cpu: node.realCpu ?? node.capacity.cpu }
  const inUse = { ...sumAmounts(uses), disk: used.disk }
  const hot = (['cpu', 'memory', 'disk'] as const).filter(
    (each) => capacity[each] > 0 && (100 * inUse[each]) / capacity[each] >= hotPercent,
  )
  if (hot.length === 0) return []
  const nameOf = (each: (typeof hot)[number]) => (each === 'cpu' ? 'CPU' : each)
  const shares = hot.map(
    (each) => `${Math.round((100 * inUse[each]) / capacity[each])} % of ${nameOf(each)}`,
  )
  return [
    {
      kind: 'hot-node',
      node: name,
      say: `${name} is short of ${hot.map(nameOf).join(' and ')}.`,
      evidence: `${shares.join(' and ')} is in use there now.`,
      todo: 'Check what uses it, or cordon the node, so that it gets no new instances.',
    },
  ]
}

function adviseOnClock({ name, clockAheadMs = 0 }: Node): Advice[] {
  if (clockAheadMs === 0) return []
  const seconds = (Math.abs(clockAheadMs) / 1000).toFixed(1)
  return [
    {
      kind: 'clock-off',
      node: name,
      say: `The clock of ${name} is out of sync.`,
      evidence: `It is ${seconds} s ${clockAheadMs > 0 ? 'ahead of' : 'behind'} most others.`,
      todo: 'Check that its time service runs, such as chrony or systemd-timesyncd.',
    },
  ]
}

function adviseOnLapses({ name }: Node, count: number): Advice[] {
  if (count < flappingFrom) return []
  return [
    {
      kind: 'flapping-node',
      node: name,
      say: `${name} is intermittently unreachable.`,
      evidence: `It failed to answer other nodes ${count} times in the last hour.`,
      todo: 'Check whether its network or its disk stalls. Until then, drain it.',
    },
  ]
}
