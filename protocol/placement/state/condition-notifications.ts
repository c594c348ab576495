/** Reports the conditions of tasks and nodes when they begin and end, and the new address of a node. */
import { type MemberId, millisOf } from '../../base/id.ts'
import type { Notification } from '../../contract/effect.ts'
import { type Condition, isSameCondition } from '../../records/condition.ts'
import { nodeAddressIn } from '../../records/mesh-range.ts'
import type { NodeBody } from '../../records/node.ts'
import { isLateCopy, type NotificationSources } from './change-notifications.ts'
import type { Inventory, InventoryChange } from './inventory.ts'
import type { Placed } from './placed.ts'

interface Change {
  readonly code: string
  readonly isActive: boolean
  readonly reason: string
}

export function conditionNotifications(
  { before }: InventoryChange,
  inventory: Pick<Inventory, 'node' | 'allocation'>,
  sources: NotificationSources,
): Notification[] {
  const notifications: Notification[] = []
  for (const [member, earlier] of before.nodes)
    notifications.push(...ofNode(member, earlier, inventory.node(member)))
  for (const [id, earlier] of before.allocations)
    notifications.push(...ofTasks(earlier, inventory.allocation(id), sources))
  return notifications
}

function ofNode(member: MemberId, before: NodeBody, now: NodeBody | undefined): Notification[] {
  if (now === undefined) return []
  const notifications: Notification[] = changesBetween(before.conditions, now.conditions).map(
    (change) => ({ type: 'node-condition', member, ...change }),
  )
  if (before.host !== now.host || before.bindHost !== now.bindHost)
    notifications.push({
      type: 'node-address-changed',
      member,
      address: now.host,
      previous: before.host,
    })
  const [previous, address] = [before, now].map(({ block }) => block && nodeAddressIn(block.cidr))
  if (previous && address && previous !== address)
    notifications.push({ type: 'node-address-changed', member, address, previous })
  return notifications
}

/** The conditions of a task end with it, and that end has its own event. */
function ofTasks(
  before: Placed | undefined,
  now: Placed | undefined,
  sources: NotificationSources,
): Notification[] {
  if (now === undefined || millisOf(now.stamp) < sources.since) return []
  if (before === undefined && isLateCopy(now, sources)) return []
  const { id: allocation, job, tasks } = now.body
  return tasks.flatMap(({ name: task, state, conditions }, i): Notification[] => {
    if (state !== 'running') return []
    return changesBetween(before?.body.tasks[i]?.conditions, conditions).map((change) => ({
      type: 'task-condition',
      allocation,
      job,
      member: now.member,
      task,
      ...change,
    }))
  })
}

function changesBetween(
  before: readonly Condition[] = [],
  now: readonly Condition[] = [],
): Change[] {
  if (before.length + now.length === 0) return []
  const begun = now.filter((each) => !before.some((other) => isSameCondition(each, other)))
  const ended = before.filter(({ code }) => !now.some((other) => other.code === code))
  return [
    ...begun.map(({ code, message }) => ({ code, isActive: true, reason: message })),
    ...ended.map(({ code, message }) => ({ code, isActive: false, reason: message })),
  ]
}
