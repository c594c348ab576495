/** Clients write the parts of a status that are not computed. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../../node/compat/kubernetes/objects/object.ts'
import { withAgents } from './operators/bed.ts'
import { service, workload } from './world.ts'

const status = suite('kubernetes/status')
const core = '/api/v1/namespaces/default'
const apps = '/apis/apps/v1/namespaces/default'

status(
  'the address of a load balancer outlives an edit of its Service, but not the Service',
  withAgents(1, async ([api]) => {
    const [path, web] = [`${core}/services/web`, service('web', { app: 'web' })]
    const before = await api.ok('POST', `${core}/services`, web)
    const loadBalancer = { ingress: [{ hostname: 'lb.example' }] }
    const spec = { ...before.spec, selector: { app: 'other' } }
    const written = await api.ok('PUT', `${path}/status`, {
      ...before,
      spec,
      status: { loadBalancer },
    })
    assert.equal([written.spec, written.status], [before.spec, { loadBalancer }])
    assert.is((await api.ask('PUT', `${path}/status`, before)).status, 409)
    const edited = await api.ok('PUT', path, { ...written, spec, status: {} })
    assert.equal([edited.spec.selector, edited.status], [spec.selector, { loadBalancer }])
    await api.ok('DELETE', path)
    assert.equal((await api.ok('POST', `${core}/services`, web)).status, { loadBalancer: {} })
    assert.equal(api.backend.view().documents('k8s:services_status'), [])
  }),
)

status(
  'conditions of two managers join the computed ones, which no client changes',
  withAgents(1, async ([api], cluster) => {
    await api.ok('POST', `${apps}/statefulsets`, workload('StatefulSet', 'db', {}, 1))
    cluster.settle()
    const { version } = cluster.view().job('db.statefulset')!
    const path = `${core}/pods/db-0/status`
    const podWith = (type: string, holds = 'True') => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'db-0' },
      status: { conditions: [{ type, status: holds }] },
    })
    for (const manager of ['one', 'two'])
      assert.is((await api.apply(path, manager, podWith(`example.com/${manager}`))).status, 200)
    const ignored = await api.patch(path, podWith('Ready', 'False'), 'strategic-merge-patch+json')
    assert.match(ignored.headers.get('warning')!, /computed/)
    const conditionsOf = async () =>
      (await api.ok('GET', path)).status.conditions.map((it: Fields) => `${it.type} ${it.status}`)
    const computed = ['Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map(
      (it) => `${it} True`,
    )
    assert.equal(await conditionsOf(), [
      ...computed,
      'example.com/one True',
      'example.com/two True',
    ])
    await api.apply(path, 'one', { ...podWith(''), status: {} })
    assert.equal(await conditionsOf(), [...computed, 'example.com/two True'])
    assert.is(cluster.view().job('db.statefulset')!.version, version)
    await api.ok('DELETE', `${core}/pods/db-0`)
    cluster.settle()
    assert.equal(await conditionsOf(), computed)
  }),
)

status.run()
