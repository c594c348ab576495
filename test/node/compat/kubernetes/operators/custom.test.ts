/** CustomResourceDefinitions and their objects, through the API. */
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../../../node/compat/kubernetes/objects/object.ts'
import {
  crds,
  definition,
  open,
  refused,
  userWith,
  version,
  widget,
  widgets,
  withAgents,
} from './bed.ts'

const test = suite('custom resources')

const aggregated = {
  accept: 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList',
}
const table = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' }
const withStatus = { subresources: { status: {} } }

const spec = {
  type: 'object',
  required: ['color'],
  properties: {
    color: { type: 'string', enum: ['red', 'blue'], description: 'How it looks.' },
    size: { type: 'integer', minimum: 1, default: 3 },
    code: { type: 'string', pattern: '^(?i)[a-z]+\\z' },
    port: { 'x-kubernetes-int-or-string': true, anyOf: [{ type: 'integer' }, { type: 'string' }] },
    extra: open,
    tags: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
    parts: {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
      items: {
        type: 'object',
        required: ['name'],
        properties: { name: { type: 'string' }, weight: { type: 'number', default: 1 } },
      },
    },
  },
}

test(
  'an object is pruned, defaulted and validated by its schema',
  withAgents(1, async ([api]) => {
    await api.ok('POST', crds, definition([version('v1', spec)]))
    const given = {
      color: 'red',
      typo: 1,
      code: null,
      port: 80,
      extra: { a: null },
      parts: [{ name: 'a' }],
    }
    refused(
      await api.ask('POST', `${widgets}?fieldValidation=Strict`, widget('a', given)),
      400,
      'spec.typo',
    )
    const made = await api.ask('POST', widgets, widget('a', given))
    assert.match(made.headers.get('warning')!, 'spec.typo')
    assert.equal(made.json.spec, {
      color: 'red',
      size: 3,
      port: 80,
      extra: { a: null },
      parts: [{ name: 'a', weight: 1 }],
    })
    const wrong = { size: 0, code: 'a1', port: true, tags: ['x', 'x'], parts: [{ name: 7 }] }
    const { json } = await api.ask('POST', widgets, widget('b', wrong))
    assert.equal(json.details.causes.map(({ field }: Fields) => field).sort(), [
      'spec.code',
      'spec.color',
      'spec.parts[0].name',
      'spec.port',
      'spec.size',
      'spec.tags[1]',
    ])
    await api.ok('POST', `${widgets}?dryRun=All`, widget('c', { color: 'blue' }))
    assert.equal(await api.names(widgets), ['a'])
    refused(await api.patch(`${widgets}/a`, {}, 'strategic-merge-patch+json'), 415)
  }),
)

test(
  'a new schema gives old objects its defaults, and lets their invalid values stay',
  withAgents(1, async ([api]) => {
    await api.ok('POST', crds, definition())
    await api.ok('POST', widgets, widget('a', { color: 'green', gone: 1 }))
    const changed = await api.patch(`${crds}/widgets.example.com`, {
      spec: { versions: [version('v1', spec)] },
    })
    assert.is(changed.json.metadata.generation, 2)
    assert.equal((await api.ok('GET', `${widgets}/a`)).spec, { color: 'green', size: 3 })
    assert.is((await api.patch(`${widgets}/a`, { spec: { size: 4 } })).status, 200)
    refused(await api.patch(`${widgets}/a`, { spec: { color: 'pink' } }), 422, 'Unsupported value')
  }),
)

test(
  'status and scale change only their part, and the generation counts the rest',
  withAgents(1, async ([api]) => {
    const scale = { specReplicasPath: '.spec.count', statusReplicasPath: '.status.count' }
    await api.ok(
      'POST',
      crds,
      definition([version('v1', open, { subresources: { status: {}, scale } })]),
    )
    const made = await api.ok('POST', widgets, {
      ...widget('a', { count: 1 }),
      status: { count: 9 },
    })
    assert.is(made.status, undefined)
    const { json } = await api.patch(`${widgets}/a/status`, {
      spec: { count: 5 },
      status: { count: 1 },
    })
    assert.equal(
      [json.spec, json.status, json.metadata.generation],
      [{ count: 1 }, { count: 1 }, 1],
    )
    refused(await api.ask('PUT', `${widgets}/a`, made), 409)
    refused(await api.ask('PUT', `${widgets}/a`, widget('a')), 422, 'metadata.resourceVersion')
    const scaled = await api.patch(`${widgets}/a/scale`, { spec: { replicas: 4 } })
    assert.equal([scaled.json.spec, scaled.json.status], [{ replicas: 4 }, { replicas: 1 }])
    const last = (
      await api.patch(`${widgets}/a`, { metadata: { labels: { a: 'b' } }, status: null })
    ).json
    assert.equal(
      [last.spec, last.status, last.metadata.generation],
      [{ count: 4 }, { count: 1 }, 2],
    )
    refused(await api.patch(`${widgets}/a/scale`, { spec: { replicas: -1 } }), 422)
    refused(await api.apply(`${widgets}/b/status`, 'one', widget('b')), 404)
  }),
)

test(
  'server-side apply follows the list types, and the status has its own owners',
  withAgents(1, async ([api]) => {
    await api.ok('POST', crds, definition([version('v1', spec, withStatus)]))
    const apply = (manager: string, fields: object) =>
      api.apply(`${widgets}/a`, manager, widget('a', fields))
    await apply('one', { color: 'red', tags: ['x'], parts: [{ name: 'a' }, { name: 'b' }] })
    await apply('two', { tags: ['y'], parts: [{ name: 'c', weight: 2 }] })
    refused(await apply('two', { color: 'blue' }), 409, '.spec.color')
    const { json } = await apply('one', { color: 'red', parts: [{ name: 'b' }] })
    assert.equal(
      [json.spec.tags, json.spec.parts.map(({ name }: Fields) => name)],
      [['y'], ['b', 'c']],
    )
    const report = (manager: string, status: object) =>
      api.apply(`${widgets}/a/status`, manager, { ...widget('a', { color: 'blue' }), status })
    await report('one', { a: 1, b: 1 })
    await report('two', { c: 1 })
    const last = (await report('one', { a: 2 })).json
    assert.equal([last.status, last.spec], [{ a: 2, c: 1 }, json.spec])
    const again = await apply('one', { color: 'red', parts: [{ name: 'b' }] })
    assert.is(again.json.metadata.resourceVersion, last.metadata.resourceVersion)
  }),
)

test(
  'discovery, OpenAPI, tables and field selectors know the kind in each version',
  withAgents(1, async ([api]) => {
    const additionalPrinterColumns = [
      { name: 'Size', type: 'integer', jsonPath: '.spec.size' },
      { name: 'B', type: 'string', jsonPath: '.spec.parts[?(@.name=="b")].weight' },
    ]
    const more = {
      ...withStatus,
      additionalPrinterColumns,
      selectableFields: [{ jsonPath: '.spec.color' }],
    }
    const versions = [
      version('v1beta1', spec, { deprecated: true }),
      version('v1', spec, more),
      version('v2', spec, { served: false }),
    ]
    await api.ok(
      'POST',
      crds,
      definition(versions, 'Widget', { names: { shortNames: ['wg'], categories: ['all'] } }),
    )
    const group = await api.ok('GET', '/apis/example.com')
    assert.equal(
      group.versions.map((each: Fields) => each.version),
      ['v1', 'v1beta1'],
    )
    const { items } = await api.ok('GET', '/apis', undefined, aggregated)
    const [entry] = items.at(-1).versions[0].resources
    assert.equal(
      [entry.shortNames, entry.categories, entry.subresources[0].subresource],
      [['wg'], ['all'], 'status'],
    )
    const { paths } = await api.ok('GET', '/openapi/v3')
    const { components } = await api.ok('GET', paths['apis/example.com/v1'].serverRelativeURL)
    assert.equal(components.schemas['com.example.v1.Widget'].properties.spec, spec)
    await api.ok(
      'POST',
      widgets,
      widget('a', { color: 'red', parts: [{ name: 'a' }, { name: 'b', weight: 2 }] }),
    )
    const older = widgets.replace('v1', 'v1beta1')
    const made = await api.ask('POST', older, {
      ...widget('b', { color: 'blue' }),
      apiVersion: 'example.com/v1beta1',
    })
    assert.match(made.headers.get('warning')!, 'deprecated')
    assert.is((await api.ok('GET', `${widgets}/b`)).apiVersion, 'example.com/v1')
    const { rows } = await api.ok('GET', widgets, undefined, table)
    assert.equal(
      rows.map(({ cells }: Fields) => cells),
      [
        ['a', 3, '2'],
        ['b', 3, null],
      ],
    )
    assert.equal(await api.names(`${widgets}?fieldSelector=spec.color=blue`), ['b'])
    for (const path of [
      widgets.replace('v1', 'v2'),
      '/apis/a.b/v1/%25%20%C3%A9',
      `/apis/a.b/v1/${'a'.repeat(999)}`,
    ])
      refused(await api.ask('GET', path), 404)
  }),
)

test(
  'a definition that cannot be enforced is refused, and a name belongs to the first',
  withAgents(1, async ([api]) => {
    const faults: [object, string][] = [
      [{ properties: {} }, 'type: Required value'],
      [{ type: 'string', pattern: '(' }, 'valid regular expression'],
      [{ type: 'string', pattern: 'a{1000}'.repeat(50) }, 'too large'],
      [{ type: 'string', default: 1 }, 'must be of type string'],
      [{ type: 'object', $ref: '#/a' }, '$ref'],
      [
        { type: 'string', 'x-kubernetes-validations': [{ rule: 'self.nothing()' }] },
        'compilation failed',
      ],
    ]
    for (const [schema, message] of faults)
      refused(await api.ask('POST', crds, definition([version('v1', schema)])), 422, message)
    const names = { shortNames: ['w'] }
    await api.ok('POST', crds, definition(undefined, 'Widget', { names }))
    const { status } = await api.ok('POST', crds, definition(undefined, 'Wheel', { names }))
    assert.equal(
      status.conditions.map((each: Fields) => each.status),
      ['False', 'False'],
    )
    refused(await api.ask('GET', '/apis/example.com/v1/wheels'), 404)
    await api.ok('DELETE', `${crds}/widgets.example.com`)
    assert.equal(await api.names('/apis/example.com/v1/wheels'), [])
  }),
)

test(
  'a custom kind gets nothing of a built-in kind with its name',
  withAgents(1, async ([api], cluster) => {
    for (const kind of [
      'Service',
      'Deployment',
      'Secret',
      'Namespace',
      'Pod',
      'Lease',
      'Selfsubjectthing',
    ]) {
      const path = widgets.replace('widget', kind.toLowerCase())
      await api.ok('POST', crds, definition(undefined, kind))
      const made = await api.ok('POST', path, { ...widget('a.b', { selector: 1 }), kind })
      assert.equal(made.spec, { selector: 1 })
      assert.is((await api.patch(`${path}/a.b`, { spec: { selector: 2 } })).status, 200)
      assert.equal(await api.names(path), ['a.b'])
      refused(await api.ask('GET', path, undefined, { 'impersonate-user': 'nobody' }), 403)
      assert.is((await api.ok('DELETE', `${path}/a.b`)).kind, 'Status')
    }
    assert.equal(cluster.view().jobIds(), [])
  }),
)

test(
  'bindings decide, and nobody grants rights on a kind that is defined later',
  withAgents(1, async ([api]) => {
    const onWidgets = { apiGroups: ['example.com'], resources: ['widgets'], verbs: ['list'] }
    const onRoles = {
      apiGroups: ['rbac.authorization.k8s.io'],
      resources: ['roles'],
      verbs: ['create'],
    }
    const user = await userWith(api, 'ann', [onWidgets, onRoles])
    const grant = (name: string, rule: object) =>
      api.ask(
        'POST',
        '/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles',
        { metadata: { name }, rules: [rule] },
        user,
      )
    assert.is((await grant('a', onWidgets)).status, 201)
    refused(await grant('b', { ...onWidgets, verbs: ['create'] }), 403, 'not currently held')
    refused(await grant('c', { ...onWidgets, apiGroups: ['*'] }), 403, 'not currently held')
    await api.ok('POST', crds, definition())
    await api.ok('GET', widgets, undefined, user)
    refused(await api.ask('POST', widgets, widget('a'), user), 403)
  }),
)

test(
  'a watch at another agent sees the objects go with their definition, and ends',
  withAgents(2, async ([one, two]) => {
    await one.ok('POST', crds, definition())
    await two.ok('POST', widgets, widget('a', {}, { finalizers: ['example.com/hold'] }))
    await one.ok('DELETE', `${crds}/widgets.example.com`)
    await one.collect()
    refused(await two.ask('POST', widgets, widget('b')), 403, 'terminating')
    const { body } = await fetch(`${two.url}${widgets}?watch=1`)
    const types: string[] = []
    for await (const line of createInterface(Readable.fromWeb(body as never))) {
      const { type, object } = JSON.parse(line)
      if (types.push(type) > 1) continue
      assert.ok(object.metadata.deletionTimestamp)
      await one.patch(`${widgets}/a`, { metadata: { finalizers: null } })
      await one.collect()
    }
    assert.equal(types, ['ADDED', 'DELETED'])
    assert.equal(await two.names(crds), [])
  }),
)

test.run()
