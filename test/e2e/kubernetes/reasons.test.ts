/** A real agent reports a failure by its cause, whatever words are in the name of the command or the task. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../node/compat/kubernetes/objects/object.ts'
import { LocalCluster } from '../../../scripts/cluster/cluster.ts'
import { submit } from '../../../scripts/testbed/client/allocations.ts'
import { done, soon } from './client.ts'

const test = suite('e2e/kubernetes/reasons')
let cluster: LocalCluster
const agent = () => cluster.agents[0]!

test.before(async () => {
  cluster = await LocalCluster.start({ agents: 1 })
  await soon(agent(), '/api/v1/nodes', ({ items }) => items.length === 1)
})

test.after(() => cluster?.stop())

for (const id of ['resize-image', 'rotate-secret'])
  test(`a missing program ./${id} is a RunContainerError`, async () => {
    await submit(agent(), { id, tasks: [{ name: 'main', process: { command: [`./${id}`] } }] })
    const waitingOf = ({ items }: Fields) =>
      items.find(({ metadata }: Fields) => metadata.name.startsWith(id))?.status
        .containerStatuses?.[0].state.waiting
    const path = '/api/v1/namespaces/default/pods'
    const pods = await soon(agent(), path, (list) => waitingOf(list)?.message)
    assert.is(waitingOf(pods).reason, 'RunContainerError')
    const { items } = await done(agent(), 'GET', `/v1/jobs/${id}/allocations`)
    const [{ reason, cause }] = items[0].tasks
    assert.equal(cause, { code: 'command-missing', message: reason })
  })

async function failureOfBatch(id: string): Promise<string> {
  const failedOf = ({ status }: Fields) =>
    status?.conditions?.find(({ type }: Fields) => type === 'Failed')
  const job = await soon(agent(), `/apis/batch/v1/namespaces/default/jobs/${id}`, failedOf)
  return failedOf(job).reason
}

test('a batch job whose task deadline-mail exits with 1 has exceeded its backoff limit', async () => {
  const tasks = [{ name: 'deadline-mail', process: { command: ['false'] } }]
  await submit(agent(), { id: 'mail', type: 'batch', restart: { attempts: 0 }, tasks })
  assert.is(await failureOfBatch('mail'), 'BackoffLimitExceeded')
  const { items } = await done(agent(), 'GET', '/v1/jobs/mail/allocations')
  const message = 'deadline-mail: exited with 1'
  assert.equal(items[0].cause, { code: 'task-failed', task: 'deadline-mail', message })
})

test('a batch job that takes too long has exceeded its deadline', async () => {
  const tasks = [{ name: 'main', process: { command: ['sleep', '600'] } }]
  await submit(agent(), { id: 'slow', type: 'batch', batch: { deadline: '1s' }, tasks })
  assert.is(await failureOfBatch('slow'), 'DeadlineExceeded')
  assert.is((await done(agent(), 'GET', '/v1/jobs/slow')).cause.code, 'deadline-exceeded')
})

test('answers and refusals have the exact type that controller-runtime expects', async () => {
  for (const status of [201, 409]) {
    const answer = await agent().request('POST', '/api/v1/namespaces/default/configmaps', {
      metadata: { name: 'typed' },
    })
    assert.equal([answer.status, answer.headers.get('content-type')], [status, 'application/json'])
  }
})

test('a refusal has its facts', async () => {
  const tasks = [{ name: 'main', process: { command: ['true'] }, resources: { cpu: 900_000 } }]
  await submit(agent(), { id: 'huge', tasks })
  const { slots } = await soon(agent(), '/v1/jobs/huge/why', (why) => why.slots?.length)
  const { code, shortages } = slots[0].candidates[0].cause
  assert.is(code, 'insufficient-resources')
  assert.is(shortages[0].resource, 'cpu')
  assert.is(shortages[0].needs, 900_000)
})

test.run()
