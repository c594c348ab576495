/** Reads the jobs in a file, and says where in it an agent has found something wrong. */

import { isPlainObject } from '../../protocol/base/schema.ts'
import { normalizeJob } from '../../protocol/input/job.ts'
import { declaredOptions, type GivenValues } from '../../protocol/input/job-options.ts'
import type { Input } from '../../protocol/input/normalize.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { attempt } from '../base/attempt.ts'
import { decodeText, readInputUpTo, textFileBytesMax } from '../base/decode-text.ts'
import { httpLimits } from '../base/limits.ts'
import { CommandFailure, describeIssue, Refusal } from '../client/failure.ts'
import { positionsIn, splitDocuments, type YamlDocument } from '../http/job-file/documents.ts'
import { parseJsonInput, parseYamlInput } from '../http/job-file/text.ts'
import { RequestProblem } from '../http/problem.ts'

/** A job as its user has written it, not checked yet. */
export interface WrittenJob {
  readonly job: { readonly [field: string]: unknown }
  /** Where it is written. Undefined for a job that was given on the command line. */
  readonly source?: Source
  /** The names of the options that it declares. */
  readonly options?: readonly string[]
}

interface Source {
  /** Which document it is, for messages. Undefined if the file has only one. */
  readonly document: string | undefined
  /** Tells where in the file a field is, as `FILE:LINE:COLUMN`. The job of a package only names the package. */
  placeOf(path: string): string
}

/** `-` is standard input. */
export async function readInput(file: string, bytesMax = textFileBytesMax): Promise<string> {
  try {
    return decodeText(await readInputUpTo(file, bytesMax))
  } catch (error) {
    throw new CommandFailure(`cannot read ${file}: ${(error as Error).message}`)
  }
}

/** Reads a file of JSON, or of YAML with one job in each document. */
export function jobsIn(file: string, content: string, given?: GivenValues): WrittenJob[] {
  const isJsonFile = file.endsWith('.json') || isJson(content)
  const documents = isJsonFile
    ? [{ text: content, firstLine: 1, offset: 0 }]
    : splitDocuments(content)
  if (documents.length === 0) throw noJob(file)
  if (documents.length > jobsMax)
    throw new CommandFailure(`${file} has ${documents.length} jobs; a file may have ${jobsMax}`)
  const jobs = documents.map((written, i) => {
    const document = documents.length === 1 ? undefined : `${file}, document ${i + 1}`
    let positionOf: ReturnType<typeof positionsIn> | undefined
    const placeOf = (path: string) => {
      positionOf ??= positionsIn(written)
      const { line, column } = positionOf(path)
      return `${file}:${line}:${column}`
    }
    const source = { document, placeOf }
    const input = parse(document ?? file, written, isJsonFile)
    const job = normalizeJob(input, given)
    if (!job.ok) throw placed(source, new Refusal('the job is not valid', job.issues))
    return { job: job.value as WrittenJob['job'], source, options: declaredOptions(input.value) }
  })
  const ids = jobs.map(({ job }) => job.id)
  const twice = ids.find((id, i) => id !== undefined && ids.indexOf(id) !== i)
  if (twice !== undefined) throw new CommandFailure(`${file} defines the job ${twice} twice`)
  return jobs
}

/** Each is sent in a request of its own, first to be checked and then to be kept. */
export const jobsMax = 256

function noJob(name: string): CommandFailure {
  return new CommandFailure(`${name} contains no job: expected an object with \`id\` and \`tasks\``)
}

/** Asks an agent about a job. A refusal then says where in the file each wrong field is. */
export async function askAbout<T>({ source, job }: WrittenJob, ask: () => Promise<T>): Promise<T> {
  try {
    return await ask()
  } catch (error) {
    throw error instanceof Refusal ? placed(source, error, job) : error
  }
}

/** Adds to a refusal where in the file each wrong field is. */
export function placed(
  source: Source | undefined,
  error: Refusal,
  job: WrittenJob['job'] = {},
): CommandFailure {
  if (source === undefined) return error
  const { document, placeOf } = source
  const issues = error.issues.map((issue) => `${placeOf(issue.path)} ${describeIssue(issue)}`)
  issues.push(...new Set(error.issues.flatMap(({ path }) => adviceOnArtifact(job, path) ?? [])))
  const message = document === undefined ? error.message : `${document}: ${error.message}`
  return new CommandFailure(message, [...issues, ...error.advice])
}

/** An agent does not know the forms that only a job file has, so its message does not name them. */
function adviceOnArtifact(job: WrittenJob['job'], path: string): string | undefined {
  const [, task, index, field] =
    /^tasks\[(\d+)\]\.artifacts\[(\d+)\]\.(source|sha256)$/.exec(path) ?? []
  if (field === undefined) return undefined
  const { tasks } = job as Partial<JobSpec>
  const { source, sha256 } = tasks?.[Number(task)]?.artifacts?.[Number(index)] ?? {}
  if (/^git[+:@]/.test(String(source)))
    return 'a repository is git+URL#REF:DIRECTORY, with an http, https, ssh or git URL, and needs `sha256: auto`'
  if (field === 'source') return undefined
  if (/^(auto|md5|sha1|sha512):/i.test(String(sha256)))
    return 'another digest is written as `sha256: auto:md5:DIGEST`, or with sha1 or sha512, in lower-case hex digits'
  return '`starling lock FILE` writes the checksums into the file'
}

function parse(name: string, { text, firstLine }: YamlDocument, isJsonFile: boolean): Input {
  if (isJsonFile && text.length > httpLimits.bodyBytes)
    throw new CommandFailure(`${name} is too large: JSON may have ${httpLimits.bodyBytes} bytes`)
  try {
    const input = isJsonFile ? parseJsonInput(text) : parseYamlInput(text, { firstLine })
    if (isPlainObject(input.value)) return input
  } catch (error) {
    if (error instanceof RequestProblem) throw new CommandFailure(`${name}: ${error.message}`)
    throw error
  }
  throw noJob(name)
}

/** A text that begins with a brace may be YAML too. */
function isJson(content: string): boolean {
  if (!content.trimStart().startsWith('{')) return false
  return attempt(() => JSON.parse(content)) !== undefined
}
