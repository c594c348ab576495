/** Parsers of what an agent is given besides jobs: settings, tokens, backups, and texts of other programs. */

import { givenSettings } from '../../node/agent/settings.ts'
import { idIn } from '../../node/api/auth/access-tokens.ts'
import { loginSchema } from '../../node/api/auth/login/rules.ts'
import {
  derivedTaskToken,
  isSignedTaskToken,
  taskNamedBy,
  taskToken,
} from '../../node/api/auth/task-token.ts'
import { jsonReader, jsonWriter } from '../../node/api/lines/json.ts'
import type { Line } from '../../node/api/lines/line.ts'
import { AgentError } from '../../node/base/errors.ts'
import { AccountTokens } from '../../node/cluster/identity/account-token.ts'
import { fillProperties } from '../../node/features/artifacts/maven/project.ts'
import { aliasIn } from '../../node/features/artifacts/sources/conda.ts'
import { isRest } from '../../node/features/artifacts/sources/download.ts'
import { ArtifactFailure } from '../../node/features/artifacts/sources/failure.ts'
import { mirrorIn } from '../../node/features/artifacts/sources/maven-settings.ts'
import { asDirectory, valueIn } from '../../node/features/artifacts/sources/settings-files.ts'
import { itemSchema } from '../../node/features/backup/state/items.ts'
import { outletsSchema } from '../../node/features/exporters/config.ts'
import { contextOf } from '../../node/features/exporters/traces/context.ts'
import { poolsFileSchema } from '../../node/features/pools/config.ts'
import { tokenIn } from '../../node/http/auth.ts'
import { ifMatchOf } from '../../node/http/preconditions.ts'
import { RequestProblem } from '../../node/http/problem.ts'
import { callersIn } from '../../node/tasks/runtime/callers.ts'
import { check, type Schema } from '../../protocol/base/schema.ts'
import type { Seal } from '../../protocol/base/seal.ts'
import { matchesImage } from '../../protocol/placement/fit/policy/images.ts'
import { readBundle } from '../../protocol/records/bundle.ts'
import { samplesOf } from './schema-samples.ts'
import { accepted, ofJson, ofText, oneOf, type Target } from './target.ts'

/** `devices` is left out, since a changed pattern could search the whole disk. */
const flags = {
  ...{ api: '127.0.0.1:4600', listen: '[::]:4601', join: 'a.example:1,10.0.0.1:4601', name: 'n1' },
  ...{ cpu: '4000', memory: '8192', labels: 'zone=a,rack=r1', ports: '20000-29999' },
  ...{ 'keep-images': '72h', 'log-level': 'debug', cloud: 'none' },
  ...{ 'cpu-overcommit': '1.5', 'host-paths': '/a:ro,/b' },
  ...{ capabilities: 'NET_RAW', sysctls: 'net.*', images: 'nginx:1.*', 'image-keys': 'a/*=none' },
  ...{ 'container-users': '1000-2000,7', ingress: '0.0.0.0:80', 'ingress-ports': '5000-5010' },
}

/** Each line is an option and its value. */
function readFlags(text: string): unknown {
  // An object with a prototype would get a new shape for each changed name, which is slow.
  const given: { [name: string]: string | undefined } = Object.create(null)
  for (const [name = '', value] of text.split('\n').map((line) => line.split(' ', 2)))
    if (name !== 'config') given[name] = value
  return givenSettings(given, {})
}

function flagSamples(): string[] {
  return Object.entries(flags).map((pair) => pair.join(' '))
}

const ofSetting = { isRefusal: oneOf(AgentError) }

const checkedBy = (schema: Schema<unknown>) => (value: unknown) => accepted(check(schema, value))

const url = 'https://example.com/a'
const outlets = {
  webhooks: [
    {
      name: 'a',
      url,
      headers: { a: 'b' },
      secrets: [`whsec_${'a'.repeat(32)}`],
      folders: ['shop'],
    },
  ],
  logs: [{ name: 'b', type: 'syslog', url: 'tls://example.com:514' }],
  traces: { url },
}
const logins = () =>
  samplesOf(loginSchema, { issuer: url, rules: [{ group: 'a', role: 'admin', folders: ['shop'] }] })

/** It accepts any signature. A real one would refuse each changed token, and hide what comes behind it. */
const seal: Seal = { sign: () => new Uint8Array(64), verify: () => true }
const accounts = new AccountTokens({
  authority: () => '',
  self: 'n1',
  seal,
  isTrusted: (member) => member === 'n1',
})
const task = { allocation: 'web.0.a1', task: 'main' }
const accessToken = `stl_${'a1'.repeat(6)}_${'b2'.repeat(24)}`
const base64 = (text: string) => Buffer.from(text).toString('base64url')
const headers = [
  `Bearer ${accessToken}`,
  'token=a',
  `Basic ${base64(`user:${accessToken}`)}`,
  `v5.channel.k8s.io, base64url.bearer.authorization.k8s.io.${base64('a')}`,
]

function logLines(): string[] {
  const write = jsonWriter()
  const line = {
    at: 1,
    allocation: 'a',
    task: 'main',
    stream: 'stdout',
    position: '1',
    text: 'a',
  } as unknown as Line
  return [write(line) + write({ ...line, position: '2', text: 'b' }).trim()]
}

/** Each line is a property and its value. The first is filled in. */
function readProperties(text: string): unknown {
  const pairs = text.split('\n').map((line) => line.split('=', 2) as [string, string])
  return fillProperties(pairs[0]![1] ?? '', new Map(pairs))
}

const mirrors = [
  '<s><mirrors><m><mirrorOf>*,a</mirrorOf><url>a/</url></m></mirrors></s>',
  `<s><mirrors><m><mirrorOf>*</mirrorOf><url/></m></mirrors>
    <servers><s><username/><password>\${env.A}</password></s></servers></s>`,
]

function readMirror(text: string): unknown {
  const mirror = mirrorIn([text], { A: 'a' })
  return mirror && asDirectory(mirror.url)
}

function readAlias(text: string): unknown {
  const alias = aliasIn(text)
  return alias && asDirectory(alias)
}

export const agentTargets: readonly Target[] = [
  ofText('settings-flags', flagSamples, readFlags, ofSetting),
  ofJson(
    'settings-file',
    [{ ...flags, join: ['a.example:1'], labels: { zone: 'a' }, protocol: {} }],
    (content) => givenSettings({}, {}, { name: 'fuzzed.yaml', content }),
    ofSetting.isRefusal,
  ),
  ofJson('settings-outlets', [outlets], checkedBy(outletsSchema)),
  ofJson('settings-pools', () => samplesOf(poolsFileSchema), checkedBy(poolsFileSchema)),
  ofJson('settings-login', logins, checkedBy(loginSchema)),
  ofText('token-header', headers, (text) => {
    const token = tokenIn({ authorization: text, 'sec-websocket-protocol': text })
    return token === undefined ? undefined : (idIn(token) ?? token)
  }),
  ofText(
    'token-task',
    [taskToken(seal, task), derivedTaskToken(new Uint8Array(32), task)],
    (token) => (isSignedTaskToken(seal, token, 'n1') ? taskNamedBy(token) : undefined),
  ),
  ofText(
    'token-account',
    [accounts.sign({ namespace: 'a', name: 'b', expiresAt: 1000 })],
    (token) => accounts.claimsIn(token),
  ),
  ofJson('backup-item', () => samplesOf(itemSchema), checkedBy(itemSchema)),
  ofText('bundle', ['{"user":"shop","key.der":{"base64":"MIIB"}}', 'parts 2 a1'], (text) =>
    [readBundle('a', () => text)].find((bundle) => typeof bundle === 'object'),
  ),
  ofText('log-lines', logLines, (text) => text.split('\n').map(jsonReader()), {
    // The request for the log ends with any error.
    isRefusal: () => true,
  }),
  ofText(
    'image-name',
    ['*.example/shop/*:1.? r.example/shop/web:1.2', `nginx nginx@sha256:${'a1'.repeat(32)}`],
    (text) => {
      // The schemas of policies and jobs have these limits.
      const [pattern = '', image = ''] = text.split(' ', 2)
      return matchesImage(pattern.slice(0, 256), image.slice(0, 1024)) || undefined
    },
  ),
  ofText('header-content-range', ['bytes 1-9/10'], (text) => isRest(text, 'bytes=1-') || undefined),
  ofText(
    'socket-table',
    ['0: 0100007F:0050 00000000:0000 0A 0 0 0 1 \n 1: 0100007F:0050 0200000A:A001 01 0 0 0 1 '],
    (text) => [...callersIn(text)][0],
  ),
  ofText('header-if-match', [' "3-a1" ', '*'], (text) => ifMatchOf({ 'if-match': text }), {
    isRefusal: oneOf(RequestProblem),
  }),
  ofText(
    'header-trace',
    [`00-${'a1'.repeat(16)}-${'b2'.repeat(8)}-01`],
    (text) => contextOf({ traceparent: text, tracestate: text })?.parentId,
  ),
  ofText('maven-properties', [`a=\${b}.\${c}\nb=\${c}-\${c}\nc=1`], readProperties),
  ofText('maven-settings', mirrors, readMirror, { isRefusal: oneOf(ArtifactFailure) }),
  ofText('condarc', ['a: [b]\nchannel_alias: "https://a/b/" # c\n'], readAlias),
  ofText('npmrc', ['; a\n[global]\nregistry = https://example.com/a \nb=c\n'], (text) =>
    valueIn(text, 'registry'),
  ),
]
