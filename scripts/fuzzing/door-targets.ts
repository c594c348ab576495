/** Parsers of the formats of Kubernetes, Compose and Nomad, each with the translation into jobs that follows it. */
import { Duplex } from 'node:stream'
import { deflateSync, constants as zlib } from 'node:zlib'
import { parse, parseAllDocuments } from 'yaml'
import { readEnvFile } from '../../node/compat/compose/project/env-file.ts'
import { interpolate } from '../../node/compat/compose/project/interpolate.ts'
import { loadProject, projectIn } from '../../node/compat/compose/project/project.ts'
import { shellWords } from '../../node/compat/compose/shell-words.ts'
import { translateStack } from '../../node/compat/compose/translate.ts'
import type { KubeObject } from '../../node/compat/kubernetes/objects/object.ts'
import {
  parseFieldSelector,
  parseLabelSelector,
} from '../../node/compat/kubernetes/objects/selectors.ts'
import { applyObject } from '../../node/compat/kubernetes/patch/apply.ts'
import { managedFieldsOf, readOwners } from '../../node/compat/kubernetes/patch/owners.ts'
import { patchObject } from '../../node/compat/kubernetes/patch/patch.ts'
import { recordUpdate } from '../../node/compat/kubernetes/patch/update.ts'
import { decodeBody } from '../../node/compat/kubernetes/schema/body.ts'
import { checkFields } from '../../node/compat/kubernetes/schema/check.ts'
import { canonicalQuantity } from '../../node/compat/kubernetes/schema/quantity.ts'
import { StatusError } from '../../node/compat/kubernetes/schema/status-error.ts'
import { SpdyServer } from '../../node/compat/kubernetes/streams/spdy.ts'
import { dictionary, headerReader } from '../../node/compat/kubernetes/streams/spdy-headers.ts'
import { convertManifest } from '../../node/compat/kubernetes/translate/convert.ts'
import { readIngress } from '../../node/compat/kubernetes/translate/ingress.ts'
import { convertNomad } from '../../node/compat/nomad/convert.ts'
import { type Conversion, UnreadableFile } from '../../node/compat/shared/conversion.ts'
import { Field } from '../../node/compat/shared/field.ts'
import type { Json, JsonObject } from '../../node/compat/shared/json.ts'
import { compose, deployment, ingress, patches, service } from './door-samples.ts'
import { asJson, files, halvesOf, json, ofJson, ofText, oneOf, type Target } from './target.ts'

/** Paths in fuzzed files are looked for here, where there is nothing. */
const directory = '/nonexistent/shop'
const variables = new Map([['TAG', '1']])
const ofFile = { isRefusal: oneOf(UnreadableFile) }
const ofKubernetes = { isRefusal: oneOf(StatusError) }

const manifests = () =>
  files('scripts/testbed/samples/manifests/*.yaml')
    .filter(({ length }) => length < 6000)
    .map((text) => JSON.stringify(parseAllDocuments(text).flatMap((each) => each.toJS() ?? [])))

const bodyOf = (text: string) => decodeBody(Buffer.from(text), 'application/json')

/** A patch that changed its argument would throw. */
const unchangeable: JsonObject = JSON.parse(JSON.stringify(deployment), (_, each) =>
  Object.freeze(each),
)

function patchTarget(name: string, type: string, samples: unknown[]): Target {
  const read = (text: string) =>
    patchObject(deployment, unchangeable, bodyOf(text), `application/${type}+json`)
  return ofText(name, asJson(...samples), read, { ...ofKubernetes, format: json })
}

/** A field of protobuf that has a length, and fewer than 128 bytes. */
function field(number: number, ...parts: (string | Buffer)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)))
  return Buffer.concat([Buffer.of(number * 8 + 2, content.length), content])
}

function protobufPod(): Buffer {
  const metadata = field(1, field(1, 'web'), field(11, field(1, 'app'), field(2, 'web')))
  const spec = field(2, field(2, field(1, 'main'), field(2, 'nginx'), field(6, Buffer.of(24, 80))))
  return Buffer.concat([
    Buffer.from('k8s\0'),
    field(1, field(1, 'v1'), field(2, 'Pod')),
    field(2, metadata, spec),
  ])
}

function spdyHeaders(): Buffer {
  const plain = Buffer.from('\0\0\0\x01\0\0\0\x0astreamtype\0\0\0\x05stdin')
  return deflateSync(plain, { dictionary, finishFlush: zlib.Z_SYNC_FLUSH, level: 0 })
}

function spdyFrames(): Buffer {
  const frame = (head: string, ...parts: Buffer[]) => {
    const body = Buffer.concat(parts)
    return Buffer.concat([Buffer.from(head, 'hex'), Buffer.of(0, 0, body.length), body])
  }
  const id = Buffer.of(0, 0, 0, 1)
  return Buffer.concat([
    frame('8003000100', id, Buffer.alloc(6), spdyHeaders()),
    frame('0000000100', Buffer.from('data')),
    frame('8003000600', id),
    frame('0000000101'),
    frame('8003000300', id, id),
  ])
}

/** The input is accepted if it opens a stream. Whatever it is, the connection has to close after its end. */
async function serveSpdy(bytes: Buffer): Promise<unknown> {
  const connection = new Duplex({ read: () => undefined, write: (_, __, done) => done() })
  const closed = new Promise((resolve) => connection.once('close', resolve))
  let opened: Duplex | undefined
  new SpdyServer(connection, (stream) => {
    opened = stream.resume()
  })
  for (const part of [...halvesOf(bytes), null]) connection.push(part)
  await closed
  return opened
}

const writer = { manager: 'a', time: '2026-12-18T03:00:00Z', force: false }
let applied: JsonObject | undefined
const live = () => (applied ??= applyObject(deployment, undefined, deployment, writer))

/** A client may write the owners of fields itself, and the next apply then reads them. */
function applyAfterOwners(text: string): unknown {
  const { object } = checkFields(service, withOwners(bodyOf(text)), 'Ignore')
  if (readOwners(object).length === 0) return undefined
  const updated = recordUpdate(service, service, object, { ...writer, manager: 'b' })
  return applyObject(service, updated, lesserService, { ...writer, force: text.length % 2 === 0 })
}

const withOwners = (managedFields: Json) => ({
  ...service,
  metadata: { ...service.metadata, managedFields },
})
const lesserService = { ...service, metadata: {}, spec: { ports: [{ port: 80, name: 'b' }] } }
const owners = () =>
  ['a', 'b'].map((manager) =>
    managedFieldsOf(applyObject(service, undefined, service, { ...writer, manager })),
  )

/** Excerpts must not get so small that nothing is left to translate. */
const withJobs = (conversion: Conversion) => (conversion.jobs.length > 0 ? conversion : undefined)

/** Makes of a value what `readFields` makes of its YAML. */
function fieldOf(value: unknown, path: string): Field {
  const origin = { file: 'compose.yaml', directory, path, line: 1 }
  if (value === null || typeof value !== 'object')
    return new Field(origin, value === null ? null : String(value))
  const inner = (each: unknown, key: string | number) => fieldOf(each, `${path}.${key}`)
  if (Array.isArray(value)) return new Field(origin, value.map(inner))
  return new Field(
    origin,
    new Map(Object.entries(value).map(([key, each]) => [key, inner(each, key)])),
  )
}

/** Whatever file it names has the same content. */
function readComposeFields(value: unknown): unknown {
  const document = fieldOf(value, '')
  const sources = { files: ['/compose.yaml'], directory, variables, parse: () => document }
  return translateStack(projectIn(sources, {}), { home: 'n1' })
}

function readCompose(input: string): unknown {
  const project = loadProject({
    workingDirectory: directory,
    environment: variables,
    files: ['-'],
    input,
  })
  return translateStack(project, { home: 'n1' })
}

export const doorTargets: readonly Target[] = [
  ofText(
    'kubernetes-manifest',
    manifests,
    (text) => withJobs(convertManifest([bodyOf(text)].flat())),
    {
      ...ofKubernetes,
      format: json,
    },
  ),
  {
    name: 'kubernetes-protobuf',
    samples: () => [protobufPod()],
    read: (bytes) => decodeBody(bytes, 'application/vnd.kubernetes.protobuf'),
    ...ofKubernetes,
  },
  patchTarget('kubernetes-json-patch', 'json-patch', patches.json),
  patchTarget('kubernetes-merge-patch', 'merge-patch', patches.strategic),
  patchTarget('kubernetes-strategic', 'strategic-merge-patch', patches.strategic),
  ofText(
    'kubernetes-apply',
    asJson(deployment),
    (text) =>
      applyObject(deployment, live(), bodyOf(text), {
        ...writer,
        force: text.length % 2 === 0,
        manager: text.length % 3 === 0 ? 'b' : 'a',
      }),
    { ...ofKubernetes, format: json },
  ),
  ofText('kubernetes-owners', () => asJson(...owners()), applyAfterOwners, {
    ...ofKubernetes,
    format: json,
  }),
  ofText(
    'kubernetes-ingress',
    asJson(ingress),
    (text) =>
      readIngress(checkFields(ingress, bodyOf(text), 'Ignore').object as KubeObject).routes[0],
    { ...ofKubernetes, format: json },
  ),
  ofText('kubernetes-quantity', ['1500m', '1.5Gi', '-12e3', '0.25'], canonicalQuantity),
  ofText(
    'kubernetes-labels',
    ['app=web,tier in (a, b),!old,n>3,x!=y'],
    parseLabelSelector,
    ofKubernetes,
  ),
  ofText(
    'kubernetes-fields',
    ['metadata.name=web,status.phase!=a\\,b'],
    (text) => parseFieldSelector(text, ['metadata.name', 'status.phase']),
    ofKubernetes,
  ),
  // The server closes the connection after any error.
  {
    name: 'kubernetes-spdy',
    samples: () => [spdyHeaders()],
    read: (bytes) => headerReader()(bytes),
    isRefusal: () => true,
  },
  { name: 'kubernetes-spdy-frames', samples: () => [spdyFrames()], read: serveSpdy, isAsync: true },
  ofText('whole-compose', [compose], readCompose, ofFile),
  ofJson('compose-values', [parse(compose, { merge: true })], readComposeFields, ofFile.isRefusal),
  ofText(
    'compose-env',
    ['# a\nexport A=1\nB="two\\n$A" # b\nC=\'3\n4\'\nD\n'],
    (text) => readEnvFile('.env', text, variables),
    ofFile,
  ),
  ofText('compose-variables', [`a $TAG $$ \${B:-\${TAG:+c}} \${TAG?d}`], (text) =>
    interpolate(text, variables),
  ),
  ofText('compose-words', ['sh -c "echo \\"a\\" b" \'c d\' e\\ f'], shellWords),
  ofText(
    'nomad',
    () => files('scripts/testbed/samples/*.hcl'),
    (text) => withJobs(convertNomad({ file: 'fuzzed.hcl', text, directory })),
    ofFile,
  ),
]
