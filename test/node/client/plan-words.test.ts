/** The summary of a plan. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Plan } from '../../../node/api/plan.ts'
import { reasonsToWait, summaryOf } from '../../../node/client/plan-words.ts'
import { type Running, startApi, webJob } from '../api/fixture.ts'

const plans = suite('client/plan-words')
let api: Running

plans.before(async () => {
  api = await startApi()
  await api.ask('POST', '/v1/jobs', webJob())
})

plans.after(() => api.close())

async function planOf(changes: object): Promise<Plan> {
  return (await api.ask('POST', '/v1/plan', webJob(changes))).json
}

plans('the summary counts what happens to the instances', async () => {
  assert.is(summaryOf(await planOf({ count: 4 })), '1 instance would start, 3 unchanged')
  assert.is(summaryOf(await planOf({ count: 1 })), '2 instances would stop, 1 unchanged')
  assert.is(
    summaryOf(await planOf({ id: 'idle', count: 0, services: [] })),
    'No instance would start',
  )
})

plans('each reason to wait is named once, the most frequent first', async () => {
  const plan = await planOf({})
  const waitingFor = (...reasons: string[]): string[] =>
    reasonsToWait({ ...plan, slots: reasons.map((waitsFor) => ({ ...plan.slots[0]!, waitsFor })) })
  assert.equal(waitingFor('cpu', 'cpu'), ['cpu'])
  assert.equal(waitingFor('port', 'cpu', 'cpu'), ['cpu (2 instances)', 'port (1 instance)'])
})

plans.run()
