/** Garbage collection by owner references. */

import { randomBytes, randomUUID } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../../../node/compat/kubernetes/objects/object.ts'
import { commandOf } from '../../../../../node/compat/shared/commit.ts'
import { pack } from '../../../../../node/compat/shared/documents.ts'
import { itemsOf } from '../../../../../node/features/backup/state/items.ts'
import { restore } from '../../../../../node/features/backup/state/restore.ts'
import { kinds } from '../../../../../protocol/records/kinds.ts'
import { memberNamed, type TestCluster } from '../../../api/cluster.ts'
import { runStarling } from '../../../cli/process.ts'
import {
  type Agent,
  configMaps,
  crds,
  definition,
  deployment,
  deployments,
  widget,
  widgets,
  withAgents,
} from './bed.ts'

const test = suite('garbage collection')

function ownedBy(...owners: Fields[]): Fields {
  const ownerReferences = owners.map(({ apiVersion, kind, metadata: { name, uid } }) => ({
    apiVersion,
    kind,
    name,
    uid,
    blockOwnerDeletion: true,
  }))
  return { ownerReferences }
}

function configMap(api: Agent, name: string, metadata: object = {}): Promise<Fields> {
  return api.ok('POST', configMaps, { metadata: { name, ...metadata } })
}

function cutOff(cluster: TestCluster, name: string): void {
  const others = ['n1', 'n2', 'n3'].filter((each) => each !== name)
  cluster.agents.network.partition([memberNamed(name)], others.map(memberNamed))
  const isDown = (at: string, of: string) =>
    cluster.view(at).memberState(memberNamed(of)) === 'down'
  cluster.until(
    () => others.every((each) => isDown(each, name) && isDown(name, each)),
    'the partition is noticed',
  )
}

function heal(cluster: TestCluster): void {
  cluster.agents.network.healAll()
  const isWhole = (name: string) => cluster.view(name).counts().members.alive === 3
  cluster.until(
    () => ['n1', 'n2', 'n3'].every(isWhole) && cluster.agents.areEqual(),
    'the partition has healed',
  )
}

test(
  'a custom resource takes its workload along, and that its own dependents',
  withAgents(2, async ([one, two], cluster) => {
    await one.ok('POST', crds, definition())
    const owner = await one.ok('POST', widgets, widget('a'))
    const workload = await one.ok('POST', deployments, deployment('web', ownedBy(owner)))
    await configMap(one, 'of-web', ownedBy(workload))
    await configMap(one, 'shared', ownedBy(owner, await configMap(one, 'other')))
    await one.ok('DELETE', `${widgets}/a`)
    // The name is taken again, and a slow operator still writes for the old owner.
    await configMap(one, 'new', ownedBy(await one.ok('POST', widgets, widget('a'))))
    await configMap(one, 'late', ownedBy(owner))
    await two.collect()
    assert.equal(await one.names(configMaps), ['new', 'other', 'shared'])
    assert.is((await one.ok('GET', `${configMaps}/shared`)).metadata.ownerReferences.length, 1)
    assert.equal(cluster.view().jobIds(), [])
  }),
)

test(
  'a restored object waits for its owner or its definition, but not for ever',
  withAgents(1, async ([api], cluster) => {
    await api.ok('POST', crds, definition())
    await api.ok('POST', widgets, widget('a'))
    await configMap(api, 'child', ownedBy(await api.ok('POST', deployments, deployment('web'))))
    await configMap(api, 'orphan', ownedBy(await configMap(api, 'gone')))
    const backup = itemsOf(cluster.view()).filter(({ name }) => !name.includes('gone'))
    for (const path of [`${deployments}/web`, `${configMaps}/gone`, `${crds}/widgets.example.com`])
      await api.ok('DELETE', path)
    await api.collect()
    assert.equal(await api.names(configMaps), [])
    const isOwner = ({ kind, name }) => kind === 'job' || name.includes('customresourcedefinitions')
    for (const items of [backup.filter((each) => !isOwner(each)), backup.filter(isOwner)]) {
      for (const item of items) await restore(item, api.backend)
      await api.collect()
    }
    cluster.agents.network.advance(11 * 60_000)
    await api.collect()
    assert.equal([await api.names(configMaps), await api.names(widgets)], [['child'], ['a']])
  }),
)

test(
  'restored objects stay under a definition that was installed again',
  withAgents(1, async ([api], cluster) => {
    await api.ok('POST', crds, definition())
    await api.ok('POST', widgets, widget('a'))
    const backup = itemsOf(cluster.view())
    await api.ok('DELETE', `${crds}/widgets.example.com`)
    await api.collect()
    await api.ok('POST', crds, definition())
    for (const item of backup) await restore(item, api.backend)
    cluster.agents.network.advance(11 * 60_000)
    await api.collect()
    assert.equal(await api.names(widgets), ['a'])
  }),
)

test(
  'a job that is stopped without this API is a deleted owner',
  withAgents(1, async ([api], cluster) => {
    await configMap(api, 'a', ownedBy(await api.ok('POST', deployments, deployment('web'))))
    cluster.apply({ type: 'delete-job', job: 'web', ifMatch: null, copies: null })
    // This one may be of a new Deployment that has not arrived.
    await configMap(api, 'b', ownedBy(deployment('web', { uid: randomUUID() })))
    await api.collect()
    assert.equal(await api.names(configMaps), ['b'])
  }),
)

test(
  'orphans lose their reference, also those that come later',
  withAgents(1, async ([api]) => {
    const owner = await configMap(api, 'owner')
    await configMap(api, 'early', ownedBy(owner))
    await api.ok('DELETE', `${configMaps}/owner`, { propagationPolicy: 'Orphan' })
    await api.collect()
    await configMap(api, 'late', ownedBy(owner))
    await api.collect()
    const { items } = await api.ok('GET', configMaps)
    assert.equal(
      items.map(({ metadata }: Fields) => [metadata.name, metadata.ownerReferences]),
      [
        ['early', undefined],
        ['late', undefined],
      ],
    )
  }),
)

test(
  'in the foreground an owner waits for the finalizers of its dependents, but not for itself',
  withAgents(1, async ([api]) => {
    const top = await configMap(api, 'top')
    const middle = await configMap(api, 'middle', ownedBy(top))
    await configMap(api, 'bottom', { ...ownedBy(middle), finalizers: ['example.com/hold'] })
    await api.ok('DELETE', `${configMaps}/top?propagationPolicy=Foreground`)
    await api.collect()
    assert.equal(await api.names(configMaps), ['bottom', 'middle', 'top'])
    await api.patch(`${configMaps}/bottom`, { metadata: { finalizers: null } })
    await api.collect()
    assert.equal(await api.names(configMaps), [])
    const a = await configMap(api, 'a')
    await api.patch(`${configMaps}/a`, { metadata: ownedBy(await configMap(api, 'b', ownedBy(a))) })
    await api.ok('DELETE', `${configMaps}/a?propagationPolicy=Foreground`)
    await api.collect()
    assert.equal(await api.names(configMaps), [])
  }),
)

test(
  'an owner that has not arrived, or has lost its name in a partition, deletes nothing',
  withAgents(3, async ([one, , three], cluster) => {
    await configMap(one, 'owner')
    await one.ok('DELETE', `${configMaps}/owner`)
    cluster.settle()
    cutOff(cluster, 'n3')
    await configMap(one, 'a', ownedBy(await configMap(three, 'owner')))
    await one.collect()
    await configMap(one, 'owner')
    heal(cluster)
    for (const api of [one, three]) await api.collect()
    assert.equal(await three.names(configMaps), ['a', 'owner'])
  }),
)

test(
  'the minority side collects nothing, so a new owner on the other side counts',
  withAgents(3, async ([one, , three], cluster) => {
    const owner = await configMap(one, 'owner')
    await one.ok('POST', deployments, deployment('adopted', ownedBy(owner)))
    await configMap(one, 'left', ownedBy(owner))
    cluster.settle()
    cutOff(cluster, 'n3')
    await one.patch(`${deployments}/adopted`, { metadata: ownedBy(await configMap(one, 'next')) })
    await three.ok('DELETE', `${configMaps}/owner`)
    await three.collect()
    assert.equal(await three.names(configMaps), ['left'])
    heal(cluster)
    await three.collect()
    assert.equal(
      [await one.names(configMaps), await one.names(deployments)],
      [['next'], ['adopted']],
    )
  }),
)

test(
  'an object whose definition was deleted on the other side goes, and a namespace waits for finalizers',
  withAgents(3, async ([one, , three], cluster) => {
    await one.ok('POST', crds, definition())
    cluster.settle()
    cutOff(cluster, 'n3')
    await three.ok('POST', widgets, widget('a'))
    await one.ok('DELETE', `${crds}/widgets.example.com`)
    heal(cluster)
    await one.ok('POST', crds, definition())
    await one.collect()
    assert.equal(await one.names(widgets), [])
    const inShop = widgets.replace('default', 'shop')
    await one.ok('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
    await one.ok('POST', inShop, widget('held', {}, { finalizers: ['example.com/hold'] }))
    await one.ok('POST', inShop, widget('plain'))
    await one.ok('DELETE', '/api/v1/namespaces/shop')
    assert.equal(await one.names(inShop), ['held'])
    await one.patch(`${inShop}/held`, { metadata: { finalizers: null } })
    await one.collect()
    assert.is((await one.ask('GET', '/api/v1/namespaces/shop')).status, 404)
  }),
)

const secrets = '/api/v1/namespaces/default/secrets'
const label = { metadata: { labels: { a: 'b' } } }

test(
  'a definition that the minority installs again keeps the later objects of the majority',
  withAgents(3, async ([one, , three], cluster) => {
    await one.ok('POST', crds, definition())
    cutOff(cluster, 'n3')
    await three.ok('DELETE', `${crds}/widgets.example.com`)
    await three.ok('POST', crds, definition())
    await one.ok('POST', widgets, widget('a', {}, { finalizers: ['example.com/hold'] }))
    heal(cluster)
    await one.collect()
    assert.is((await three.ok('GET', `${widgets}/a`)).metadata.deletionTimestamp, undefined)
    await one.ok('DELETE', `${crds}/widgets.example.com`)
    await one.collect()
    assert.ok((await three.ok('GET', `${widgets}/a`)).metadata.deletionTimestamp)
  }),
)

test(
  'an owner that comes back gets its dependents of every kind back',
  withAgents(3, async ([one, two, three], cluster) => {
    const owned = ownedBy(await one.ok('POST', crds, definition()))
    await one.ok('POST', crds, {
      ...definition(undefined, 'Gadget'),
      metadata: { name: 'gadgets.example.com', ...owned },
    })
    await one.ok('POST', '/api/v1/namespaces', { metadata: { name: 'shop', ...owned } })
    const inShop = deployments.replace('default', 'shop')
    await one.ok('POST', inShop, deployment('inner'))
    const web = await one.ok(
      'POST',
      deployments,
      deployment('web', ownedBy(await one.ok('POST', widgets, widget('a')))),
    )
    const data = { k: randomBytes(300_000).toString('base64') }
    await one.ok('POST', secrets, { metadata: { name: 'large', ...ownedBy(web) }, data })
    const services = '/api/v1/namespaces/default/services'
    const spec = { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] }
    await one.ok('POST', services, { metadata: { name: 'web', ...owned }, spec })
    const paths = [
      `${widgets}/a`,
      `${deployments}/web`,
      `${secrets}/large`,
      `${inShop}/inner`,
      `${services}/web`,
      `${crds}/gadgets.example.com`,
    ]
    const read = () =>
      Promise.all(
        paths.map(async (path) => {
          const { status, json } = await one.ask('GET', path)
          return (
            status === 200 && [
              json.metadata.uid,
              json.metadata.ownerReferences,
              json.spec,
              json.data,
            ]
          )
        }),
      )
    const before = await read()
    cutOff(cluster, 'n3')
    await one.ok('DELETE', `${crds}/widgets.example.com`)
    await one.collect()
    assert.equal((await read()).filter(Boolean), [])
    assert.equal(cluster.view().conflicts(), [])
    await three.ok('POST', inShop, deployment('late'))
    await three.patch(`${crds}/widgets.example.com`, label)
    heal(cluster)
    await two.collect()
    assert.equal(await read(), before)
    assert.equal(cluster.view().documents('deleted:'), [])
  }),
)

test(
  'objects whose definition lost a conflict stay, and do not block the deletion of their owner',
  withAgents(3, async ([one, , three], cluster) => {
    const owner = await configMap(one, 'owner')
    cutOff(cluster, 'n3')
    await one.ok('POST', crds, definition())
    await one.ok('POST', widgets, widget('owned', {}, ownedBy(owner)))
    await one.ok('POST', widgets, widget('free'))
    await three.ok('POST', crds, definition())
    await three.ok('DELETE', `${crds}/widgets.example.com`)
    heal(cluster)
    await one.ok('DELETE', `${configMaps}/owner`, { propagationPolicy: 'Foreground' })
    await one.collect()
    assert.equal([await one.names(crds), await one.names(configMaps)], [[], []])
    await one.ok('POST', crds, definition())
    assert.equal(await one.names(widgets), ['free'])
  }),
)

test(
  'a terminating object whose definition lost a conflict goes, with the policy of its deletion',
  withAgents(3, async ([one, , three], cluster) => {
    cutOff(cluster, 'n3')
    await one.ok('POST', crds, definition())
    for (const propagationPolicy of ['Foreground', 'Orphan']) {
      const name = propagationPolicy.toLowerCase()
      const finalizers = ['example.com/cleanup']
      const owner = await one.ok('POST', widgets, widget(name, {}, { finalizers }))
      await configMap(one, name, ownedBy(owner))
      await one.ok('DELETE', `${widgets}/${name}`, { propagationPolicy })
    }
    await three.ok('POST', crds, definition())
    await three.ok('DELETE', `${crds}/widgets.example.com`)
    heal(cluster)
    await one.collect()
    assert.equal([await one.names(crds), await one.names(configMaps)], [[], ['orphan']])
    await one.ok('POST', crds, definition())
    assert.equal(await one.names(widgets), [])
  }),
)

test(
  'an object with the finalizer orphan keeps its dependents when it follows its definition late',
  withAgents(3, async ([one, , three], cluster) => {
    await one.ok('POST', crds, definition())
    heal(cluster)
    cutOff(cluster, 'n3')
    const owner = await three.ok('POST', widgets, widget('a', {}, { finalizers: ['orphan'] }))
    await configMap(three, 'kept', ownedBy(owner))
    await one.ok('DELETE', `${crds}/widgets.example.com`)
    heal(cluster)
    await one.collect()
    assert.equal(await one.names(configMaps), ['kept'])
  }),
)

for (const path of [crds, '/api/v1/namespaces'])
  test(
    `a collected namespace that gets a new owner in ${path} on the other side gets its contents back`,
    withAgents(3, async ([one, , three], cluster) => {
      const namespaces = '/api/v1/namespaces'
      const owner = await one.ok('POST', namespaces, { metadata: { name: 'old' } })
      await one.ok('POST', namespaces, { metadata: { name: 'shop', ...ownedBy(owner) } })
      const inShop = secrets.replace('default', 'shop')
      await one.ok('POST', inShop, { metadata: { name: 'key' } })
      cluster.settle()
      cutOff(cluster, 'n3')
      await one.ok('DELETE', `${namespaces}/old`)
      await one.collect()
      assert.equal(await one.names(inShop), [])
      const next = await three.ok(
        'POST',
        path,
        path === crds ? definition() : { metadata: { name: 'new' } },
      )
      await three.patch(`${namespaces}/shop`, { metadata: ownedBy(next) })
      heal(cluster)
      await one.collect()
      assert.equal(await one.names(inShop), ['key'])
    }),
  )

test(
  'a foreground deletion completes in a minority, and leaves to the gate what it does not cover',
  withAgents(3, async ([one, , three], cluster) => {
    const owner = await configMap(one, 'owner')
    await configMap(one, 'bottom', ownedBy(await configMap(one, 'middle', ownedBy(owner))))
    await configMap(one, 'shared', ownedBy(owner, await configMap(one, 'other')))
    await claim(one, ownedBy(owner))
    cutOff(cluster, 'n3')
    await configMap(one, 'unknown', ownedBy(owner))
    await three.ok('DELETE', `${configMaps}/owner`, { propagationPolicy: 'Foreground' })
    await configMap(three, 'late', ownedBy(owner))
    await three.collect()
    assert.equal(await three.names(configMaps), ['late', 'other', 'shared'])
    assert.equal(await three.names(claims), ['data'])
    const { items } = await three.ok('GET', '/v1/deletions')
    assert.equal(
      items.map(({ name }) => name),
      ['default/bottom', 'default/middle'],
    )
    await three.ok('POST', `/v1/deletions/${items[0].id}/restore`)
    heal(cluster)
    await one.collect()
    assert.equal(await one.names(configMaps), ['bottom', 'other', 'shared'])
    assert.equal(await one.names(claims), [])
  }),
)

test(
  'an orphan deletion completes in a minority, and costs no dependent and no edit',
  withAgents(3, async ([one, , three], cluster) => {
    const owner = await configMap(one, 'owner')
    await configMap(one, 'known', ownedBy(owner))
    cutOff(cluster, 'n3')
    await configMap(one, 'unknown', ownedBy(owner))
    await one.patch(`${configMaps}/known`, { data: { k: 'new' } })
    await three.ok('DELETE', `${configMaps}/owner`, { propagationPolicy: 'Orphan' })
    await three.collect()
    assert.equal(await three.names(configMaps), ['known'])
    heal(cluster)
    await one.collect()
    const { items } = await one.ok('GET', configMaps)
    assert.equal(
      items.map(({ metadata, data }) => [metadata.name, metadata.ownerReferences, data?.k]),
      [
        ['known', undefined, 'new'],
        ['unknown', undefined, undefined],
      ],
    )
  }),
)

test(
  'a definition is deleted in a minority, and its objects return if that deletion loses',
  withAgents(3, async ([one, , three], cluster) => {
    await one.ok('POST', crds, definition())
    await one.ok('POST', widgets, widget('a'))
    cutOff(cluster, 'n3')
    await three.ok('DELETE', `${crds}/widgets.example.com`)
    await three.collect()
    assert.equal(await three.names(crds), [])
    await one.patch(`${crds}/widgets.example.com`, label)
    heal(cluster)
    await one.collect()
    assert.equal(await one.names(widgets), ['a'])
  }),
)

for (const isOld of [false, true])
  test(
    `a minority does not repeat ${isOld ? 'an old deletion' : 'the deletion of another node'}`,
    withAgents(3, async ([one, , three], cluster) => {
      await configMap(one, 'child', ownedBy(await configMap(one, 'owner')))
      const asked = isOld ? three : one
      await asked.ok('DELETE', `${configMaps}/owner`, { propagationPolicy: 'Foreground' })
      cutOff(cluster, 'n3')
      await one.collect()
      for (const name of ['child', 'owner']) await configMap(one, name)
      if (isOld) cluster.agents.network.advance(6 * 60_000)
      await three.collect()
      heal(cluster)
      assert.equal(await one.names(configMaps), ['child', 'owner'])
    }),
  )

test(
  'a claim with a volume waits for all nodes, and says so',
  withAgents(3, async ([one, , three], cluster) => {
    let owner = await configMap(one, 'owner')
    // These come back one after the other, and the claim must outlast that.
    for (const name of 'abcdefghijkl') owner = await configMap(one, name, ownedBy(owner))
    await claim(one, ownedBy(owner))
    await useClaim(one)
    await one.ok('DELETE', `${deployments}/db`)
    cutOff(cluster, 'n3')
    await one.ok('DELETE', `${configMaps}/owner`)
    await one.collect()
    const [{ name, waitsFor }] = (await one.ok('GET', '/v1/deletions')).waiting
    assert.is(name, 'default/data')
    assert.match(waitsFor, 'could not catch up with n3')
    await three.patch(`${configMaps}/owner`, label)
    heal(cluster)
    await one.collect()
    assert.is(cluster.view().volumes().length, 1)
    assert.equal(await one.ok('GET', '/v1/deletions'), { items: [], waiting: [] })
    await one.ok('DELETE', `${configMaps}/owner`)
    await one.collect()
    assert.equal([await one.names(claims), cluster.view().volumes()], [[], []])
  }),
)

test(
  'a person lists a collected object, and restores it with its dependents',
  withAgents(1, async ([api]) => {
    const say = async (...words: string[]) =>
      (await runStarling(['deletions', ...words], { env: { STARLING_API: api.url } })).out
    const middle = await configMap(api, 'middle', ownedBy(await configMap(api, 'top')))
    await configMap(api, 'bottom', ownedBy(middle))
    await configMap(api, 'replaced', ownedBy(middle))
    await api.ok('DELETE', `${configMaps}/top`)
    await api.collect()
    const [, id] = /^(\w+) .* default\/middle .*deleted ConfigMap top$/m.exec(await say())!
    for (const name of ['middle', 'replaced']) await configMap(api, name)
    assert.match((await api.ask('POST', `/v1/deletions/${id}/restore`)).text, 'its name is in use')
    await api.ok('DELETE', configMaps)
    assert.is(await say('restore', id), 'restored: ConfigMap default/middle\n')
    await api.collect()
    assert.equal(await api.names(configMaps), ['bottom', 'middle'])
    const [left] = (await api.ok('GET', '/v1/deletions')).items
    await api.ok('DELETE', `/v1/deletions/${left.id}`)
    assert.is((await api.ask('POST', `/v1/deletions/${left.id}/restore`)).status, 404)
  }),
)

test(
  'a collected workload comes back if the other side has given it a new owner',
  withAgents(3, async ([one, , three], cluster) => {
    await one.ok('POST', deployments, deployment('web', ownedBy(await configMap(one, 'owner'))))
    cutOff(cluster, 'n3')
    await one.ok('DELETE', `${configMaps}/owner`)
    await one.collect()
    assert.equal(await one.names(deployments), [])
    await three.patch(`${deployments}/web`, { metadata: ownedBy(await configMap(three, 'next')) })
    heal(cluster)
    await one.collect()
    assert.is((await one.ok('GET', `${deployments}/web`)).metadata.ownerReferences[0].name, 'next')
  }),
)

test(
  'a reference stays while the copy of its collected owner is incomplete',
  withAgents(3, async ([one, two, three], cluster) => {
    const middle = await configMap(one, 'middle', ownedBy(await configMap(one, 'top')))
    await configMap(one, 'shared', ownedBy(middle, await configMap(one, 'other')))
    cutOff(cluster, 'n3')
    await one.ok('DELETE', `${configMaps}/top`)
    await one.collect()
    await three.patch(`${configMaps}/top`, { data: { edited: 'yes' } })
    const [{ id }] = (await one.ok('GET', '/v1/deletions')).items
    const name = `deleted:${id}:0`
    const part = kinds.document.read(cluster.view().record(kinds.document.key(name)).body)
    cluster.apply(commandOf([{ documents: [{ name, body: null }] }]))
    heal(cluster)
    // The first agent still has the copy in memory.
    await two.collect()
    assert.equal(await one.names(configMaps), ['other', 'shared', 'top'])
    cluster.apply(commandOf([{ documents: [{ name, body: part }] }]))
    await two.collect()
    await one.ok('DELETE', `${configMaps}/other`)
    await two.collect()
    assert.equal(await one.names(configMaps), ['middle', 'shared', 'top'])
    const { metadata } = await one.ok('GET', `${configMaps}/shared`)
    assert.equal(metadata.ownerReferences, ownedBy(middle).ownerReferences)
  }),
)

test(
  'a ConfigMap that has returned without its variable gets it again',
  withAgents(1, async ([api], cluster) => {
    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'a', namespace: 'default' },
      data: { k: 'value' },
    }
    const documents = [{ name: 'k8s:configmaps:default:a', body: { text: pack({ object })! } }]
    cluster.apply(commandOf([{ documents }]))
    await api.collect()
    assert.match(cluster.view().variable('a.configmap')!.value, 'value')
  }),
)

test(
  'a workload that a person restores is not collected again',
  withAgents(1, async ([api]) => {
    await api.ok('POST', deployments, deployment('web', ownedBy(await configMap(api, 'owner'))))
    await api.ok('DELETE', `${configMaps}/owner`)
    await api.collect()
    const [{ id }] = (await api.ok('GET', '/v1/deletions')).items
    await api.ok('POST', `/v1/deletions/${id}/restore`)
    await api.collect()
    assert.is((await api.ok('GET', `${deployments}/web`)).metadata.ownerReferences, undefined)
  }),
)

test(
  'a workload that comes back without its document keeps its dependents',
  withAgents(3, async ([one, , three], cluster) => {
    await configMap(one, 'a', ownedBy(await one.ok('POST', deployments, deployment('web'))))
    cutOff(cluster, 'n3')
    await three.ok('DELETE', `${deployments}/web`)
    cluster.submit({ ...cluster.view().specs('web')!.spec, priority: 7 })
    heal(cluster)
    await one.collect()
    assert.equal([cluster.view().jobIds(), await one.names(configMaps)], [['web'], ['a']])
  }),
)

test(
  'an object keeps an owner that is deleted in the foreground while a node is missing',
  withAgents(3, async ([one, , three], cluster) => {
    await configMap(one, 'shared', ownedBy(await configMap(one, 'a'), await configMap(one, 'b')))
    cutOff(cluster, 'n3')
    for (const name of ['a', 'b']) {
      await one.ok('DELETE', `${configMaps}/${name}?propagationPolicy=Foreground`)
      await one.collect()
      assert.not.ok((await one.names(configMaps)).includes(name))
    }
    await three.patch(`${configMaps}/a`, label)
    heal(cluster)
    await one.collect()
    assert.equal(await one.names(configMaps), ['a', 'shared'])
  }),
)

for (const isSame of [true, false])
  test(
    `a collected workload whose job ${isSame ? 'is back gets its document' : 'name is taken keeps its copy'}`,
    withAgents(3, async ([one, , three], cluster) => {
      const owned = ownedBy(await configMap(one, 'owner'))
      const { uid } = (await one.ok('POST', deployments, deployment('web', owned))).metadata
      const { spec } = cluster.view().specs('web')!
      cutOff(cluster, 'n3')
      await one.ok('DELETE', `${configMaps}/owner`)
      await one.collect()
      await three.patch(`${configMaps}/owner`, label)
      const job = { ...(isSame ? spec : { id: 'web', tasks: spec.tasks }), priority: 7 }
      const how = { mode: 'upsert', ifMatch: null, copies: 1 } as const
      assert.ok(cluster.request({ type: 'submit-job', spec: job, ...how }, 'n3').ok)
      heal(cluster)
      await one.collect()
      assert.is((await one.ok('GET', `${deployments}/web`)).metadata.uid === uid, isSame)
      assert.is(cluster.view().specs('web')!.spec.priority, 7)
      assert.is((await one.ok('GET', '/v1/deletions')).items.length, isSame ? 0 : 1)
    }),
  )

const claims = '/api/v1/namespaces/default/persistentvolumeclaims'

function claim(api: Agent, metadata: object = {}): Promise<Fields> {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
  return api.ok('POST', claims, { metadata: { name: 'data', ...metadata }, spec })
}

function useClaim(api: Agent): Promise<Fields> {
  const containers = [
    { name: 'main', image: 'app', volumeMounts: [{ name: 'data', mountPath: '/d' }] },
  ]
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  return api.ok('POST', deployments, deployment('db', {}, { containers, volumes }))
}

test(
  'a minority finishes the deletion of a claim that was in use, and spares a new one of its name',
  withAgents(3, async ([one, two], cluster) => {
    await claim(one)
    await useClaim(one)
    await one.ok('DELETE', `${claims}/data`)
    cutOff(cluster, 'n1')
    await two.collect()
    const { uid } = (await claim(two)).metadata
    await one.collect()
    assert.equal(await one.names(claims), ['data'])
    await one.ok('DELETE', `${deployments}/db`)
    await one.collect()
    assert.equal(await one.names(claims), [])
    heal(cluster)
    await one.collect()
    assert.is((await one.ok('GET', `${claims}/data`)).metadata.uid, uid)
  }),
)

test(
  'a claim that loses its last finalizer while it is in use goes with its pod',
  withAgents(1, async ([api]) => {
    await claim(api, { finalizers: ['example.com/hold'] })
    await useClaim(api)
    await api.ok('DELETE', `${claims}/data`)
    await api.patch(`${claims}/data`, { metadata: { finalizers: null } })
    await api.ok('DELETE', `${deployments}/db`)
    await api.collect()
    assert.equal(await api.names(claims), [])
  }),
)

test(
  'objects in a cycle of owners go if all are deleted in the foreground',
  withAgents(1, async ([api]) => {
    for (const names of ['a', 'ab', 'abc']) {
      let last: Fields | undefined
      for (const name of names) last = await configMap(api, name, last && ownedBy(last))
      await api.patch(`${configMaps}/a`, { metadata: ownedBy(last!) })
      await api.ok('DELETE', `${configMaps}?propagationPolicy=Foreground`)
      await api.collect()
      assert.equal(await api.names(configMaps), [])
    }
  }),
)

for (const isRestored of [true, false])
  test(
    `a ${isRestored ? 'restored namespace gets' : 'new namespace does not get'} the collected contents`,
    withAgents(1, async ([api], cluster) => {
      const namespaces = '/api/v1/namespaces'
      const owned = ownedBy(await api.ok('POST', crds, definition()))
      await api.ok('POST', namespaces, { metadata: { name: 'shop', ...owned } })
      const inShop = deployments.replace('default', 'shop')
      await api.ok('POST', inShop, deployment('inner'))
      await api.ok('DELETE', `${crds}/widgets.example.com`)
      await api.collect()
      assert.equal(await api.names(inShop), [])
      cluster.agents.advance(2000)
      const { items } = await api.ok('GET', '/v1/deletions')
      const { id } = items.find(({ kind }) => kind === 'Namespace')
      if (isRestored) await api.ok('POST', `/v1/deletions/${id}/restore`)
      else await api.ok('POST', namespaces, { metadata: { name: 'shop' } })
      await api.collect()
      assert.equal(await api.names(inShop), isRestored ? ['inner'] : [])
    }),
  )

test(
  'the restore of a claim that is still in use says how to save its data',
  withAgents(1, async ([api]) => {
    await claim(api, ownedBy(await configMap(api, 'owner')))
    await useClaim(api)
    await api.ok('DELETE', `${configMaps}/owner`)
    await api.collect()
    const [{ id }] = (await api.ok('GET', '/v1/deletions')).items
    assert.match((await api.ask('POST', `/v1/deletions/${id}/restore`)).text, 'volume archive')
  }),
)

test.run()
