/** Priorities and quotas on real agents, by Kubernetes and by the native API. */
import * as assert from 'uvu/assert'
import type { Fields } from '../../../node/compat/kubernetes/objects/object.ts'
import { type LocalAgent, until } from '../../../scripts/cluster/cluster.ts'
import { submit } from '../../../scripts/testbed/client/allocations.ts'
import { said } from '../../../scripts/testbed/client/command-line.ts'
import { untilAgreed } from '../../../scripts/testbed/client/shapes.ts'
import { workload } from '../../../scripts/trials/kubectl/story.ts'
import { ask, boundMs, done, soon } from './client.ts'

function sleeper(id: string, count: number, cpu: number, more: object = {}) {
  const main = { name: 'main', process: { command: ['sleep', '600'] }, resources: { cpu } }
  return { id, count, tasks: [main], ...more }
}

export async function limitsItsFolder(a: LocalAgent, b: LocalAgent): Promise<void> {
  const path = '/api/v1/namespaces/team/resourcequotas'
  const hard = { pods: '2', 'requests.memory': '1Gi', 'limits.cpu': '1' }
  await done(a, 'POST', '/api/v1/namespaces', { metadata: { name: 'team' } })
  await done(a, 'PUT', '/v1/quotas/team', { maxPriority: 60 })
  const { warnings } = await ask(a, 'POST', path, { metadata: { name: 'q' }, spec: { hard } })
  assert.match(warnings, /and not limits\.cpu/)
  await soon(b, '/v1/quotas', ({ items }) => items[0]?.limit?.memory === 1024)
  await submit(b, sleeper('team/web', 3, 1))
  await soon(a, '/v1/jobs/team%2Fweb', ({ running }) => running === 2)
  assert.match((await done(a, 'GET', '/v1/jobs/team%2Fweb/why')).note, /limit of instances 2/)
  const { status } = await done(a, 'GET', `${path}/q`)
  assert.equal(status.used, { pods: '2', 'requests.memory': '128Mi' })
  await untilAgreed([a, b])
  const metrics = await Promise.all(
    [a, b].map(({ api }) => fetch(`${api}/metrics`).then((it) => it.text())),
  )
  assert.equal(metrics.join().match(/^starling_quota_used.*/gm), [
    'starling_quota_used_ratio{folder="team"} 1',
  ])
  const table = await said(a, 'quotas set team --limit memory=2Gi --limit cpu=500m,disk=none')
  assert.match(table, /cpu +2m +- +500m.*memory +128Mi +- +2.0Gi/s)
  assert.is((await done(a, 'GET', `${path}/q`)).status.hard['requests.memory'], '2Gi')
  await said(a, 'quotas set team --limit none')
  await done(a, 'PUT', `${path}/q`, await done(a, 'GET', `${path}/q`))
  assert.equal((await done(a, 'GET', '/v1/quotas')).items[0].limit, { memory: 1024, instances: 2 })
  await done(a, 'DELETE', `${path}/q`, {})
  await soon(b, '/v1/jobs/team%2Fweb', ({ running }) => running === 3)
  await untilAgreed([a, b])
  const { items } = await done(a, 'GET', '/v1/quotas')
  assert.equal([items[0].limit, items[0].maxPriority], [undefined, 60])
  await done(a, 'POST', path, { metadata: { name: 'q' }, spec: { hard } })
  await done(a, 'DELETE', '/api/v1/namespaces/team', {})
  assert.is((await done(a, 'GET', '/v1/quotas')).items[0].limit.instances, 2)
}

export async function givesPriority(a: LocalAgent, b: LocalAgent): Promise<void> {
  const deployments = '/apis/apps/v1/namespaces/default/deployments'
  const urgent = structuredClone(workload('Deployment', 'urgent')) as Fields
  urgent.spec.template.spec.priorityClassName = 'high'
  assert.match((await ask(a, 'POST', deployments, urgent)).warnings, /names no PriorityClass/)
  const high = { metadata: { name: 'high' }, value: 1_000_000 }
  const { warnings } = await ask(a, 'POST', '/apis/scheduling.k8s.io/v1/priorityclasses', high)
  assert.match(warnings, /starling preemption on/)
  await soon(b, '/v1/jobs/urgent', ({ priority }) => priority === 80)
  const low = { metadata: { name: 'low' }, value: -1000 }
  await done(a, 'POST', '/apis/scheduling.k8s.io/v1/priorityclasses', low)
  urgent.spec.template.spec.priorityClassName = 'low'
  await done(a, 'PUT', `${deployments}/urgent`, urgent)
  await soon(b, '/v1/jobs/urgent', ({ priority }) => priority === 35)
  await done(a, 'DELETE', `${deployments}/urgent`, {})
}

export async function preempts(a: LocalAgent, b: LocalAgent): Promise<void> {
  const { items: nodes } = await done(a, 'GET', '/v1/nodes')
  const most = Math.floor(0.6 * nodes[0].capacity.cpu)
  await done(a, 'PUT', '/v1/preemption?w=2', { on: true })
  await submit(a, sleeper('low', 2, most, { type: 'batch', priority: 10 }))
  for (const agent of [a, b]) await soon(agent, '/v1/jobs/low', ({ running }) => running === 2)
  await untilAgreed([a, b])
  const web = sleeper('high', 1, most)
  const [{ preempts }] = (await done(b, 'POST', '/v1/plan', web)).slots
  await submit(b, web)
  await soon(a, '/v1/jobs/high', ({ running }) => running === 1)
  const victim = await done(a, 'GET', `/v1/allocations/${preempts[0].allocation}`)
  assert.equal([victim.preemptedFor, preempts.length], ['high', 1])
  await done(a, 'DELETE', '/v1/jobs/high')
  await soon(b, '/v1/jobs/low', ({ running, failed }) => running === 2 && failed === 0)
  await done(a, 'DELETE', '/v1/jobs/low')
}

export async function killsWhatWillNotStop(a: LocalAgent, b: LocalAgent): Promise<void> {
  const command = ['sh', '-c', 'trap "" TERM; echo deaf; sleep 600']
  const tasks = [{ name: 'main', process: { command }, stopGrace: '10m' }]
  await submit(a, { id: 'deaf', count: 2, tasks })
  const isDeaf = async () => (await said(a, 'logs deaf')).match(/deaf$/gm)?.length === 2
  await soon(a, '/v1/jobs/deaf', ({ running }) => running === 2)
  await until(isDeaf, 'both ignore the signal', boundMs)
  await said(a, 'stop deaf')
  const path = '/v1/allocations?job=deaf'
  await soon(b, path, ({ items }) => items.every(({ state }: Fields) => state === 'stopping'))
  await said(b, 'stop deaf --kill --wait --timeout 1m')
}
