/**
 * Readers of YAML. Its parser needs ten times as long as all that follows it. So each way in which we call it gets
 * short texts with all of its syntax, and what reads the values has targets that take JSON. The targets whose names
 * begin with `whole-` run both steps on real files.
 */

import { parseSettings } from '../../node/base/yaml-file.ts'
import {
  entriesIn,
  mavenListsIn,
  withChecksums,
  withPackages,
} from '../../node/cli/artifacts/lock-text.ts'
import { objectsIn } from '../../node/cli/compat/manifest-file.ts'
import { UnreadableFile } from '../../node/compat/shared/conversion.ts'
import { readFields } from '../../node/compat/shared/yaml-fields.ts'
import { PackageFailure } from '../../node/features/packages/package.ts'
import { assemble } from '../../node/features/packages/sources.ts'
import { parseYamlOf, withPositions } from '../../node/http/job-file/positions.ts'
import { jobFrom } from '../../node/http/job-file/text.ts'
import { RequestProblem } from '../../node/http/problem.ts'
import { FileProblem, problemOf } from '../../sim/base/file-problem.ts'
import { parseYamlFile } from '../../sim/base/yaml-file.ts'
import { parseScenario } from '../../sim/scenario/file.ts'
import { parseJobFile } from '../../sim/what-if/job-file.ts'
import { files, ofText, oneOf, type Target } from './target.ts'
import { checkedJob, jobFiles } from './text-targets.ts'

const syntax = [
  ...['a: 1', 'a:\n  b: ~', '- a\n- 0x1f', 'a:\n- b: .inf', 'a: [b, {c}]', '{"a":[1e3]}'],
  ...['a: "\\u00e9\\n"', "a: 'b''c'", 'a: |-\n  b\n', 'a: >2\n   b\n', 'a: b # c', '? a\n: b'],
  ...['a: &b c\nd: *b', '<<: &a {b: c}', '&a [*a]', 'a: !!str 1', 'a: !reset', '!!set {a}'],
  ...['%YAML 1.1\n---\na: on', 'a\n...\n---\nb', 'a: * 3', '\ufeffa:\r\n  b'],
]
const ofJobs = ['tasks: [env: {A: 1}]', 'kind: Pod', 'job "a" {']

/** A refusal of the job's fields makes the API look for their lines, which parses the text again. */
function readRequest(text: string): unknown {
  const request = {}
  const job = parseYamlOf(request, text)
  if (text.length % 8 > 0) return job
  const issues = [{ path: 'a[0].b', message: 'is wrong' }]
  return withPositions(new RequestProblem('malformed', 'wrong', { issues }), request)
}

const ofArtifacts = [
  ...['artifacts:\n- source: a', "artifacts: [{source: 'maven:a'}]", 'a\n---\nartifacts: []'],
  ...['{"artifacts":[{"source":"a","sha256":"b"}]}', 'artifacts:\n- source: maven:a'],
]

/** Both readers parse the whole text, so each input goes to only one of them. */
function lock(text: string): string {
  if (text.length % 2 > 0) return withChecksums(text, entriesIn(text), new Map([['a', 'b']]))
  const additions = mavenListsIn(text).map((list) => [list, ['b']] as const)
  return withPackages(text, additions)
}

const file = 'fuzzed.yaml'
const withVersions = `package: a
version: 1-1
description: a
options: {version: {type: text, default: a, description: a}}
versions: {file: a}
jobs: [{}]
---
- {version: a, from: [b], platform: c/d, substitutes: []}`

/** The second document stands for each file beside the package. */
function readPackage(text: string): Promise<unknown> {
  const [written = '', beside = ''] = text.split('\n---\n')
  return assemble(file, written, async () => beside)
}

const ofRequest = { isRefusal: oneOf(RequestProblem) }
const ofSimulator = { isRefusal: (error: unknown) => error instanceof FileProblem }

export const yamlTargets: readonly Target[] = [
  ofText('yaml-request', [...syntax, ...ofJobs], readRequest, ofRequest),
  // The message of any error is shown as a fault of the file.
  ofText('yaml-settings', syntax, parseSettings, { isRefusal: () => true }),
  ofText('yaml-fields', syntax, (text) => readFields({ text, file, directory: '/' }), {
    isRefusal: oneOf(UnreadableFile),
  }),
  ofText('yaml-manifests', syntax, (text) => objectsIn(file, text), {
    isRefusal: oneOf(UnreadableFile),
  }),
  ofText('yaml-lock', ofArtifacts, lock, { isRefusal: oneOf(Error) }),
  ofText(
    'yaml-simulator',
    syntax,
    (text) => parseYamlFile(text, problemOf(file)).complaint({ path: 'a[0].b', message: '' }),
    ofSimulator,
  ),
  ofText('whole-job', jobFiles, (text) => checkedJob(jobFrom(parseYamlOf({}, text))), ofRequest),
  ofText('whole-sim-job', jobFiles, (text) => parseJobFile(text, file), ofSimulator),
  ofText(
    'whole-scenario',
    () => files('sim/scenario/library/*.yaml'),
    (text) => parseScenario(text, file),
    ofSimulator,
  ),
  ofText(
    'whole-package',
    () => [...files('node/features/packages/catalog/*.yaml'), withVersions],
    readPackage,
    { isRefusal: oneOf(PackageFailure), isAsync: true },
  ),
]
