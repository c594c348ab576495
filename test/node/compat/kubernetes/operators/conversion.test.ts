/** Conversion webhooks. Version v1 has `spec.metres`, and v2 has `spec.centimetres`. */
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../../../node/compat/kubernetes/objects/object.ts'
import {
  type Agent,
  configMaps,
  crds,
  definition,
  refused,
  userWith,
  version,
  widget,
  widgets,
  withAgents,
} from './bed.ts'
import { caBundle, TlsServer } from './server.ts'

const test = suite('conversion webhooks')
const newer = widgets.replace('v1', 'v2')

function versionsStoring(storage: string): Fields[] {
  const withField = (field: string) => ({
    type: 'object',
    properties: { [field]: { type: 'integer' } },
  })
  return [
    version('v1', withField('metres'), { storage: storage === 'v1' }),
    version('v2', withField('centimetres'), { storage: storage === 'v2' }),
  ]
}

class Converter {
  /** How many objects each call had. */
  readonly calls: number[] = []
  /** The objects that the path `/admit` was shown. */
  readonly admitted: Fields[] = []
  url = ''
  tamper = (object: Fields): Fields => object
  readonly server = new TlsServer(({ url }, body) => {
    const { uid, objects, desiredAPIVersion: apiVersion, object } = JSON.parse(body).request
    if (url!.startsWith('/admit')) {
      this.admitted.push(object)
      const patch = btoa(JSON.stringify([{ op: 'add', path: '/spec/centimetres', value: 900 }]))
      return { response: { uid, allowed: true, patch } }
    }
    this.calls.push(objects.length)
    const convertedObjects = objects.map(({ spec, ...rest }: Fields) => {
      const converted = { metres: spec.centimetres / 100, centimetres: spec.metres * 100 }
      return this.tamper({ ...rest, apiVersion, spec: { ...converted, ...spec } })
    })
    return { response: { uid, convertedObjects, result: { status: 'Success' } } }
  })

  definition(): Fields {
    const webhook = { clientConfig: { url: this.url, caBundle }, conversionReviewVersions: ['v1'] }
    return definition(versionsStoring('v1'), 'Widget', {
      conversion: { strategy: 'Webhook', webhook },
    })
  }
}

function withConverter(run: (api: Agent, converter: Converter) => Promise<void>) {
  return withAgents(1, async ([api]) => {
    const converter = new Converter()
    converter.url = await converter.server.listen()
    try {
      await api.ok('POST', crds, converter.definition())
      await run(api, converter)
    } finally {
      converter.server.close()
    }
  })
}

async function specs(api: Agent, path: string): Promise<Fields[]> {
  return (await api.ok('GET', path)).items.map(({ spec }: Fields) => spec)
}

test(
  'objects are converted in batches, once, and only for another version than their own',
  withConverter(async (api, { calls }) => {
    for (const metres of [1, 2]) await api.ok('POST', widgets, widget(`w${metres}`, { metres }))
    assert.equal(calls, [])
    for (const _ of [1, 2])
      assert.equal(await specs(api, newer), [{ centimetres: 100 }, { centimetres: 200 }])
    assert.equal(calls, [2])
    const { json } = await api.patch(`${newer}/w1`, { spec: { centimetres: 300 } })
    assert.equal([json.spec, json.metadata.generation], [{ centimetres: 300 }, 2])
    await api.patch(`${crds}/widgets.example.com`, { spec: { versions: versionsStoring('v2') } })
    await api.ok('POST', widgets, widget('w4', { metres: 4 }))
    assert.equal(await specs(api, widgets), [{ metres: 3 }, { metres: 2 }, { metres: 4 }])
    assert.equal(await specs(api, newer), [
      { centimetres: 300 },
      { centimetres: 200 },
      { centimetres: 400 },
    ])
  }),
)

test(
  'a watch gets each change in its version, and a deletion keeps the stored one',
  withConverter(async (api) => {
    await api.ok('POST', widgets, widget('a', { metres: 1 }, { finalizers: ['example.com/hold'] }))
    const { body } = await fetch(`${api.url}${newer}?watch=1`)
    const steps = [
      () => api.patch(`${widgets}/a`, { spec: { metres: 2 } }),
      async () => {
        await api.ok('DELETE', `${newer}/a`)
        assert.equal(await specs(api, widgets), [{ metres: 2 }])
      },
      () => api.patch(`${newer}/a`, { metadata: { finalizers: null } }),
    ]
    const seen: string[] = []
    const stream = Readable.fromWeb(body as never)
    for await (const line of createInterface(stream)) {
      const { type, object } = JSON.parse(line)
      if (seen.push(`${type} ${object.spec.centimetres}`) > steps.length) break
      await steps[seen.length - 1]!()
    }
    stream.destroy()
    assert.equal(seen, ['ADDED 100', 'MODIFIED 200', 'MODIFIED 200', 'DELETED 200'])
  }),
)

test(
  'an admission webhook gets and changes the version that it names',
  withConverter(async (api, { url, admitted }) => {
    const rules = [
      {
        operations: ['CREATE'],
        apiGroups: ['example.com'],
        apiVersions: ['v2'],
        resources: ['widgets'],
      },
    ]
    const usual = {
      name: 'a.example.com',
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      timeoutSeconds: 30,
    }
    await api.ok('POST', '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations', {
      metadata: { name: 'a' },
      webhooks: [{ ...usual, rules, clientConfig: { url: `${url}/admit`, caBundle } }],
    })
    assert.equal((await api.ok('POST', widgets, widget('a', { metres: 1 }))).spec, { metres: 9 })
    assert.equal(admitted[0]!.spec, { centimetres: 100 })
  }),
)

test(
  'a faulty webhook fails only the requests that need it, and only an admin names its URL',
  withConverter(async (api, converter) => {
    const { metadata } = await api.ok('POST', configMaps, { metadata: { name: 'owner' } })
    const ownerReferences = [
      { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: metadata.uid },
    ]
    await api.ok('POST', widgets, widget('a', { metres: 1 }, { ownerReferences }))
    converter.tamper = (object) => ({ ...object, metadata: { ...object.metadata, name: 'other' } })
    refused(await api.ask('GET', newer), 500, 'conversion webhook', 'another object')
    await api.patch(`${crds}/widgets.example.com`, { spec: { versions: versionsStoring('v2') } })
    await api.ok('DELETE', `${configMaps}/owner`)
    await api.collect()
    assert.equal(await specs(api, newer), [])
    await api.ok('DELETE', `${crds}/widgets.example.com`)
    const user = await userWith(api, 'ann', [
      { apiGroups: ['apiextensions.k8s.io'], resources: ['*'], verbs: ['*'] },
    ])
    refused(await api.ask('POST', crds, converter.definition(), user), 403, 'only an admin token')
  }),
)

test.run()
