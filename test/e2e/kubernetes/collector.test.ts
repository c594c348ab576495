/** The garbage collector of real agents: without a client, and across a network partition. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type KubeObject, ownedBy } from '../../../node/compat/kubernetes/objects/object.ts'
import type { Deletions } from '../../../node/features/deletions/routes.ts'
import type { LocalAgent } from '../../../scripts/cluster/cluster.ts'
import { untilWithin } from '../../../scripts/cluster/wait.ts'
import { said } from '../../../scripts/testbed/client/command-line.ts'
import { agree, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { whyNoNetBed } from '../../../scripts/testbed/netbed.ts'
import { TestBed } from '../../../scripts/testbed/test-bed.ts'
import {
  configMaps,
  crds,
  definition,
  deployments,
  widget,
  widgets,
} from '../../node/compat/kubernetes/operators/bed.ts'
import { skipIf } from '../../skip.ts'
import { boundMs, done, soon } from './client.ts'

const test = skipIf(whyNoNetBed(), suite('garbage collection of real agents'))
const until = untilWithin(boundMs)
const secrets = '/api/v1/namespaces/default/secrets'
let bed: TestBed

test.before(async () => {
  bed = new TestBed({ agents: 2, machines: 3 })
  await bed.start()
})
test.after(() => bed.stop())

function dependent(name: string, owner: object): object {
  return { metadata: { name, ownerReferences: ownedBy(owner as KubeObject) }, data: { k: 'dg==' } }
}

test('an agent that no Kubernetes client has called collects, and a person restores', async () => {
  const [n1, n2] = bed.cluster.agents as [LocalAgent, LocalAgent]
  const hasVariable = async () => (await n2.request('GET', '/v1/variables/cfg.configmap')).ok
  await done(n1, 'POST', '/v1/jobs', sleeper('web', 0))
  assert.not.match(await (await n2.request('GET', '/metrics')).text(), 'kubernetes-collector')
  await done(n1, 'POST', configMaps, dependent('cfg', await done(n1, 'GET', `${deployments}/web`)))
  await until(hasVariable, 'n2 has the ConfigMap')
  await n1.terminate()
  await done(n2, 'DELETE', '/v1/jobs/web')
  await until(async () => !(await hasVariable()), 'the ConfigMap is collected')
  const { items } = await n2.get<Deletions>('/v1/deletions')
  assert.is(items[0]!.reason, 'it belonged to the deleted Deployment web')
  await said(n2, `deletions restore ${items[0]!.id}`)
  assert.ok(await hasVariable())
  n1.start()
})

test('a deletion that is not final costs no object', async () => {
  await bed.addAgent()
  await bed.cluster.whole()
  const { agents } = bed.cluster
  const [n1, , n3] = agents as [LocalAgent, LocalAgent, LocalAgent]
  const owner = await done(n1, 'POST', configMaps, { metadata: { name: 'owner' } })
  const secret = await done(n1, 'POST', secrets, dependent('password', owner))
  await done(n1, 'POST', crds, definition())
  await until(() => agree(agents), 'all have the objects')
  bed.network.part(3)
  await until(
    async () => (await n1.aliveCount()) === 2 && (await n3.aliveCount()) === 1,
    'the partition is noticed',
  )
  await done(n3, 'DELETE', `${crds}/widgets.example.com`)
  await done(n3, 'POST', crds, definition())
  await done(n1, 'DELETE', `${configMaps}/owner`)
  await soon(n1, `${secrets}/password`, ({ code }) => code === 404)
  await done(n1, 'POST', widgets, widget('orders'))
  await done(n3, 'PATCH', `${configMaps}/owner`, { metadata: { labels: { a: 'b' } } })
  bed.network.heal()
  await soon(n1, `${secrets}/password`, ({ data }) => data)
  // Once this is collected, the collector has seen the merge.
  const marker = await done(n1, 'POST', configMaps, { metadata: { name: 'marker' } })
  await done(n1, 'POST', configMaps, dependent('of-marker', marker))
  await until(() => agree(agents), 'the partition has healed')
  await done(n1, 'DELETE', `${configMaps}/marker`)
  for (const agent of agents) {
    await soon(agent, `${configMaps}/of-marker`, ({ code }) => code === 404)
    const { metadata, data } = await done(agent, 'GET', `${secrets}/password`)
    assert.equal([metadata.uid, data], [secret.metadata.uid, secret.data])
    await done(agent, 'GET', `${widgets}/orders`)
    await done(agent, 'GET', `${configMaps}/owner`)
  }
})

test.run()
