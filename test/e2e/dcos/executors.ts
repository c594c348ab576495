/** Executors of a framework's own. */
import { fileURLToPath } from 'node:url'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Any, Bed } from './bed.ts'
import { Framework, scalar } from './framework.ts'

const resources = [scalar('cpus', 0.05), scalar('mem', 32)]
const program = fileURLToPath(new URL('./executor.mjs', import.meta.url))

export function executorOf(id: string, variables: object[] = []) {
  const command = { value: `exec ${process.execPath} ${program}`, environment: { variables } }
  return { executor_id: { value: id }, resources, command }
}

export function taskOf({ agent_id }: Any, id: string, name: string, more: object = {}) {
  return { task_id: { value: id }, name, agent_id, resources, ...more }
}

export function launching(...task_infos: object[]) {
  return { type: 'LAUNCH', launch: { task_infos } }
}

function isLarge({ resources }: Any): boolean {
  return resources.some(({ name, scalar }: Any) => name === 'cpus' && scalar.value > 1)
}

export function testExecutors(door: Test, bedOf: () => Bed): void {
  door('an executor gets tasks, kills and messages, and ends when it is told to', async () => {
    const bed = bedOf()
    const framework = await new Framework(bed.api).subscribe({ name: 'own' })
    const [offer, executor] = [await framework.offer(), executorOf('e')]
    const tasks = [taskOf(offer, 'c', 'finish'), taskOf(offer, 'd', 'stay')]
    const whole = { ...executor, type: 'CUSTOM', executor_id: { value: 'g' } }
    await framework.accept(
      offer,
      launching(
        taskOf(offer, 'a', 'finish', { executor, data: btoa('hello') }),
        taskOf(offer, 'b', 'stay', { executor }),
        taskOf(offer, 'other', 'stay', { executor: { ...executor, name: 'other' } }),
      ),
      { type: 'LAUNCH_GROUP', launch_group: { executor: whole, task_group: { tasks } } },
    )
    assert.match((await framework.status('other', 'TASK_ERROR')).message, 'is not compatible')
    const [pid, data] = atob((await framework.status('a', 'TASK_RUNNING')).data).split(' ')
    assert.is(data, 'hello')
    assert.is(atob((await framework.status('b', 'TASK_RUNNING')).data), `${pid} `)
    assert.is((await framework.status('a', 'TASK_FINISHED')).executor_id.value, 'e')
    await framework.status('c', 'TASK_FINISHED')
    await framework.status('d', 'TASK_RUNNING')
    const to = { agent_id: offer.agent_id, executor_id: executor.executor_id }
    await framework.call('MESSAGE', { ...to, data: btoa('ping') })
    assert.equal(await framework.gets(({ message }) => message), { ...to, data: btoa('PING') })
    await framework.call('KILL', { task_id: { value: 'b' } })
    assert.is((await framework.status('b', 'TASK_KILLED')).source, 'SOURCE_EXECUTOR')
    await framework.call('SHUTDOWN', to)
    assert.equal(await framework.gets(({ failure }) => failure), { ...to, status: 0 })
    const last = await framework.offer((each) => each.executor_ids?.length === 1 && isLarge(each))
    await framework.accept(last, launching(taskOf(last, 'e', 'crash', { executor: whole })))
    for (const task of ['d', 'e'])
      assert.is((await framework.status(task, 'TASK_FAILED')).reason, 'REASON_EXECUTOR_TERMINATED')
    await framework.gets(({ failure }) => failure?.status === 7 * 256)
    await bed.until('GET /v1/allocations', ({ items }) =>
      items.every(({ job, state }: Any) => !job.startsWith('mesos/own/') || state === 'failed'),
    )
    await framework.call('TEARDOWN')
  })
}
