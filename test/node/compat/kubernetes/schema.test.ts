/** Bodies of requests, the check of their fields, and the documents of OpenAPI. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { decodeBody } from '../../../../node/compat/kubernetes/schema/body.ts'
import { checkFields } from '../../../../node/compat/kubernetes/schema/check.ts'
import { createOpenApi } from '../../../../node/compat/kubernetes/schema/openapi.ts'
import { canonicalQuantity } from '../../../../node/compat/kubernetes/schema/quantity.ts'
import { StatusError } from '../../../../node/compat/kubernetes/schema/status-error.ts'
import type { JsonObject } from '../../../../node/compat/shared/json.ts'

const schema = suite('types of Kubernetes')

const protobuf = 'application/vnd.kubernetes.protobuf'
const deployment = { apiVersion: 'apps/v1', kind: 'Deployment' }
const pod = { apiVersion: 'v1', kind: 'Pod' }

/** kubectl 1.34 sent this for `create deployment web --image=nginx --replicas=0 --port=80`. */
const created = Buffer.from(
  `azhzAAoVCgdhcHBzL3YxEgpEZXBsb3ltZW50ErgBCh8KA3dlYhIAGgAiACoAMgA4AEIAWgoKA2FwcBIDd2ViEoYBCAASDAoKCgNhcHASA3dl
  YhpsChwKABIAGgAiACoAMgA4AEIAWgoKA2FwcBIDd2ViEkwSLgoFbmdpbngSBW5naW54KgAyCgoAEAAYUCIAKgBCAGoAcgCAAQCIAQCQAQCi
  AQAaADIAQgBKAFIAWABgAGgAggEAigEAmgEAwgEAIgIKACgAOAAaDAgAEAAYACAAKAA4ABoAIgA=`,
  'base64',
)

schema('protobuf and YAML give the same object, and a zero that was set is kept', () => {
  const manifest = `
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web, labels: { app: web }, creationTimestamp: null }
    spec:
      replicas: 0
      paused: false
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec: { containers: [{ name: nginx, image: nginx, env: [], ports: [{ containerPort: 80 }] }] }`
  const read = (body: Buffer, type: string) =>
    checkFields(deployment, decodeBody(body, type), 'Strict').object
  assert.equal(read(created, protobuf), read(Buffer.from(manifest), 'application/yaml'))
  assert.is((read(created, protobuf).spec as JsonObject).replicas, 0)
})

schema('damaged protobuf is read or refused, and never a failure of ours', async () => {
  const place = fc.nat(created.length - 1)
  await fc.assert(
    fc.property(place, fc.nat(255), fc.option(place), (at, byte, end) => {
      const damaged = Buffer.from(created).fill(byte, at, at + 1)
      try {
        decodeBody(damaged.subarray(0, end ?? undefined), protobuf)
      } catch (error) {
        assert.instance(error, StatusError)
      }
    }),
  )
})

const badBodies: [body: string, type: string | undefined, said: RegExp][] = [
  ['{"a":{"__proto__":{}}}', undefined, /no key may be __proto__/],
  ['['.repeat(100) + ']'.repeat(100), 'application/json', /nested more than 64/],
  [`[${'0,'.repeat(50_000)}0]`, 'application/json', /more than 50000 values/],
  ['{', 'application/merge-patch+json', /not valid JSON/],
  ['{}', 'text/plain', /send the body as/],
]

for (const [body, type, said] of badBodies)
  schema(String(said), () => assert.throws(() => decodeBody(Buffer.from(body), type), said))

const withContainer = (container: JsonObject) => ({ spec: { containers: [container] } })

const badContainers: [container: JsonObject, said: RegExp][] = [
  [{ imag: 'x' }, /strict decoding error: unknown field "spec\.containers\[0\]\.imag"/],
  [{ constructor: 'x' }, /unknown field/],
  [{ env: [{ name: 'A', value: 1 }] }, /containers\[0\]\.env\[0\]\.value must be a string/],
  [{ ports: [{ containerPort: '80' }] }, /containerPort must be a whole number/],
  [{ args: 'x' }, /args must be a list/],
  [{ resources: { limits: { memory: '1GB' } } }, /limits\.memory must be a quantity/],
]

for (const [container, said] of badContainers)
  schema(String(said), () =>
    assert.throws(() => checkFields(pod, withContainer(container), 'Strict'), said),
  )

schema('without Strict an unknown field is dropped, and told of', () => {
  const { object, warnings } = checkFields(pod, withContainer({ imag: 'x' }), undefined)
  assert.equal(object.spec, { containers: [{ resources: {} }] })
  assert.equal(warnings, ['unknown field "spec.containers[0].imag"'])
})

schema('quantities are spelled as Kubernetes spells them', () => {
  const given = ['0.5', '1000m', '1024Mi', '1.5Gi', '0.5Ki', '2000', '1.5e3', '0.0Mi', 'm']
  const spelled = ['500m', '1', '1Gi', '1536Mi', '512', '2k', '1500', '0', undefined]
  assert.equal(given.map(canonicalQuantity), spelled)
})

schema('a document of OpenAPI has all that it refers to, and is immutable only by its hash', () => {
  const answer = createOpenApi([{ ...deployment, plural: 'deployments', namespaced: true }])
  const json = (path: string) => Buffer.from(answer(path, {}, undefined)!.body).toString()
  const link = JSON.parse(json('/openapi/v3')).paths['apis/apps/v1'].serverRelativeURL
  const [path, hash] = link.split('?hash=')
  const { schemas } = JSON.parse(json(path)).components
  const names = [...json(path).matchAll(/"#\/components\/schemas\/([^"]+)"/g)]
  assert.ok(names.length > 100 && names.every(([, name]) => name! in schemas))
  assert.match(answer(path, { hash }, undefined)!.headers['cache-control']!, 'immutable')
  assert.is(answer(path, { hash: 'old' }, undefined)!.headers['cache-control'], undefined)
  assert.is(answer('/openapi/v3/apis/batch/v1', {}, undefined), undefined)
})

schema.run()
