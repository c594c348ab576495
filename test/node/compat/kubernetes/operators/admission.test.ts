/** Admission webhooks and policies. The webhooks are real TLS servers on loopback. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../../../node/compat/kubernetes/objects/object.ts'
import type { TestCluster } from '../../../api/cluster.ts'
import {
  type Agent,
  configMaps,
  crds,
  definition,
  deployment,
  deployments,
  refused,
  userWith,
  version,
  widget,
  widgets,
  withAgents,
} from './bed.ts'
import { caBundle, TlsServer } from './server.ts'

const test = suite('admission')
const admission = '/apis/admissionregistration.k8s.io/v1'

function on(resource: string, ...operations: string[]): Fields {
  return { operations, apiGroups: ['*'], apiVersions: ['*'], resources: [resource] }
}

function patched(...operations: object[]): Fields {
  return { allowed: true, patchType: 'JSONPatch', patch: btoa(JSON.stringify(operations)) }
}

const denied = { allowed: false, status: { code: 403, message: 'no' } }

class Hooks {
  /** The requests that have come, each with the name of its webhook. */
  readonly seen: Fields[] = []
  url = ''
  readonly #api: Agent
  readonly #answers = new Map<string, (request: Fields) => unknown>()
  readonly server = new TlsServer(async ({ url }, body) => {
    const [name, { request }] = [url!.split(/[/?]/)[1]!, JSON.parse(body)]
    this.seen.push({ hook: name, ...request })
    const response = await this.#answers.get(name)!(request)
    return response && { response: { uid: request.uid, ...response } }
  })

  constructor(api: Agent) {
    this.#api = api
  }

  configuration(name: string, rule: Fields, more: Fields = {}): Fields {
    const clientConfig = { url: `${this.url}/${name}`, caBundle }
    const usual = { sideEffects: 'None', admissionReviewVersions: ['v1'], timeoutSeconds: 30 }
    return {
      metadata: { name },
      webhooks: [{ name: `${name}.example.com`, clientConfig, rules: [rule], ...usual, ...more }],
    }
  }

  async add(
    type: string,
    name: string,
    rule: Fields,
    answer: (request: Fields) => unknown,
    more: Fields = {},
  ): Promise<void> {
    this.#answers.set(name, answer)
    await this.#api.ok(
      'POST',
      `${admission}/${type}webhookconfigurations`,
      this.configuration(name, rule, more),
    )
  }
}

function withHooks(
  run: (api: Agent, hooks: Hooks, cluster: TestCluster) => Promise<void>,
  isPod = false,
) {
  return withAgents(1, async ([api], cluster) => {
    const hooks = new Hooks(api)
    if (isPod) await hooks.server.listenAsPod(api, cluster)
    else hooks.url = await hooks.server.listen()
    await run(api, hooks, cluster).finally(() => hooks.server.close())
  })
}

test(
  'mutating webhooks run in order and again if needed, then the schema, then validating ones',
  withHooks(async (api, hooks) => {
    const spec = { type: 'object', required: ['b'], additionalProperties: { type: 'integer' } }
    await api.ok('POST', crds, definition([version('v1', spec), version('v2', spec)]))
    const rule = { ...on('widgets', 'CREATE', 'UPDATE'), apiVersions: ['v2'] }
    const count = ({ object }: Fields) =>
      patched({ op: 'add', path: '/spec/a', value: object.spec.b ?? 0 })
    await hooks.add('mutating', 'a', rule, count, { reinvocationPolicy: 'IfNeeded' })
    await hooks.add('mutating', 'b', rule, () => patched({ op: 'add', path: '/spec/b', value: 7 }))
    await hooks.add('validating', 'c', rule, async ({ object, name }) => {
      // A webhook may write in the namespace of its request.
      await api.ok('POST', configMaps, { metadata: { generateName: name } })
      return { ...(object.spec.bad ? denied : { allowed: true }), warnings: ['careful'] }
    })
    const made = await api.ask('POST', `${widgets}?dryRun=All`, widget('x'))
    assert.equal([made.json.spec, made.json.apiVersion], [{ a: 7, b: 7 }, 'example.com/v1'])
    assert.match(made.headers.get('warning')!, 'careful')
    assert.equal(
      hooks.seen.map(({ hook }) => hook),
      ['a', 'b', 'a', 'c'],
    )
    const { dryRun, kind, requestKind } = hooks.seen[0]!
    assert.equal([dryRun, kind.version, requestKind.version], [true, 'v2', 'v1'])
    await api.ok('POST', widgets, widget('x'))
    refused(
      await api.patch(`${widgets}/x`, { spec: { bad: 1 } }),
      403,
      'admission webhook "c.example.com" denied the request: no',
    )
    assert.equal(hooks.seen.at(-1)!.oldObject.spec, { a: 7, b: 7 })
  }),
)

test(
  'selectors and conditions choose the requests',
  withHooks(async (api, hooks) => {
    await api.ok('POST', '/api/v1/namespaces', {
      metadata: { name: 'shop', labels: { strict: 'yes' } },
    })
    await hooks.add('validating', 'a', on('configmaps', 'CREATE'), () => denied, {
      namespaceSelector: { matchLabels: { strict: 'yes' } },
      objectSelector: { matchExpressions: [{ key: 'skip', operator: 'DoesNotExist' }] },
      matchConditions: [{ name: 'bad', expression: "object.metadata.name.startsWith('bad')" }],
    })
    const inShop = configMaps.replace('default', 'shop')
    await api.ok('POST', configMaps, { metadata: { name: 'bad' } })
    await api.ok('POST', inShop, { metadata: { name: 'good' } })
    await api.ok('POST', inShop, { metadata: { name: 'bad-1', labels: { skip: '' } } })
    refused(await api.ask('POST', inShop, { metadata: { name: 'bad-2' } }), 403)
    assert.is(hooks.seen.length, 1)
  }),
)

test(
  'a webhook that fails refuses the write unless it may be ignored, and can always be removed',
  withHooks(async (api, hooks) => {
    const failures: [Fields, (request: Fields) => unknown, string][] = [
      [{ timeoutSeconds: 1 }, () => undefined, 'deadline exceeded'],
      [{}, () => ({ allowed: true, uid: 'other' }), 'response.uid'],
      [{ clientConfig: { url: `${hooks.url}/a` } }, () => ({ allowed: true }), 'certificate'],
      [
        { clientConfig: { service: { namespace: 'default', name: 'none' } } },
        () => denied,
        'no endpoints',
      ],
    ]
    for (const [more, answer, message] of failures) {
      await hooks.add('validating', 'a', on('*', '*'), answer, more)
      refused(await api.ask('POST', configMaps, { metadata: { name: 'a' } }), 500, message)
      await api.ok('DELETE', `${admission}/validatingwebhookconfigurations/a`)
    }
    await hooks.add('validating', 'a', on('*', '*'), () => ({ uid: 'other' }), {
      failurePolicy: 'Ignore',
    })
    await api.ok('POST', configMaps, { metadata: { name: 'a' } })
    await hooks.add('mutating', 'b', on('*', '*'), () =>
      patched({ op: 'add', path: '/metadata/name', value: 'c' }),
    )
    refused(await api.ask('POST', configMaps, { metadata: { name: 'b' } }), 500, 'is not valid')
  }),
)

test(
  'only an admin names a URL, and nobody one without TLS or of a link-local address',
  withHooks(async (api, hooks) => {
    const path = `${admission}/validatingwebhookconfigurations`
    const to = (clientConfig: object) =>
      hooks.configuration('a', on('nothing', 'CREATE'), { clientConfig })
    for (const url of [
      'http://127.0.0.1/',
      'https://169.254.0.9/',
      'https://[::ffff:169.254.0.9]/',
      'https://[FE80:0::9]/',
    ])
      refused(await api.ask('POST', `${path}?dryRun=All`, to({ url })), 422, 'clientConfig.url')
    const user = await userWith(api, 'ann', [
      { apiGroups: ['admissionregistration.k8s.io'], resources: ['*'], verbs: ['*'] },
    ])
    refused(await api.ask('POST', path, to({ url: hooks.url }), user), 403, 'only an admin token')
    await api.ok('POST', path, to({ url: 'https://hook.default.svc/' }), user)
    await api.ok('PUT', `${path}/a`, to({ url: hooks.url }))
    await api.ok('PUT', `${path}/a`, to({ url: hooks.url, caBundle }), user)
  }),
)

test(
  'a webhook on pods changes and refuses the pods of a workload, whose template stays as written',
  withHooks(async (api, hooks, cluster) => {
    const client = (name: string) => ({
      clientConfig: { service: { namespace: 'default', name: 'hook', path: `/${name}` }, caBundle },
    })
    const inject = ({ object: { spec } }: Fields) =>
      patched({
        op: 'add',
        path: '/spec/containers/-',
        value: {
          name: 'side',
          image: 'side:1',
          volumeMounts: [spec.containers[0].volumeMounts[0]],
        },
      })
    await hooks.add('mutating', 'a', on('pods', 'CREATE'), inject, client('a'))
    await hooks.add(
      'validating',
      'b',
      on('pods', 'CREATE'),
      ({ object }) => (object.spec.containers[0].image === 'bad' ? denied : { allowed: true }),
      client('b'),
    )
    const tasks = () =>
      cluster
        .view()
        .job('web')!
        .spec.tasks.map(({ docker }) => docker!.image)
    const made = await api.ok('POST', deployments, deployment('web'))
    assert.equal(
      [
        made.spec.template.spec.containers.length,
        made.metadata.annotations?.['starling/template-before-webhooks'],
      ],
      [1, undefined],
    )
    assert.equal(tasks(), ['app:1', 'side:1'])
    await api.patch(`${deployments}/web`, { metadata: { labels: { a: 'b' } } })
    await api.patch(`${deployments}/web/scale`, { spec: { replicas: 2 } })
    assert.equal([tasks(), hooks.seen.length], [['app:1', 'side:1'], 2])
    const setImage = (value: string) =>
      api.patch(
        `${deployments}/web`,
        [{ op: 'replace', path: '/spec/template/spec/containers/0/image', value }],
        'json-patch+json',
      )
    refused(await setImage('bad'), 403)
    await setImage('app:2')
    assert.equal(tasks(), ['app:2', 'side:1'])
    const earlier = cluster
      .view()
      .history('web')
      .map(({ value }) => value)
    cluster.submit(earlier.find((each) => each?.tasks?.[0].docker.image === 'app:1'))
    const sets = (await api.ok('GET', deployments.replace('deployments', 'replicasets'))).items
    for (const { spec, metadata } of [await api.ok('GET', `${deployments}/web`), ...sets]) {
      assert.is(spec.template.spec.containers.length, 1, metadata.name)
      assert.not.match(JSON.stringify(metadata), 'before-webhooks')
    }
    await api.patch(`${deployments}/web`, { metadata: { labels: { a: 'c' } } })
    assert.equal(tasks(), ['app:1', 'side:1'])
    await setImage('app:3')
    assert.equal(tasks(), ['app:3', 'side:1'])
    const spec = { containers: [{ name: 'main', image: 'app:1' }] }
    const once = { template: { spec: { ...spec, restartPolicy: 'Never' } } }
    const batch = '/apis/batch/v1/namespaces/default'
    await api.ok('POST', `${batch}/jobs`, { metadata: { name: 'a' }, spec: once })
    await api.ok('PUT', `${batch}/jobs/a`, await api.ok('GET', `${batch}/jobs/a`))
    await api.ok('POST', `${batch}/cronjobs`, {
      metadata: { name: 'a' },
      spec: { schedule: '@yearly', jobTemplate: { spec: once } },
    })
    for (const id of ['a.job', 'a.cronjob'])
      assert.is(cluster.view().job(id)!.spec.tasks.length, 2, id)
    const pod = await api.ok('POST', '/api/v1/namespaces/default/pods', {
      metadata: { name: 'alone' },
      spec,
    })
    assert.equal([pod.spec.containers.length, pod.spec.volumes], [2, undefined])
  }, true),
)

test(
  'deletions, scaling, shells and evictions are reviewed, also those of the collector and of a namespace',
  withHooks(async (api, hooks, cluster) => {
    const inShop = configMaps.replace('default', 'shop')
    await api.ok('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
    const { kind, apiVersion, metadata } = await api.ok(
      'POST',
      deployments.replace('default', 'shop'),
      deployment('owner'),
    )
    const ownerReferences = [{ kind, apiVersion, name: 'owner', uid: metadata.uid }]
    await api.ok('POST', inShop, { metadata: { name: 'kept', ownerReferences } })
    await api.ok('POST', deployments, deployment('web'))
    await hooks.add('validating', 'a', on('configmaps', 'DELETE'), () => denied)
    await hooks.add('validating', 'b', on('pods/*', 'CONNECT', 'CREATE'), () => denied)
    await hooks.add('mutating', 'c', on('*/scale', 'UPDATE'), () =>
      patched({ op: 'add', path: '/spec/replicas', value: 2 }),
    )
    for (const path of [`${inShop}/kept`, inShop, '/api/v1/namespaces/shop'])
      refused(await api.ask('DELETE', path), 403)
    await api.ok('DELETE', `${deployments.replace('default', 'shop')}/owner`)
    assert.match(String(await api.collect().catch(String)), 'denied the request')
    assert.equal(await api.names(inShop), ['kept'])
    assert.ok(hooks.seen.some(({ userInfo }) => userInfo.username.endsWith('garbage-collector')))
    assert.is(
      (await api.patch(`${deployments}/web/scale`, { spec: { replicas: 9 } })).json.spec.replicas,
      2,
    )
    cluster.settle()
    const pods = '/api/v1/namespaces/default/pods'
    const [pod] = await api.names(pods)
    refused(await api.ask('POST', `${pods}/${pod}/exec?command=sh`), 403)
    assert.equal(hooks.seen.findLast(({ hook }) => hook === 'b')!.object.command, ['sh'])
    refused(await api.ask('POST', `${pods}/${pod}/eviction`, { metadata: { name: pod } }), 403)
  }),
)

test(
  'a policy denies and warns through its bindings, with parameters and variables',
  withAgents(1, async ([api]) => {
    const spec = {
      paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
      matchConstraints: { resourceRules: [on('deployments', 'CREATE')] },
      variables: [
        { name: 'unused', expression: 'object.missing' },
        { name: 'most', expression: 'int(params.data.most)' },
      ],
      validations: [
        {
          expression: 'object.spec.replicas <= variables.most',
          messageExpression: "'at most ' + string(variables.most)",
        },
      ],
    }
    const policies = `${admission}/validatingadmissionpolicies`
    const unknown = {
      ...spec,
      validations: [{ expression: 'authorizer.path("/").check("get").allowed()' }],
    }
    refused(
      await api.ask('POST', policies, { metadata: { name: 'p' }, spec: unknown }),
      422,
      'authorizer',
    )
    await api.ok('POST', policies, { metadata: { name: 'p' }, spec })
    await api.ok('POST', deployments, deployment('unbound'))
    const bindings = `${admission}/validatingadmissionpolicybindings`
    const paramRef = { name: 'limits', parameterNotFoundAction: 'Deny' }
    await api.ok('POST', bindings, {
      metadata: { name: 'b' },
      spec: { policyName: 'p', validationActions: ['Deny'], paramRef },
    })
    refused(await api.ask('POST', deployments, deployment('a')), 422, 'no params found')
    await api.ok('POST', configMaps, { metadata: { name: 'limits' }, data: { most: '1' } })
    await api.ok('POST', deployments, deployment('a'))
    await api.patch(`${configMaps}/limits`, { data: { most: '0' } })
    refused(
      await api.ask('POST', deployments, deployment('b')),
      422,
      "'p' with binding 'b' denied request: at most 0",
    )
    await api.patch(`${bindings}/b`, { spec: { validationActions: ['Warn'] } })
    assert.match(
      (await api.ask('POST', deployments, deployment('b'))).headers.get('warning')!,
      'at most 0',
    )
  }),
)

test(
  'another group of the same objects is no way around a webhook, nor is an older agent',
  withHooks(async (api, hooks, cluster) => {
    const ingress = '/apis/networking.k8s.io/v1/namespaces/default/ingresses'
    const defaultBackend = { service: { name: 'web', port: { number: 80 } } }
    await api.ok('POST', ingress, { metadata: { name: 'a' }, spec: { defaultBackend } })
    const rule = { ...on('*', 'CREATE', 'DELETE'), apiGroups: ['', 'networking.k8s.io'] }
    await hooks.add('validating', 'a', rule, () => denied)
    refused(
      await api.ask('DELETE', `${ingress.replace('networking.k8s.io/v1', 'extensions/v1beta1')}/a`),
      403,
    )
    assert.equal(hooks.seen[0]!.oldObject.spec, { defaultBackend })
    const event = {
      metadata: { name: 'a' },
      eventTime: '2026-01-31T12:00:00.000000Z',
      reportingController: 'example.com/test',
      reportingInstance: 'a',
      regarding: { namespace: 'default' },
      type: 'Normal',
      action: 'Test',
      reason: 'Test',
      note: 'hello',
    }
    refused(await api.ask('POST', '/apis/events.k8s.io/v1/namespaces/default/events', event), 403)
    assert.is(hooks.seen[1]!.object.message, 'hello')
    cluster.changeNode('n1', { hasInstanceControls: false })
    const path = `${admission}/validatingwebhookconfigurations`
    refused(await api.ask('POST', path, hooks.configuration('b', rule)), 403, 'upgrade all nodes')
  }),
)

test.run()
