/** Readers of what other programs answer: registries, clouds, queues, Docker's engine, providers of logins, tasks. */

import { inStandardWords, whyOf } from '../../node/api/auth/login/answers.ts'
import { grantFor, loginSchema } from '../../node/api/auth/login/rules.ts'
import { JoinFailure } from '../../node/cluster/network/join/problem.ts'
import { ArtifactFailure } from '../../node/features/artifacts/sources/failure.ts'
import { fileIn } from '../../node/features/artifacts/sources/pypi.ts'
import { listLengthIn, numberIn, queryResultIn } from '../../node/features/autoscale/sources.ts'
import { readInstances } from '../../node/features/cloud/aws-instances.ts'
import { readDroplets } from '../../node/features/cloud/digitalocean.ts'
import { readZones } from '../../node/features/cloud/gce.ts'
import { rejectionIn } from '../../node/features/exporters/send/otlp.ts'
import { momentIn } from '../../node/features/ingress/certificates/renewal-info.ts'
import { filesIn } from '../../node/features/upgrade/release.ts'
import { RequestProblem } from '../../node/http/problem.ts'
import {
  readContainer,
  readContainers,
  readDistribution,
  readExec,
  readImage,
  readImages,
  readInfo,
  readVersion,
  readVolume,
} from '../../node/tasks/runtime/docker/engine/answers.ts'
import { exitOf } from '../../node/tasks/runtime/docker/engine/engine.ts'
import { readEvent } from '../../node/tasks/runtime/docker/engine/events.ts'
import { engineFailure } from '../../node/tasks/runtime/docker/engine/failure.ts'
import {
  allocationOf,
  isHolder,
  readLabels,
  tasksAmong,
} from '../../node/tasks/runtime/docker/engine/labels.ts'
import { rootIn } from '../../node/tasks/runtime/docker/engine/roots.ts'
import { tagsOf } from '../../node/tasks/runtime/docker/images/brought.ts'
import { signsImage } from '../../node/tasks/runtime/docker/images/cosign.ts'
import { factsIn } from '../../node/tasks/runtime/docker/images/facts.ts'
import { idleProgram } from '../../node/tasks/runtime/docker/images/idle-program.ts'
import { parseConfig, writtenAuth } from '../../node/tasks/runtime/docker/images/login.ts'
import { namesAnImage } from '../../node/tasks/runtime/docker/images/nameless.ts'
import { wishesBehind, wishesOfFound } from '../../node/tasks/runtime/docker/permission.ts'
import { describeAnswer } from '../../node/tasks/runtime/grpc-check.ts'
import { firstLineOf } from '../../node/tasks/runtime/http-check.ts'
import { RuntimeFailure } from '../../node/tasks/runtime/runtime.ts'
import { variablesOf } from '../../node/tasks/runtime/secret-variables.ts'
import { isPlainObject } from '../../protocol/base/schema.ts'
import { ofAnswer, ofJson, ofText, oneOf, type Target } from './target.ts'

const sha256 = 'a1'.repeat(32)

/** A file is looked for by its version, and else by its checksum. */
function readIndex(type: string, text: string): unknown {
  const page = { url: 'https://example.com/a/', type, text }
  return fileIn(page, '1', undefined) ?? fileIn(page, '1', sha256)
}

const links = [
  `<a href="../a.zip#sha256=${sha256}">a</a>`,
  '<a href="b?c&amp;d" e="f">a-1-manylinux1_x86_64.whl</a>',
]

const registryTargets = [
  ofAnswer(
    'pypi-json',
    [{ files: [{ filename: 'a-1.zip', url: '//b/a', hashes: { sha256: 'a' } }] }],
    (text) => readIndex('json', text),
    ArtifactFailure,
  ),
  ofText('pypi-html', links, (text) => readIndex('html', text), {
    isRefusal: oneOf(ArtifactFailure),
  }),
  ofText('release-sums', [`${sha256}  starling-1.0-linux-x64.run\n`], (text) =>
    [filesIn(text, '1.0')].find(Array.isArray),
  ),
]

const instances = `<a><reservationSet><i><instancesSet><i><privateIpAddress>10.0.0.1</privateIpAddress></i>
  </instancesSet></i></reservationSet><nextToken>a</nextToken></a>`
const instance = { tags: { items: ['a'] }, networkInterfaces: [{ networkIP: '10.0.0.1' }] }
const droplet = {
  status: 'active',
  networks: { v4: [{ type: 'private', ip_address: '10.0.0.1' }] },
}

const cloudTargets = [
  ofText('cloud-aws', [instances], (text) => readInstances(text).addresses[0], {
    isRefusal: oneOf(JoinFailure),
  }),
  ofAnswer(
    'cloud-gce',
    [{ items: { a: { instances: [instance] } }, nextPageToken: 'a' }],
    (text) => readZones(text, 'a'),
    JoinFailure,
  ),
  ofAnswer(
    'cloud-digitalocean',
    [{ droplets: [droplet], links: { pages: { next: 'a' } } }],
    readDroplets,
    JoinFailure,
  ),
]

const results = [
  { data: { resultType: 'vector', result: [{ value: [1, '2'] }] }, warnings: [], isPartial: false },
  { data: { resultType: 'scalar', result: [1, '2'] } },
]

/** A person sees the message of any error of these, so only a plain one is a refusal. */
const loadTargets = [
  ofAnswer('load-prometheus', results, queryResultIn, Error),
  ofAnswer('load-queue', [{ a: [{ b: 7 }] }], (text) => numberIn(text, 'a.0.b'), Error),
  ofText('load-redis', ['+OK\r\n:12\r\n', '-NOAUTH a\r\n'], listLengthIn, {
    isRefusal: oneOf(Error),
  }),
]

const Labels = Object.fromEntries(
  ['cluster', 'node', 'allocation', 'job', 'task'].map((name) => [`starling.${name}`, 'a']),
)
const least = { Id: 'a', State: { Running: false, ExitCode: 0 }, Config: {}, HostConfig: {} }

/** Each sample has a part of the fields, because a short one is read faster. */
const containers = [
  {
    ...least,
    State: { Running: false, ExitCode: 137, OOMKilled: true },
    HostConfig: { Memory: 1 },
  },
  { ...least, Config: { Image: 'a', User: '1', Env: ['A=b'], Labels: { 'starling.node': 'a' } } },
  { ...least, Mounts: [{ Type: 'bind', Source: '/a', RW: true }] },
  { ...least, HostConfig: { Devices: [{ PathOnHost: '/a' }], CapAdd: ['A'], SecurityOpt: ['a'] } },
  { ...least, HostConfig: { Sysctls: { a: 'b' }, LogConfig: { Type: 'a', Config: { a: 'b' } } } },
]

function readDescription(answer: unknown): unknown {
  const found = readContainer(answer)
  const { Labels, Env } = found.Config
  return [
    exitOf(found),
    readLabels(Labels),
    variablesOf(Env),
    wishesOfFound(found, '/b', undefined),
  ]
}

function readList(answer: unknown): unknown {
  const listed = readContainers(answer)
  const volumes = listed.map(({ Mounts }) => Mounts.map(({ Name }) => Name))
  return [tasksAmong(listed, 'a'), listed.filter(isHolder).map(allocationOf), volumes]
}

const image = {
  Id: 'a',
  RepoDigests: [],
  Config: { Cmd: ['a'], Env: ['A=b'], Volumes: { a: {} }, Healthcheck: { Test: ['CMD'] } },
}
const claim = {
  critical: { type: 'cosign container image signature', image: { 'docker-manifest-digest': 'b' } },
}
const ofEngine = oneOf(RuntimeFailure)

const infos = [
  { DockerRootDir: '/a', IndexServerAddress: 'a', RegistryConfig: null },
  { RegistryConfig: { IndexConfigs: { a: { Official: true, Secure: false } } } },
]
const volumes = [
  {
    Driver: 'local',
    Labels: { 'starling.folder': '/' },
    Options: { type: 'nfs', device: ':/a', o: 'ro' },
  },
  { Labels: { 'starling.folder': '/a' }, Options: null },
  { Labels: null, Options: { o: 'bind', device: '/a' } },
]
const mount = { source: 'a', readOnly: false }
const execs = [
  { Running: true, ExitCode: null, Pid: 2 },
  { Running: false, ExitCode: 1 },
]
const images = [[{ Id: 'a', RepoTags: ['a:1'] }], [{ Id: 'a', RepoTags: null }]]

/** The engine's client puts the body of a refusal into its error. */
const readRefusal = (json: unknown) => engineFailure({ statusCode: 500, message: '', json }, 'a')

const imageLists = ['[{"RepoTags":null}]', '[{"repoTag\\u0073": [ ]}]', '{"a.ref.nam":1}']
const isNameless = (text: string) =>
  ['manifest.json', 'index.json'].every((file) => !namesAnImage(file, text)) || undefined

const engineTargets = [
  ofJson('docker-container', containers, readDescription, ofEngine),
  ofJson(
    'docker-list',
    [[{ Id: 'a', State: 'running', Labels }], [{ Id: 'a', Mounts: [{ Name: 'a' }] }]],
    readList,
    ofEngine,
  ),
  ofJson('docker-image', [image], (answer) => factsIn(readImage(answer)), ofEngine),
  ofJson('docker-images', images, (answer) => readImages(answer).map(tagsOf), ofEngine),
  ofJson('docker-info', infos, readInfo, ofEngine),
  ofJson(
    'docker-version',
    [{ Arch: 'amd64' }],
    (answer) => idleProgram(readVersion(answer).Arch),
    ofEngine,
  ),
  ofJson(
    'docker-volume',
    volumes,
    (answer) => wishesBehind(readVolume(answer), mount, '/'),
    ofEngine,
  ),
  ofJson('docker-exec', execs, readExec, ofEngine),
  ofJson('docker-digest', [{ Descriptor: { digest: 'sha256:a1' } }], readDistribution, ofEngine),
  ofJson('docker-refusal', [{ message: 'error setting rlimit' }], readRefusal),
  ofText('image-file-names', imageLists, isNameless),
  ofAnswer('docker-event', [{ Actor: { ID: 'a', Attributes: Labels } }], readEvent),
  ofAnswer(
    'docker-login',
    [{ auths: { 'https://a/v1': { auth: 'YTpi', email: 'a' } }, credHelpers: { b: 'c' } }],
    (text) => writtenAuth(parseConfig(text), 'a'),
    Error,
  ),
  ofAnswer('cosign', [[claim]], (text) => signsImage(text, 'a@b') || undefined),
]

const rules = [
  { group: 'a', role: 'submit', folders: ['a'], hostAccess: true },
  { user: 'a@b', role: 'read' },
]
const login = loginSchema.read({ issuer: 'https://a', clientId: 'a', rules }, '', [])
const claims = [
  { email: 'a@b', email_verified: true },
  { email: 'b', groups: ['a'] },
]

/** The library passes on only claims that are an object. */
const readClaims = (said: unknown) => (isPlainObject(said) ? grantFor(login, said) : undefined)

function readLoginError(said: unknown): unknown {
  const { error, error_description } = Object(said)
  return whyOf({ name: 'Error', message: '', error, error_description }).trim() || undefined
}

const loginTargets = [
  ofJson('login-claims', claims, readClaims, oneOf(RequestProblem)),
  ofJson(
    'login-device',
    [{ user_code: 'a', verification_url: 'b', interval: '5', expires_in: 9 }],
    inStandardWords,
  ),
  ofJson('login-error', [{ error: 'a', error_description: 'b' }], readLoginError),
]

/** The first byte is the status of gRPC, and the rest is both its message and the content. */
function readHealth(bytes: Buffer): string {
  const text = bytes.toString('latin1')
  return describeAnswer(
    { 'grpc-status': text[0], 'grpc-message': text.slice(1) },
    bytes.subarray(1),
  )
}

const checkTargets: Target[] = [
  ofText('check-page', ['<head>a</head><!-- b --><p>c\nd', ' {"a":1}'], firstLineOf),
  { name: 'check-grpc', samples: () => ['0\0\0\0\0\x02\x08\x01', '5a%20b'], read: readHealth },
]

export const answerTargets: readonly Target[] = [
  ...registryTargets,
  ...cloudTargets,
  ...loadTargets,
  ...engineTargets,
  ...loginTargets,
  ...checkTargets,
  {
    name: 'otlp-response',
    samples: () => ['\n\x07\x08\x05\x12\x03old'],
    read: (bytes) => rejectionIn(bytes)?.rejected,
  },
  ofAnswer(
    'acme-renewal',
    [{ suggestedWindow: { start: '2026-01-01T00:00:00Z', end: '2026-01-02T00:00:00Z' } }],
    (text) => momentIn(text, 0.5),
  ),
  ofText('containerd-config', ['# a\nroot = "/a"\n[b]\n'], rootIn),
]
