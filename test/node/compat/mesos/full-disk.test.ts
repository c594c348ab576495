/** What a framework is told when the disk fails during its write. "Dropped" promises that it never takes effect. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ControllerSet } from '../../../../node/base/controller/controller-set.ts'
import { mesosDoor } from '../../../../node/compat/mesos/mount.ts'
import { Framework, scalar } from '../../../e2e/dcos/framework.ts'
import { apiOf, TestBackend } from '../../api/backend.ts'
import { TestCluster } from '../../api/cluster.ts'
import { gateOf } from '../../gate.ts'

const test = suite('Mesos on a full disk')

/** Accepts two offers. The disk fails during the first write, and is known to be full at the second. */
async function statesAfter(operationFor, statusOf) {
  const cluster = new TestCluster(['n1', 'n2'])
  const backend = new TestBackend(cluster, 'n1')
  const failures = []
  const onError = (error) => failures.push(error)
  const controllers = new ControllerSet({ warn: onError })
  const agent = { backend, controllers, gate: gateOf(cluster.agents, backend), onError }
  const api = apiOf(backend, { plugins: [mesosDoor(agent)], onError })
  try {
    const { url } = await api.listen('127.0.0.1', 0)
    const framework = await new Framework(url).subscribe({
      name: 'f',
      role: 'db',
      capabilities: [{ type: 'PARTITION_AWARE' }],
    })
    const offers = [await framework.offer(), await framework.offer()]
    cluster.agents.fillDisk(backend.self, true)
    const states = []
    for (const [i, offer] of offers.entries()) {
      await framework.accept(offer, operationFor(offer, `id${i}`))
      states.push((await framework.gets((event) => statusOf(event, `id${i}`))).state)
    }
    assert.equal(failures, [])
    return states
  } finally {
    await api.close()
    controllers.stop()
  }
}

test('a reservation is unknown, and the next one is dropped', async () => {
  const resources = [scalar('cpus', 0.5, { role: 'db', reservation: {} })]
  const states = await statesAfter(
    (_, value) => ({ id: { value }, type: 'RESERVE', reserve: { resources } }),
    ({ update_operation_status: update }, id) =>
      update?.status.operation_id.value === id && update.status,
  )
  assert.equal(states, ['OPERATION_UNKNOWN', 'OPERATION_DROPPED'])
})

test('a task is unknown, and the next one is dropped', async () => {
  const taskOf = ({ agent_id }, value) => ({
    name: value,
    task_id: { value },
    agent_id,
    resources: [scalar('cpus', 0.5), scalar('mem', 64)],
    command: { value: 'true' },
  })
  const states = await statesAfter(
    (offer, id) => ({ type: 'LAUNCH', launch: { task_infos: [taskOf(offer, id)] } }),
    ({ update }, id) => update?.status.task_id.value === id && update.status,
  )
  assert.equal(states, ['TASK_UNKNOWN', 'TASK_DROPPED'])
})

test.run()
