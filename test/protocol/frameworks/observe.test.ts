/** Which update follows from the end of a task, and from its checks. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newsOf } from '../../../protocol/frameworks/observe.ts'
import type { Task } from '../../../protocol/frameworks/records.ts'
import type { Status } from '../../../protocol/frameworks/status.ts'
import type { AllocationBody, TaskStatus } from '../../../protocol/records/allocation.ts'
import { reasonFields } from '../../../protocol/records/cause.ts'

const observe = suite('protocol/frameworks/observe')

function news(
  part: Partial<TaskStatus>,
  body: Partial<AllocationBody>,
  last: Partial<Status>,
  task = {},
) {
  const tasks = [{ name: 'main', startedAt: 1, exitCode: null, reason: null, ...part }]
  const told = newsOf(
    { part: 'main', health: { graceMs: 1000, killAfterMs: 2000 }, ...task } as Task,
    { state: 'running', healthy: false, reason: null, ...body, tasks } as AllocationBody,
    { state: 'TASK_RUNNING', ...last } as Status,
    { now: 0, tellsKilling: false },
  )
  return told.map(({ state, reason, healthy }) => [state, reason, healthy].join(' ').trim())
}

const health = 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED'

// biome-ignore format: a table
const ends: [exitCode: number | null, reason: string, by: 'itself' | 'allocation', told: string][] = [
  [3, 'exited with 3', 'itself', 'TASK_FAILED'],
  [137, 'killed by SIGKILL: out of memory (64 MiB)', 'itself', 'TASK_FAILED REASON_CONTAINER_LIMITATION_MEMORY'],
  [null, 'no such image', 'itself', 'TASK_FAILED REASON_CONTAINER_LAUNCH_FAILED'],
  [143, 'the engine does not answer', 'itself', 'TASK_FAILED REASON_CONTAINER_LAUNCH_FAILED'],
  [null, 'ended while no agent was watching', 'itself', 'TASK_GONE REASON_AGENT_RESTARTED'],
  [null, 'not running when the agent came back', 'itself', 'TASK_GONE REASON_AGENT_RESTARTED'],
  [null, 'exited with an unknown code while the agent was away', 'itself', 'TASK_GONE REASON_AGENT_RESTARTED'],
  [143, 'other: exited with 1', 'allocation', 'TASK_KILLED'],
  [143, 'drained from n1', 'allocation', 'TASK_KILLED REASON_AGENT_DRAINING'],
  [143, 'the node is leaving', 'allocation', 'TASK_GONE REASON_AGENT_REMOVED'],
]

for (const [exitCode, reason, by, told] of ends)
  observe(`${reason}: ${told}`, () => {
    const body = { reason: by === 'itself' ? `main: ${reason}` : reason }
    assert.equal(news({ state: 'exited', exitCode, reason }, body, {}), [told])
  })

observe('a task that is evicted for its disk usage has failed', () => {
  for (const code of ['disk-evicted', 'volume-full']) {
    const part = { state: 'exited', exitCode: 137, ...reasonFields({ code, message: 'no space' }) }
    const told = news(part, { reason: 'no space' }, {})
    assert.equal(told, ['TASK_FAILED REASON_CONTAINER_LIMITATION_DISK'])
  }
})

observe('a task that ends with 0 because it is killed has not finished', () => {
  const part = { state: 'exited', exitCode: 0 } as const
  assert.equal(news(part, {}, {}), ['TASK_FINISHED'])
  assert.equal(news(part, {}, {}, { kill: { at: 1 } }), ['TASK_KILLED'])
})

observe('health is told when it changes', () => {
  const [well, ill] = [{ state: 'running' }, { state: 'running', failingCheck: 'fails' }] as const
  assert.equal(news(ill, {}, {}), [], 'a task has time to come up')
  assert.equal(news(well, { healthy: true }, {}), [`TASK_RUNNING ${health} true`])
  assert.equal(news(well, { healthy: true }, { healthy: true }), [])
  assert.equal(news({ ...ill, startedAt: -1000 }, {}, {}), [`TASK_RUNNING ${health} false`])
  assert.equal(news(well, {}, { healthy: true }), [], 'another task of its group is not healthy')
  assert.equal(news(ill, {}, { healthy: true }), [`TASK_RUNNING ${health} false`])
})

observe.run()
