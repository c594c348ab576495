/** Real agents run in turn and accept different changes. The CLI and the console show and restore those that lose. */

import * as assert from 'uvu/assert'
import { type KubeObject, ownedBy } from '../../../node/compat/kubernetes/objects/object.ts'
import type { Conflicts } from '../../../node/features/conflicts/routes.ts'
import { type LocalAgent, until } from '../../../scripts/cluster/cluster.ts'
import { said, says } from '../../../scripts/testbed/client/command-line.ts'
import { agree, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { cluster, complaints, consoleSuite, end, open, page } from './bed.ts'

const test = consoleSuite('conflicts')
const boundMs = 120_000

async function write(
  agent: LocalAgent,
  method: string,
  path: string,
  body?: object,
): Promise<void> {
  const answer = await agent.request(method, path, body)
  assert.ok(answer.ok, await answer.text())
}

async function start(agent: LocalAgent): Promise<void> {
  agent.start()
  const answer = () => agent.request('GET', '/v1/conflicts').catch(() => undefined)
  await until(async () => (await answer())?.ok === true, 'the agent has caught up', boundMs)
}

async function lists(agent: LocalAgent, kinds: string): Promise<void> {
  const isListed = async (): Promise<boolean> => {
    const { items } = await agent.get<Conflicts>('/v1/conflicts')
    return (
      items
        .map(({ kind }) => kind)
        .sort()
        .join() === kinds
    )
  }
  await until(isListed, `${agent.name} lists the conflicts "${kinds}"`, boundMs)
}

test('lost changes are shown and restored, also those of an agent that never returns', async () => {
  const [winner, loser, gone] = cluster.agents as [LocalAgent, LocalAgent, LocalAgent]
  const labels = `/v1/nodes/${loser.name}/labels`
  await write(winner, 'POST', '/v1/jobs?w=3', sleeper('shop/web', 0))
  await until(() => agree(cluster.agents), 'all have the job', boundMs)
  await winner.kill()
  await write(gone, 'PUT', '/v1/variables/limit?w=2', { value: 'lost' })
  await write(loser, 'POST', '/v1/jobs/shop%2Fweb/scale', { count: 1 })
  await write(loser, 'POST', labels, { rack: 'a' })
  await Promise.all([loser.kill(), gone.killMachine()])
  await start(winner)
  await write(winner, 'PUT', '/v1/variables/limit?w=1', { value: 'won' })
  await write(winner, 'DELETE', '/v1/jobs/shop%2Fweb?w=1')
  await write(winner, 'POST', `${labels}?w=1`, { zone: 'b' })
  await open('')
  await start(loser)
  for (const agent of [winner, loser]) await lists(agent, 'count,labels,variable')
  assert.match(await said(loser, 'status'), `limit lost a change of the variable at ${gone.name}`)

  const row = (text: string) => page.locator('tr', { hasText: text })
  await row(`${loser.name} lost a change of the labels`).waitFor()
  await row('Lost value: "lost"').waitFor()
  await page.getByText('2 nodes are up').waitFor()
  await row('limit lost').getByRole('button', { name: 'Restore' }).click()
  await row('limit lost').getByRole('button', { name: 'Overwrite' }).click()
  await says(loser, 'vars get limit', /^lost\n/)
  await row('shop/web lost').getByRole('button', { name: 'Dismiss' }).click()
  await lists(loser, 'labels')
  const { items } = await loser.get<Conflicts>('/v1/conflicts')
  await said(loser, `conflicts restore ${items[0]!.id}`)
  await lists(winner, '')
  await says(winner, 'nodes --json', /"rack": "a"/)
  assert.equal(complaints, [])
})

test('a collected object is shown and restored, although a node is dead', async () => {
  const agent = cluster.agents[0]!
  const path = '/api/v1/namespaces/default/configmaps'
  await write(agent, 'POST', path, { metadata: { name: 'owner' } })
  const ownerReferences = ownedBy(await agent.get<KubeObject>(`${path}/owner`))
  await write(agent, 'POST', path, { metadata: { name: 'child', ownerReferences } })
  await write(agent, 'DELETE', `${path}/owner`)
  const exists = async () => (await agent.request('GET', `${path}/child`)).ok
  await until(async () => !(await exists()), 'it is collected', boundMs)
  await page.reload()
  await page
    .locator('tr', { hasText: 'default/child' })
    .getByRole('button', { name: 'Restore' })
    .click()
  await until(exists, 'it is restored', boundMs)
  assert.equal(complaints, [])
})

test.run()
end.run()
