/** Readers of what other programs answer: registries, clouds, queues, Prometheus, Docker's engine and cosign. */
import { ArtifactFailure } from '../../node/artifacts/sources/failure.ts'
import { fileIn } from '../../node/artifacts/sources/pypi.ts'
import { listLengthIn, numberIn, queryResultIn } from '../../node/autoscale/sources.ts'
import { readInstances } from '../../node/cloud/aws.ts'
import { readDroplets } from '../../node/cloud/digitalocean.ts'
import { readZones } from '../../node/cloud/gce.ts'
import { JoinFailure } from '../../node/network/join/problem.ts'
import {
  readContainer,
  readContainers,
  readImage,
} from '../../node/runtime/docker/engine/answers.ts'
import { exitOf } from '../../node/runtime/docker/engine/engine.ts'
import { readEvent } from '../../node/runtime/docker/engine/events.ts'
import {
  allocationOf,
  isHolder,
  readLabels,
  tasksAmong,
} from '../../node/runtime/docker/engine/labels.ts'
import { signsImage } from '../../node/runtime/docker/images/cosign.ts'
import { factsIn } from '../../node/runtime/docker/images/facts.ts'
import { parseConfig, writtenAuth } from '../../node/runtime/docker/images/login.ts'
import { wishesOfFound } from '../../node/runtime/docker/permission.ts'
import { RuntimeFailure } from '../../node/runtime/runtime.ts'
import { variablesOf } from '../../node/runtime/secret-variables.ts'
import { filesIn } from '../../node/upgrade/release.ts'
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

const instances =
  '<a><reservationSet><i><instancesSet><i><privateIpAddress>10.0.0.1</></></></></><nextToken>a</></>'
const instance = { tags: { items: ['a'] }, networkInterfaces: [{ networkIP: '10.0.0.1' }] }
const droplet = {
  status: 'active',
  networks: { v4: [{ type: 'private', ip_address: '10.0.0.1' }] },
}

const cloudTargets = [
  ofText(
    'cloud-aws',
    [instances.replaceAll('</>', '</i>')],
    (text) => readInstances(text).addresses[0],
  ),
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
  return [tasksAmong(listed, 'a'), listed.filter(isHolder).map(allocationOf)]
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

const engineTargets = [
  ofJson('docker-container', containers, readDescription, ofEngine),
  ofJson('docker-list', [[{ Id: 'a', State: 'running', Labels }]], readList, ofEngine),
  ofJson('docker-image', [image], (answer) => factsIn(readImage(answer)), ofEngine),
  ofAnswer('docker-event', [{ Actor: { ID: 'a', Attributes: Labels } }], readEvent),
  ofAnswer(
    'docker-login',
    [{ auths: { 'https://a/v1': { auth: 'YTpi', email: 'a' } }, credHelpers: { b: 'c' } }],
    (text) => writtenAuth(parseConfig(text), 'a'),
    Error,
  ),
  ofAnswer('cosign', [[claim]], (text) => signsImage(text, 'a@b') || undefined),
]

export const answerTargets: readonly Target[] = [
  ...registryTargets,
  ...cloudTargets,
  ...loadTargets,
  ...engineTargets,
]
