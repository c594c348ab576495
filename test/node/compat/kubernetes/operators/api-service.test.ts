/** APIServices: discovery, and what an extension API is told of the client. */
import { X509Certificate } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../../../node/compat/kubernetes/objects/object.ts'
import { refused, userWith, withAgents } from './bed.ts'
import { caBundle, TlsServer } from './server.ts'

const test = suite('APIService')
const apiServices = '/apis/apiregistration.k8s.io/v1/apiservices'
const aggregated = {
  accept: 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList',
}

function apiService(group: string, version: string): Fields {
  const service = { namespace: 'default', name: 'hook' }
  const spec = {
    group,
    version,
    service,
    caBundle,
    groupPriorityMinimum: 100,
    versionPriority: 100,
  }
  return { metadata: { name: `${version}.${group}` }, spec }
}

test(
  'requests are authorized and forwarded with a certificate and the user, and without the token',
  withAgents(1, async ([api], cluster) => {
    const server = new TlsServer(({ url, headers, socket }, body) => {
      if (url === '/apis/example.com/v1')
        return { resources: [{ name: 'things', namespaced: true, kind: 'Thing', verbs: ['list'] }] }
      return {
        url,
        headers,
        body,
        certificate: (socket as TLSSocket).getPeerX509Certificate()?.toString(),
      }
    })
    const things = '/apis/example.com/v1/namespaces/default/things'
    const { status } = await api.ok('POST', apiServices, apiService('example.com', 'v1'))
    assert.is(status.conditions[0].reason, 'MissingEndpoints')
    refused(await api.ask('GET', things), 503, 'no endpoints')
    await server.listenAsPod(api, cluster)
    try {
      const { items } = await api.ok('GET', '/apis', undefined, aggregated)
      assert.is(items.at(-1).versions[0].resources[0].resource, 'things')
      const user = await userWith(api, 'ann', [
        { apiGroups: ['example.com'], resources: ['things'], verbs: ['create'] },
      ])
      refused(await api.ask('GET', things, undefined, user), 403)
      refused(await api.ask('POST', `${things}%2f..%2fothers`, {}, user), 404)
      const seen = await api.ok(
        'POST',
        `${things}?a=b`,
        { a: 1 },
        { ...user, 'x-remote-user': 'root', cookie: 'a=b' },
      )
      assert.equal(
        [seen.url, seen.body, seen.headers['x-remote-user']],
        [`${things}?a=b`, '{"a":1}', 'ann'],
      )
      assert.equal([seen.headers.cookie, seen.headers['impersonate-user']], [undefined, undefined])
      const settings =
        '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication'
      const authority = new X509Certificate(
        (await api.ok('GET', settings)).data['requestheader-client-ca-file'],
      )
      assert.ok(new X509Certificate(seen.certificate).verify(authority.publicKey))
      refused(await api.patch(settings, { data: { a: 'b' } }), 403)
    } finally {
      server.close()
    }
  }),
)

test(
  'one for a built-in group is stored, and the agent goes on answering',
  withAgents(1, async ([api]) => {
    const made = await api.ask('POST', apiServices, apiService('metrics.k8s.io', 'v1beta1'))
    assert.match(made.headers.get('warning')!, 'is built in')
    assert.is(made.json.status.conditions[0].status, 'True')
    assert.equal(await api.names('/apis/metrics.k8s.io/v1beta1/nodes'), ['n1'])
  }),
)

test.run()
