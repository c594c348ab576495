/** The conditions of this node and of its running tasks. A series is there while its condition is. */
import type { Condition } from '../../../protocol/records/condition.ts'
import type { TaskUse } from '../../tasks/usage/own-usage.ts'
import { writeFamily } from './family.ts'
import { labelsOfUse } from './task-figures.ts'

export function writeConditions(
  node: string,
  conditions: readonly Condition[],
  uses: readonly TaskUse[],
): string[] {
  const codes = new Set(conditions.map(({ code }) => code))
  const ofTasks = uses.flatMap((use) =>
    (use.task.conditions ?? []).map(({ code }) => ({ ...labelsOfUse({ ...use, node }), code })),
  )
  return [
    ...writeFamily([...codes], (code) => ({ node, code }), [
      { name: 'node_condition', help: '1 for each condition that the node has', read: () => 1 },
    ]),
    ...writeFamily(ofTasks, (labels) => labels, [
      { name: 'task_condition', help: '1 for each condition that a task has', read: () => 1 },
    ]),
  ]
}
