/** The figures that have labels for each job, task or node. They are computed only when somebody asks for them. */

import type { ClusterView, NodeBrief, NodeView } from '../../../protocol/contract/view.ts'
import { conditionsOfNode } from '../../base/conditions.ts'
import { metricLimits } from '../../base/limits.ts'
import { runningTasks, type TaskUse } from '../../tasks/usage/own-usage.ts'
import { writeConditions } from './condition-figures.ts'
import { type Labels, writeFamily } from './family.ts'
import { jobFigures, labelsOfJob, type ReadJobs } from './job-figures.ts'
import { nodeFigures } from './node-figures.ts'
import { labelsOfTotal, labelsOfUse, totalFigures, useFigures } from './task-figures.ts'
import type { TaskTotal } from './task-totals.ts'

/** Returns the lines of each metric as one text. */
export function writeFamilies(
  view: ClusterView,
  { jobs, leftOut }: ReadJobs,
  uses: readonly TaskUse[],
  totals: readonly TaskTotal[],
): string[] {
  const self = view.node(view.self)
  const node = self === undefined ? '' : nameOf(self)
  const labelsOfNode = (each: NodeBrief): Labels => ({ node: nameOf(each) })
  const down = missedNodes(view.nodeBriefs()).slice(0, metricLimits.nodesDown)
  const omitted = {
    jobs: leftOut,
    tasks: Math.max(0, runningTasks(view).length - metricLimits.tasks),
  }
  return [
    ...writeFamily(jobs, labelsOfJob, jobFigures),
    ...writeFamily(totals, (total) => labelsOfTotal({ ...total, node }), totalFigures),
    ...writeFamily(uses, (use) => labelsOfUse({ ...use, node }), useFigures),
    ...writeFamily<NodeView>(self === undefined ? [] : [self], labelsOfNode, nodeFigures),
    ...writeFamily(down, labelsOfNode, [
      { name: 'node_down', help: '1 for each node that is down', read: () => 1 },
    ]),
    ...writeConditions(node, self === undefined ? [] : conditionsOfNode(self), uses),
    ...writeFamily(Object.entries(omitted), ([what]) => ({ what }), [
      {
        name: 'left_out',
        help: 'Series that are omitted because there are too many',
        read: ([, amount]) => amount,
      },
    ]),
  ]
}

/** A machine that was set up anew has its old name, and nobody misses the node that it was before. */
function missedNodes(nodes: readonly NodeBrief[]): NodeBrief[] {
  const down = nodes.filter(({ state }) => state === 'down')
  if (down.length === 0) return []
  const alive = new Set(nodes.filter(({ state }) => state === 'alive').map(nameOf))
  return down.filter((node) => !alive.has(nameOf(node)))
}

function nameOf({ id, body }: NodeBrief): string {
  return body?.name ?? id
}
