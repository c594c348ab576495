/** What a task gets so that it can ask an agent, and for how long its token is good. */
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { TaskAccess } from '../../../../node/api/auth/task-access.ts'
import { derivedTaskToken } from '../../../../node/api/auth/task-token.ts'
import { newClusterKey } from '../../../../node/cluster/identity/cluster-key.ts'
import { createSeal } from '../../../../node/cluster/identity/identity.ts'
import type { TaskStart } from '../../../../node/tasks/runtime/runtime.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import type { TaskSpec } from '../../../../protocol/records/job/task.ts'
import { keyOf } from '../../../../scripts/testbed/network-members.ts'
import { task } from '../../../protocol/worlds/machine.ts'

const access = suite('access of tasks to the API')
const process = task({ env: {} })
const [bridge, host, none] = ['bridge', 'host', 'none'].map((network) =>
  task({ process: undefined, env: {}, docker: { image: 'web', network } }),
)

function start(spec: object = process): TaskStart {
  const ref = { allocation: 'web.0.00000001', task: 'main', job: 'web', slot: 0 }
  return { ...ref, spec: spec as TaskSpec, ports: {}, env: {} }
}

async function nodeOf(seed: number) {
  const key = await keyOf(seed)
  const id = peerIdFromPrivateKey(key).toString()
  return { id, seal: createSeal(id, key) }
}

const [here, elsewhere] = await Promise.all([nodeOf(1), nodeOf(2)])

/** `states` are those of the allocations that there are. */
function accessWith({
  keys = [newClusterKey()],
  self = here,
  isRevoked = false,
  states = { 'web.0.00000001': 'running' } as { [id: string]: AllocationView['state'] },
  api = 'http://127.0.0.1:4600',
  apiAddress = undefined as string | undefined,
}) {
  const allocation = (id: string) => {
    const state = states[id]
    return state && ({ state, member: here.id, body: { job: 'web' } } as AllocationView)
  }
  const view = () => ({ allocation, listedAllocation: () => undefined })
  const trust = { seal: self.seal, keys: () => keys, isRevoked: () => isRevoked }
  return new TaskAccess({ ...trust, view, api: () => api, apiAddress: () => apiAddress })
}

access(
  'an executor of Mesos goes straight to its agent, unless it has a network of its own',
  () => {
    const given = (spec: object, env: object = { MESOS_SUBSCRIPTION_BACKOFF_MAX: '2secs' }) =>
      accessWith({ apiAddress: '10.96.0.1' }).variablesOf(start({ ...spec, env }))
    assert.is(given(process).MESOS_AGENT_ENDPOINT, '127.0.0.1:4600')
    assert.is(given(bridge!).MESOS_AGENT_ENDPOINT, '10.96.0.1:80')
    assert.match(given(process).MESOS_EXECUTOR_AUTHENTICATION_TOKEN!, /^task:web/)
    assert.is(given(process, {}).MESOS_AGENT_ENDPOINT, undefined)
  },
)

access('a task gets an address that it can reach, or none', () => {
  const local = 'http://127.0.0.1:4600'
  const open = 'http://10.0.0.1:4600'
  const cases = [
    [process, local, undefined, local],
    [host, local, undefined, local],
    [bridge, local, undefined, undefined],
    [bridge, 'http://[::1]:4600', undefined, undefined],
    [bridge, open, undefined, open],
    [bridge, local, '10.96.0.1', 'http://10.96.0.1'],
    [process, open, '10.96.0.1', 'http://10.96.0.1'],
    [none, open, '10.96.0.1', undefined],
  ] as const
  for (const [spec, api, apiAddress, expected] of cases) {
    const given = accessWith({ api, apiAddress }).variablesOf(start(spec))
    assert.is(given.STARLING_API, expected)
    assert.is('STARLING_TOKEN' in given, expected !== undefined)
  }
})

access('a token is good while its task runs, on every node', () => {
  const keys = [newClusterKey()]
  const token = accessWith({ keys }).variablesOf(start()).STARLING_TOKEN!
  const isGood = (given: Parameters<typeof accessWith>[0], said = token) =>
    accessWith({ keys, ...given }).jobOfTask(said) !== undefined
  assert.ok(isGood({}))
  assert.ok(isGood({ self: elsewhere, keys: [newClusterKey()] }), 'after a rotation')
  assert.not(isGood({ isRevoked: true }), 'of a revoked node')
  const forged = accessWith({ keys, self: elsewhere }).variablesOf(start()).STARLING_TOKEN!
  assert.not(isGood({}, forged), 'signed by another node than that of the task')
  const derived = derivedTaskToken(keys[0]!, start())
  assert.ok(isGood({}, derived), 'of an earlier release')
  assert.not(isGood({ keys: [newClusterKey()] }, derived), 'which ends with its key')
  for (const state of ['complete', 'failed', 'lost'] as const)
    assert.not(isGood({ states: { 'web.0.00000001': state } }), state)
  assert.not(isGood({ states: {} }))
  const states = { 'web.0.00000001': 'running', 'db.0.00000002': 'running' } as const
  assert.not(isGood({ states }, token.replace('web.0.00000001', 'db.0.00000002')))
  assert.not(isGood({ states }, token.replace(':main:', ':other:')))
  assert.not(isGood({}, ''))
})

access.run()
