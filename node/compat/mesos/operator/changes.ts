/** The events that lead from one picture to the next. */
import type { Task, TaskStatus } from '../wire/messages.ts'
import type { ListedFramework, OperatorEvent } from './messages.ts'
import { isRemoved, type Picture } from './picture.ts'

/** A framework and an agent are added before their tasks, and removed after them. */
export function changesBetween(before: Picture, after: Picture, nowMs: number): OperatorEvent[] {
  const [oldAgents, agents] = [agentsIn(before), agentsIn(after)]
  const [oldFrameworks, frameworks] = [frameworksIn(before), frameworksIn(after)]
  const events: OperatorEvent[] = []
  for (const [id, agent] of agents)
    if (!oldAgents.has(id)) events.push({ type: 'AGENT_ADDED', agent_added: { agent } })
  for (const [id, framework] of frameworks) {
    const old = oldFrameworks.get(id)
    if (old === undefined) events.push({ type: 'FRAMEWORK_ADDED', framework_added: { framework } })
    else if (essenceOf(old) !== essenceOf(framework))
      events.push({ type: 'FRAMEWORK_UPDATED', framework_updated: { framework } })
  }
  for (const event of taskChanges(before, after, nowMs)) events.push(event)
  for (const [id, { framework_info }] of oldFrameworks)
    if (!frameworks.has(id))
      events.push({ type: 'FRAMEWORK_REMOVED', framework_removed: { framework_info } })
  for (const value of oldAgents.keys())
    if (!agents.has(value))
      events.push({ type: 'AGENT_REMOVED', agent_removed: { agent_id: { value } } })
  return events
}

function agentsIn({ agents }: Picture) {
  return new Map(agents.map((each) => [each.agent_info.id.value, each]))
}

function frameworksIn({ frameworks }: Picture) {
  return new Map(
    frameworks
      .filter((each) => !isRemoved(each))
      .map((each) => [each.framework_info.id.value, each]),
  )
}

function essenceOf({ allocated_resources, ...rest }: ListedFramework): string {
  return JSON.stringify(rest)
}

function* taskChanges(before: Picture, after: Picture, nowMs: number): Generator<OperatorEvent> {
  const left = new Map(before.tasks.map((each) => [each.key, each]))
  for (const { key, task, list } of after.tasks) {
    const old = left.get(key)?.task
    left.delete(key)
    if (old === undefined) yield { type: 'TASK_ADDED', task_added: { task } }
    const status = task.statuses?.at(-1)
    // Clients learn only from an update that a task has ended.
    const isNews = old
      ? old.state !== task.state || old.statuses?.at(-1)?.healthy !== status?.healthy
      : list !== 'tasks'
    if (status !== undefined && isNews) yield updated(task, status)
  }
  // The record of a task goes with its job or its framework, which may be before its end is written.
  for (const { task, list } of left.values()) {
    if (list === 'completed_tasks') continue
    const { task_id, agent_id } = task
    const state = list === 'tasks' ? 'TASK_KILLED' : 'TASK_GONE'
    yield updated(task, {
      task_id,
      agent_id,
      state,
      source: 'SOURCE_MASTER',
      timestamp: nowMs / 1000,
    })
  }
}

function updated({ framework_id }: Task, status: TaskStatus): OperatorEvent {
  return { type: 'TASK_UPDATED', task_updated: { framework_id, status, state: status.state } }
}
