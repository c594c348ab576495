/** Parsers of foreign formats, each with the translation into jobs that follows it. */
import { deflateSync, constants as zlib } from 'node:zlib'
import { parse, parseAllDocuments } from 'yaml'
import { readEnvFile } from '../../node/doors/compose/project/env-file.ts'
import { interpolate } from '../../node/doors/compose/project/interpolate.ts'
import { loadProject } from '../../node/doors/compose/project/project.ts'
import { shellWords } from '../../node/doors/compose/shell-words.ts'
import { translateStack } from '../../node/doors/compose/translate.ts'
import { UnreadableFile } from '../../node/doors/conversion.ts'
import { Refusal as DcosRefusal } from '../../node/doors/dcos/http/refusal.ts'
import { readApp } from '../../node/doors/dcos/marathon/app-wishes.ts'
import { selectorOf } from '../../node/doors/dcos/marathon/label-selector.ts'
import { updatedApp } from '../../node/doors/dcos/schema/app-update.ts'
import { appDialect } from '../../node/doors/dcos/translate/app.ts'
import { Notes } from '../../node/doors/dcos/translate/dialect.ts'
import { patternsOf } from '../../node/doors/dcos/translate/pattern.ts'
import {
  parseFieldSelector,
  parseLabelSelector,
} from '../../node/doors/kubernetes/objects/selectors.ts'
import { patchObject } from '../../node/doors/kubernetes/patch/patch.ts'
import { decodeBody } from '../../node/doors/kubernetes/schema/body.ts'
import { StatusError } from '../../node/doors/kubernetes/schema/status-error.ts'
import { dictionary, headerReader } from '../../node/doors/kubernetes/streams/spdy-headers.ts'
import { convertManifest } from '../../node/doors/kubernetes/translate/convert.ts'
import { jsonType, protobufType, schedulerCalls } from '../../node/doors/mesos/wire/codec.ts'
import { Refusal as MesosRefusal } from '../../node/doors/mesos/wire/refusal.ts'
import { convertNomad } from '../../node/doors/nomad/convert.ts'
import { app, compose, deployment, mesosCalls, patches } from './door-samples.ts'
import { asJson, files, json, ofText, oneOf, type Target } from './target.ts'

/** Paths in fuzzed files are looked for here, where there is nothing. */
const directory = '/nonexistent/shop'
const variables = new Map([['TAG', '1']])
const ofFile = { isRefusal: oneOf(UnreadableFile) }
const ofKubernetes = { isRefusal: oneOf(StatusError) }

const manifests = () =>
  files('test/node/doors/kubernetes/translate/manifests/*.yaml')
    .filter(({ length }) => length < 6000)
    .map((text) => JSON.stringify(parseAllDocuments(text).flatMap((each) => each.toJS() ?? [])))

const bodyOf = (text: string) => decodeBody(Buffer.from(text), 'application/json')

function patchTarget(name: string, type: string, samples: unknown[]): Target {
  const read = (text: string) =>
    patchObject(deployment, structuredClone(deployment), bodyOf(text), `application/${type}+json`)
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

function readCompose(input: string): unknown {
  const project = loadProject({
    workingDirectory: directory,
    environment: variables,
    files: ['-'],
    input,
  })
  return translateStack(project, { home: 'n1' })
}

function readMarathon(text: string): unknown {
  const { id, update } = readApp(JSON.parse(text))
  const around = { id, needs: [], digestOf: () => undefined, nameOfHost: String }
  return appDialect.translate(updatedApp(id, update), around, new Notes())
}

export const doorTargets: readonly Target[] = [
  ofText('kubernetes-manifest', manifests, (text) => convertManifest([bodyOf(text)].flat()), {
    ...ofKubernetes,
    format: json,
  }),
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
  ofText('compose-yaml', [compose], readCompose, ofFile),
  ofText('compose-fields', asJson(parse(compose, { merge: true })), readCompose, {
    ...ofFile,
    format: json,
  }),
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
    () => files('test/node/doors/nomad/*.hcl'),
    (text) => convertNomad({ file: 'fuzzed.hcl', text, directory }),
    ofFile,
  ),
  ofText('marathon-app', asJson(app), readMarathon, {
    isRefusal: oneOf(DcosRefusal, SyntaxError),
    format: json,
  }),
  ofText('marathon-labels', ['a==b,c in (d,e),f!=g\\ h,i'], selectorOf, {
    isRefusal: oneOf(DcosRefusal),
  }),
  ofText('marathon-pattern', ['^rack-(?:[1-3]|a\\d).*$'], patternsOf),
  {
    name: 'mesos-json',
    samples: () => asJson(...mesosCalls),
    read: (bytes) => schedulerCalls.decode(bytes, jsonType),
    isRefusal: oneOf(MesosRefusal),
    format: json,
  },
  {
    name: 'mesos-protobuf',
    samples: () => mesosCalls.map((call) => schedulerCalls.encode(call as never, protobufType)),
    read: (bytes) => schedulerCalls.decode(bytes, protobufType),
    isRefusal: oneOf(MesosRefusal),
  },
]
