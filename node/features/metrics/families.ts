/** The figures that have labels for each job, task or node. They are computed only when somebody asks for them. */

import type { Registry } from 'prom-client'
import type { ClusterView, NodeView } from '../../../protocol/contract/view.ts'
import { conditionsOfNode } from '../../base/conditions.ts'
import { metricLimits } from '../../base/limits.ts'
import { runningTasks, type TaskUse } from '../../tasks/usage/own-usage.ts'
import { ConditionFigures } from './condition-figures.ts'
import { Family } from './family.ts'
import { type JobFigures, jobFigures, jobLabels, labelsOfJob } from './job-figures.ts'
import { nodeFigures } from './node-figures.ts'
import {
  labelsOfTotal,
  labelsOfUse,
  type OnNode,
  taskLabels,
  totalFigures,
  useFigures,
} from './task-figures.ts'
import { type TaskTotal, TaskTotals } from './task-totals.ts'

interface LeftOut {
  readonly what: string
  readonly amount: number
}

export class Families {
  readonly #jobs: Family<JobFigures>
  readonly #totals: Family<TaskTotal & OnNode>
  readonly #uses: Family<TaskUse & OnNode>
  readonly #node: Family<NodeView>
  readonly #nodesDown: Family<NodeView>
  readonly #leftOut: Family<LeftOut>
  readonly #conditions: ConditionFigures
  readonly #taskTotals = new TaskTotals()

  constructor(registry: Registry) {
    const node = (view: NodeView) => ({ node: nameOf(view) })
    this.#jobs = new Family(registry, jobLabels, labelsOfJob, jobFigures)
    this.#totals = new Family(registry, taskLabels, labelsOfTotal, totalFigures)
    this.#uses = new Family(registry, taskLabels, labelsOfUse, useFigures)
    this.#node = new Family(registry, ['node'], node, nodeFigures)
    this.#nodesDown = new Family(registry, ['node'], node, [
      { name: 'node_down', help: '1 for each node that is down', read: () => 1 },
    ])
    this.#conditions = new ConditionFigures(registry)
    this.#leftOut = new Family(registry, ['what'], ({ what }) => ({ what }), [
      {
        name: 'left_out',
        help: 'Series that are omitted because there are too many',
        read: ({ amount }) => amount,
      },
    ])
  }

  /** What the tasks do is counted from now on. */
  begin(view: ClusterView): void {
    this.#taskTotals.begin(view)
  }

  /** Counts what the tasks have done since the look before. */
  look(view: ClusterView, uses: readonly TaskUse[]): void {
    this.#taskTotals.look(view, uses)
  }

  /** Fills all of them at once, so that two readers at the same time both get everything. */
  fill(view: ClusterView, jobs: readonly JobFigures[], uses: readonly TaskUse[]): void {
    const self = view.node(view.self)
    const node = self === undefined ? '' : nameOf(self)
    const down = missedNodes(view.nodes())
    this.#jobs.fill(jobs.slice(0, metricLimits.jobs))
    this.#totals.fill(this.#taskTotals.tell().map((total) => ({ ...total, node })))
    this.#uses.fill(uses.map((use) => ({ ...use, node })))
    this.#node.fill(self === undefined ? [] : [self])
    this.#nodesDown.fill(down.slice(0, metricLimits.nodesDown))
    this.#conditions.fill(node, self === undefined ? [] : conditionsOfNode(self), uses)
    this.#leftOut.fill([
      { what: 'jobs', amount: Math.max(0, jobs.length - metricLimits.jobs) },
      { what: 'tasks', amount: Math.max(0, runningTasks(view).length - metricLimits.tasks) },
    ])
  }
}

/** A machine that was set up anew has its old name, and nobody misses the node that it was before. */
function missedNodes(nodes: readonly NodeView[]): NodeView[] {
  const down = nodes.filter(({ state }) => state === 'down')
  if (down.length === 0) return []
  const alive = new Set(nodes.filter(({ state }) => state === 'alive').map(nameOf))
  return down.filter((node) => !alive.has(nameOf(node)))
}

function nameOf({ id, body }: NodeView): string {
  return body?.name ?? id
}
