/** The scheduler API of Mesos at a real agent: its refusals, and tasks from their offer to their ends. */
import { createServer } from 'node:http'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import { listening } from '../../../scripts/testbed/ingress/instances.ts'
import type { Any, Bed } from './bed.ts'
import { Framework, scalar } from './framework.ts'

const resources = [scalar('cpus', 0.01), scalar('mem', 32)]

const often = { type: 'COMMAND', delay_seconds: 0, grace_period_seconds: 0, interval_seconds: 0.5 }

export function testTasks(door: Test, bed: () => Bed): void {
  door('tasks of a framework end as their commands do, and a teardown ends the rest', async () => {
    const framework = await new Framework(bed().api).subscribe({ name: 'tasks' })
    const offer = await framework.offer()
    const task = (name: string, value: string, more: object = {}) => ({
      ...{ name, task_id: { value: name }, agent_id: offer.agent_id, resources },
      ...{ command: { value }, ...more },
    })
    const executor = { type: 'DEFAULT', executor_id: { value: 'pod' }, resources }
    const tasks = [task('first', 'exit 3'), task('second', 'sleep 60')]
    const task_infos = [
      ...[task('good', 'test -d "$MESOS_SANDBOX"'), task('good', 'true'), task('rest', 'sleep 60')],
      task('large', 'true', { resources: [scalar('cpus', 999)] }),
      task('slow', 'sleep 60', { max_completion_time: { nanoseconds: 1e9 } }),
      task('ill', 'sleep 60', {
        health_check: { ...often, command: { value: 'test ! -d "$MESOS_SANDBOX"' } },
      }),
      task('victim', 'sleep 60', { discovery: { visibility: 'CLUSTER' } }),
    ]
    const warning = await framework.accept(
      offer,
      { type: 'LAUNCH', launch: { task_infos } },
      { type: 'LAUNCH_GROUP', launch_group: { executor, task_group: { tasks } } },
      {
        type: 'LAUNCH_GROUP',
        launch_group: {
          executor: { ...executor, executor_id: { value: 'other' } },
          task_group: { tasks: [task('quick', 'true'), task('server', 'sleep 60')] },
        },
      },
    )
    assert.match(warning!, '/discovery')
    await framework.accept(offer, {
      type: 'LAUNCH',
      launch: { task_infos: [task('late', 'true')] },
    })
    await framework.status('victim', 'TASK_RUNNING')
    await framework.call('KILL', { task_id: { value: 'victim' } })
    for (const [name, state, message] of [
      ['good', 'TASK_FINISHED', 'status 0'],
      ['good', 'TASK_ERROR', 'Task has duplicate ID: good'],
      ['large', 'TASK_ERROR', 'Total resources cpus:999 required by task'],
      ['late', 'TASK_LOST', 'is no longer valid'],
      ['victim', 'TASK_KILLED', 'as the framework has asked'],
      ['ill', 'TASK_KILLED', 'Its health check has failed'],
      ['first', 'TASK_FAILED', 'Command exited with status 3'],
      ['second', 'TASK_KILLED', 'first: exited with 3'],
    ] as const)
      assert.match((await framework.status(name, state)).message, message)
    assert.is(
      (await framework.status('slow', 'TASK_FAILED')).reason,
      'REASON_MAX_COMPLETION_TIME_REACHED',
    )
    await framework.gets(
      ({ update }) => update?.status.healthy === false && update.status.state === 'TASK_RUNNING',
    )
    await framework.status('quick', 'TASK_FINISHED')
    await framework.status('server', 'TASK_RUNNING')
    await framework.call('SHUTDOWN', { agent_id: offer.agent_id, executor_id: { value: 'other' } })
    assert.match((await framework.status('server', 'TASK_KILLED')).message, 'framework has asked')
    await framework.call('TEARDOWN')
    const isOwn = ({ id }: Any) => id.startsWith('mesos/tasks/rest-')
    await bed().until('GET /v1/jobs', ({ items }) => items.find(isOwn).state === 'cancelled')
    const again = new Framework(bed().api).subscribe({ id: framework.id, name: 'tasks' })
    assert.match(await again.then(() => '', String), 'Framework has been removed')
  })

  door(
    'a file may differ at each read, and a task whose file hangs can be killed or dropped',
    async () => {
      let reads = 0
      const server = createServer(
        ({ url }, answer) => url === '/hangs' || answer.end(`exit ${++reads}`),
      )
      const { port } = await listening(server)
      const info = { name: 'files', failover_timeout: 60 }
      const framework = await new Framework(bed().api).subscribe(info)
      const offer = await framework.offer()
      const task_infos = ['run', 'hangs', 'hangs'].map((file, i) => {
        const uri = { value: `http://127.0.0.1:${port}/${file}`, executable: true }
        const command = { value: './run', uris: [uri, uri] }
        return {
          name: file,
          task_id: { value: `t${i}` },
          agent_id: offer.agent_id,
          resources,
          command,
        }
      })
      await framework.accept(offer, { type: 'LAUNCH', launch: { task_infos } })
      assert.match((await framework.status('t0', 'TASK_FAILED')).message, /status 1$/)
      await framework.call('KILL', { task_id: { value: 't1' } })
      await framework.status('t1', 'TASK_KILLED')
      const next = await new Framework(bed().api).subscribe({ ...info, id: framework.id })
      assert.match((await next.status('t2', 'TASK_LOST')).message, 'while its files were read')
      const many = Array.from({ length: 9000 }, (_, i) => ({
        task_id: { value: `${i}`.padEnd(200, 'x') },
      }))
      await next.call('RECONCILE', { tasks: many })
      await next.call('TEARDOWN')
      server.closeAllConnections()
    },
  )

  door('a wrong call of a scheduler gets the answer of Mesos', async () => {
    const framework_id = { value: 'chosen' }
    const first = await new Framework(bed().api).subscribe({ name: 'wrong', id: framework_id })
    const subscribe = { framework_info: { user: '', name: '' } }
    for (const [call, headers, status, text] of [
      [{}, {}, 400, "Expecting 'type' to be present"],
      [{ type: 'KILL', framework_id }, {}, 400, "Expecting 'kill' to be present"],
      [{ type: 'REVIVE', framework_id }, {}, 400, "should include the 'Mesos-Stream-Id' header"],
      [{ type: 'REVIVE', framework_id: { value: 'x' } }, {}, 400, 'Framework cannot be found'],
      [{ type: 'SUBSCRIBE', subscribe }, { 'mesos-stream-id': 'x' }, 400, 'should not include'],
      [{ type: 'SUBSCRIBE', subscribe }, { accept: 'text/html' }, 406, "Expecting 'Accept'"],
      [{ type: 'SUBSCRIBE', framework_id, subscribe }, {}, 400, "'framework_id' differs"],
    ] as const) {
      const answer = await bed().ask('POST /api/v1/scheduler', call, headers)
      assert.equal([answer.status, answer.text.includes(text)], [status, true], answer.text)
    }
    const second = await new Framework(bed().api).subscribe({ name: 'wrong', id: framework_id })
    await first.gets(({ error }) => error?.message === 'Framework failed over')
    await second.call('TEARDOWN')
  })
}
