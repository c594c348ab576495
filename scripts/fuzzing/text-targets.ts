/** Parsers of Starling's own texts: job files, the small languages in their fields, and keys. */

import { parse } from 'yaml'
import { formatKeyring, parseKeyring } from '../../node/cluster/identity/keyring.ts'
import { parseHostPort } from '../../node/cluster/network/wire/address.ts'
import { InvalidXml, parseXml } from '../../node/features/artifacts/sources/xml.ts'
import { parseJoinToken } from '../../node/features/join/token.ts'
import { checkPackage, PackageFailure } from '../../node/features/packages/package.ts'
import { render } from '../../node/features/packages/render.ts'
import { readOutcome, readSize, writeOutcome } from '../../node/http/channels.ts'
import { splitDocuments } from '../../node/http/job-file/documents.ts'
import { jobFrom, parseJsonInput } from '../../node/http/job-file/text.ts'
import { parseJson } from '../../node/http/json.ts'
import { RequestProblem } from '../../node/http/problem.ts'
import { isoTime, readDuration } from '../../node/http/time-parameter.ts'
import { readEnvLines } from '../../node/tasks/runtime/env-lines.ts'
import { parseMounts } from '../../node/tasks/runtime/limits/cgroups.ts'
import { parseStat } from '../../node/tasks/runtime/process-identity.ts'
import { parseCores } from '../../node/tasks/runtime/resources/offer.ts'
import { RuntimeFailure } from '../../node/tasks/runtime/runtime.ts'
import { render as renderFile } from '../../node/tasks/templates/render.ts'
import { normalizeDuration, parseAmount } from '../../protocol/base/quantity.ts'
import { check } from '../../protocol/base/schema.ts'
import { parseChange, WrongWords } from '../../protocol/contract/change-words.ts'
import { decodeText, EncodingError } from '../../protocol/input/text.ts'
import { cronTimes } from '../../protocol/placement/timetable/cron.ts'
import { intervalTimes } from '../../protocol/placement/timetable/interval.ts'
import { jobSchema } from '../../protocol/records/job/job.ts'
import { fillIn } from '../../protocol/records/job/placeholder.ts'
import { readRule } from '../../protocol/routing/traefik-rule.ts'
import { asJson, files, json, ofJson, ofText, oneOf, type Target } from './target.ts'

const templateSamples = [
  '{{ range $i, $s := service "a" "b" -}} {{ if $i }},{{ else if not .Meta.c }}{{ $s.Port | add 1 }}{{ end }}{{ end }}',
  '{{/* a */}}{{ with parseJSON {starling.var.a} }}{{ $b := index .b 0 }}{{ printf "%q" (toJSON $b) }}{{ end }}',
  '{{ split "," `a,b` | join "" | replaceAll "a" "aa" | base64Encode }}{{ (index (virtualService "a") 0).Address }}',
]

function renderTemplate(text: string): unknown {
  const place = { host: '10.0.0.1', port: 80 }
  const result = renderFile(text, {
    fill: (each) => fillIn(each, {}, { 'var.a': '{"b":[{"c":1}]}' }),
    findService: () => ({
      place,
      instances: [{ ...place, id: 'a', node: 'n', tags: ['b', 'c=d'] }],
    }),
  })
  return typeof result === 'string' ? result : undefined
}

export const jobFiles = () =>
  files('node/http/job-file/examples/*.yaml').flatMap((file) =>
    splitDocuments(file).map(({ text }) => text),
  )
/** The examples of the guides have the fields that those of the command line lack. */
const documentedJobs = () =>
  files('docs/guides/*.md')
    .flatMap((page) => [...page.matchAll(/^```yaml\n(.*?)^```/gms)])
    .filter(([, text]) => /^id:/m.test(text!))
    .flatMap(([, text]) => splitDocuments(text!).map((each) => parse(each.text)))
const jobs = () => asJson(...jobFiles().map((text) => parse(text)), ...documentedJobs())
const ofRequest = { isRefusal: oneOf(RequestProblem) }

export function checkedJob(given: unknown): unknown {
  const checked = check(jobSchema, given)
  return checked.ok ? checked.value : undefined
}

const moment = Date.UTC(2026, 11, 18)
const key = new Uint8Array(32).fill(7)
const hex = (digits: number) => 'a1'.repeat(digits / 2)

/** A text that begins with `Z` is a schedule in UTC. Only there may an interval begin at a time with an offset. */
function readSchedule(times: typeof cronTimes): (text: string) => unknown {
  return (text) => {
    let timetable: ReturnType<typeof times>
    try {
      timetable = text.startsWith('Z') ? times(text.slice(1), 'UTC') : times(text, 'Europe/Berlin')
    } catch {
      // The schema of a job shows the message of any error. What follows runs in the core, where none is caught.
      return undefined
    }
    return [timetable.after(moment), timetable.upTo(moment)]
  }
}

const packageSample = parse(`
  { package: a, version: '1', description: a, licence: MIT, ready: 'at {package.base}',
    options: {
      size: { type: integer, default: 2, min: 1, max: 9, needs: mode, description: a },
      mode: { type: text, default: a, pattern: '[a-z]+', fixed: a, description: a } },
    values: { a: { sum: [size, { most: [1, 2] }] }, b: { whether: 1 }, c: { id: name }, d: { text: a } },
    secrets: ['{package.name}-key'],
    jobs: [{ id: '{package.name}', labels: { a: b }, count: '{package.size}',
      tasks: [{ env: { A: 1 }, ports: [{ if: name, name: a }], args: [{ if: base, then: a }] }] }] }`)

const optionsSample = parse(`
  { options: { a: 1Gi, b: true, c: { type: integer, default: 2, max: 9 } }, x-a: 1, id: a, count: { option.c },
    tasks: [{ name: a, resources: { cpu: 0.5, memory: '{option.a}' }, env: [A=b, { name: B, value: 1 }],
      process: { command: [sleep, 9, { if: b, then: 'a {option.c}' }] }, stopGrace: 1m30s }] }`)

export const textTargets: readonly Target[] = [
  ofText('json', jobs, parseJson, ofRequest),
  ofText('job-json', jobs, (text) => checkedJob(jobFrom(parseJsonInput(text))), {
    ...ofRequest,
    format: json,
  }),
  ofText(
    'job-options',
    () => asJson(optionsSample),
    (text) => checkedJob(jobFrom(parseJsonInput(text))),
    { ...ofRequest, format: json },
  ),
  ofText('quantity', ['1.5Gi', '1 GB', '500m', '.5 cores', '1d 1m30s'], (text) => [
    parseAmount('MiB', text),
    parseAmount('millicores', text),
    normalizeDuration(text),
  ]),
  {
    name: 'text-encoding',
    samples: () => ['a: ü\rb', Buffer.from('\ufeffa: ü\n', 'utf16le')],
    read: decodeText,
    isRefusal: oneOf(EncodingError),
  },
  ofText('job-documents', () => files('node/http/job-file/examples/*.yaml'), splitDocuments),
  ofText(
    'cron',
    [
      '*/5 1-3 * JAN,MAR MON-FRI',
      '0 30 2 L * *',
      '@daily',
      '0 0 * * 5#2',
      'Z0 9-17/2 1,15 * *',
      'Z@hourly',
    ],
    readSchedule(cronTimes),
  ),
  ofText(
    'interval',
    [
      '10m',
      'R5/2026-12-18T03:00:00/P1M2DT3H',
      'ZR/2026-01-31T00:00Z/PT90S',
      'ZR9/2024-02-29T12:00+05:30/P1Y1W',
    ],
    readSchedule(intervalTimes),
  ),
  ofText(
    'traefik-rule',
    ['Host(`a.example`, `b.example`) && (PathPrefix(`/a`) || Path(`/b`))'],
    readRule,
  ),
  ofText(
    'time',
    ['1h30m', '250ms', '2026-12-18T03:00:00.5+01:00'],
    (text) => readDuration(text) ?? isoTime(text),
  ),
  ofText('address', ['10.0.0.1:4601', '[::1]:4601', 'm1.example:80'], parseHostPort),
  ofText(
    'keyring',
    [formatKeyring({ cluster: hex(12), keys: [key], former: [key] })],
    parseKeyring,
  ),
  ofText('join-token', [[12, 32, 8, 32].map(hex).join('.')], parseJoinToken),
  {
    name: 'exec-channels',
    samples: () => [
      '{"Width":80,"Height":24}',
      writeOutcome({ exitCode: 3 }),
      writeOutcome({ failure: 'no' }),
    ],
    read: (bytes) => readSize(bytes) ?? readOutcome(bytes),
    format: json,
  },
  ofText(
    'xml',
    [
      '<?xml version="1.0"?><!-- a --><a x="1"><b>1 &lt; 2</b><c/><![CDATA[<d>]]></a>',
      '<!DOCTYPE a [<!ENTITY b "c">]>\r\n<a>&b;&#228;&#x1F600;</a>',
    ],
    parseXml,
    { isRefusal: oneOf(InvalidXml) },
  ),
  ofText('file-template', templateSamples, renderTemplate),
  ofText(
    'env-lines',
    ['# a\nexport A = "b\\n" # c\nD=\'e\'f\n'],
    (text) => readEnvLines({ path: 'a', text }),
    {
      isRefusal: oneOf(RuntimeFailure),
    },
  ),
  ofText('cores', ['0-3,8,10-11'], parseCores),
  ofText('proc-stat', [`7 (a) b) S 1 7 7 0 -1 4194560${' 10'.repeat(43)}`], parseStat),
  ofText(
    'proc-mounts',
    ['cgroup2 /sys/fs/cgroup cgroup2 rw,nosuid 0 0\ncgroup /a\\040b cgroup rw,cpu 0 0\n'],
    parseMounts,
  ),
  ofText('what-if-words', ['s web=5', 'a 3:cpu=4000,memory=8192', 'k n1,n2', 'r 3'], readChanges, {
    isRefusal: oneOf(WrongWords),
  }),
  ofJson(
    'package',
    [packageSample],
    (value) => render(checkPackage('fuzzed.yaml', value), 'shop/web', {}),
    oneOf(PackageFailure),
  ),
]

/** The first letter says which change the words are for. */
function readChanges(text: string): unknown {
  const types = ['kill', 'add', 'scale', 'rebalance'] as const
  return parseChange(types.find((type) => type[0] === text[0]) ?? 'add', text.slice(2))
}
