/** The conditions of this node and of its running tasks. A series is there while its condition is. */
import type { Registry } from 'prom-client'
import type { Condition } from '../../../protocol/records/condition.ts'
import type { TaskUse } from '../../tasks/usage/own-usage.ts'
import { Family, type Labels } from './family.ts'
import { labelsOfUse, taskLabels } from './task-figures.ts'

export class ConditionFigures {
  readonly #ofNode: Family<Labels>
  readonly #ofTasks: Family<Labels>

  constructor(registry: Registry) {
    const same = (labels: Labels): Labels => labels
    this.#ofNode = new Family(registry, ['node', 'code'], same, [
      { name: 'node_condition', help: '1 for each condition that the node has', read: () => 1 },
    ])
    this.#ofTasks = new Family(registry, [...taskLabels, 'code'], same, [
      { name: 'task_condition', help: '1 for each condition that a task has', read: () => 1 },
    ])
  }

  fill(node: string, conditions: readonly Condition[], uses: readonly TaskUse[]): void {
    const codes = new Set(conditions.map(({ code }) => code))
    this.#ofNode.fill([...codes].map((code) => ({ node, code })))
    this.#ofTasks.fill(
      uses.flatMap((use) =>
        (use.task.conditions ?? []).map(({ code }) => ({ ...labelsOfUse({ ...use, node }), code })),
      ),
    )
  }
}
