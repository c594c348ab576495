/** Priorities and quotas on real agents, by Kubernetes and by the native API. */
import * as assert from 'uvu/assert'
import type { Fields } from '../../../node/doors/kubernetes/objects/object.ts'
import type { LocalAgent } from '../../../scripts/cluster/cluster.ts'
import { workload } from '../../../scripts/trials/kubectl/story.ts'
import { submit } from '../allocations.ts'
import { ask, done, soon } from './client.ts'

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
  await done(a, 'DELETE', `${path}/q`, {})
  await soon(b, '/v1/jobs/team%2Fweb', ({ running }) => running === 3)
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
  await done(a, 'DELETE', `${deployments}/urgent`, {})
}

export async function preempts(a: LocalAgent, b: LocalAgent): Promise<void> {
  const { items: nodes } = await done(a, 'GET', '/v1/nodes')
  const most = Math.floor(0.6 * nodes[0].capacity.cpu)
  await done(a, 'PUT', '/v1/preemption?w=2', { on: true })
  await submit(a, sleeper('low', 2, most, { type: 'batch', priority: 10 }))
  for (const agent of [a, b]) await soon(agent, '/v1/jobs/low', ({ running }) => running === 2)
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
