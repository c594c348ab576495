/** Reads the jobs in a file, and says where in it an agent has found something wrong. */
import { readFile } from 'node:fs/promises'
import { text } from 'node:stream/consumers'
import { decodeText } from '../base/decode-text.ts'
import { CommandFailure, describeIssue, Refusal } from '../client/failure.ts'
import { positionsIn, splitDocuments, type YamlDocument } from '../http/job-file/documents.ts'
import { parseJsonJob, parseYamlJob } from '../http/job-file/text.ts'
import { RequestProblem } from '../http/problem.ts'

/** A job as its user has written it, not checked yet. */
export interface WrittenJob {
  readonly job: { readonly [field: string]: unknown }
  /** Where it is written. Undefined for a job that was given on the command line. */
  readonly source?: Source
}

interface Source {
  /** Which document it is, for messages. Undefined if the file has only one. */
  readonly document: string | undefined
  /** Tells where in the file a field is, as `FILE:LINE:COLUMN`. The job of a package only names the package. */
  placeOf(path: string): string
}

/** `-` is standard input. */
export async function readInput(file: string): Promise<string> {
  return file === '-' ? await text(process.stdin) : await load(file)
}

/** Reads a file of JSON, or of YAML with one job in each document. */
export function jobsIn(file: string, content: string): WrittenJob[] {
  const isJsonFile = file.endsWith('.json') || isJson(content)
  const documents = isJsonFile
    ? [{ text: content, firstLine: 1, offset: 0 }]
    : splitDocuments(content)
  if (documents.length === 0) throw noJob(file)
  if (documents.length > jobsMax)
    throw new CommandFailure(`${file} has ${documents.length} jobs; a file may have ${jobsMax}`)
  const jobs = documents.map((written, i) => {
    const document = documents.length === 1 ? undefined : `${file}, document ${i + 1}`
    const placeOf = (path: string) => {
      const { line, column } = positionsIn(written)(path)
      return `${file}:${line}:${column}`
    }
    return { job: parse(document ?? file, written, isJsonFile), source: { document, placeOf } }
  })
  const ids = jobs.map(({ job }) => job.id)
  const twice = ids.find((id, i) => id !== undefined && ids.indexOf(id) !== i)
  if (twice !== undefined) throw new CommandFailure(`${file} has the job ${twice} twice`)
  return jobs
}

/** Each is sent in a request of its own, first to be checked and then to be kept. */
const jobsMax = 256

function noJob(name: string): CommandFailure {
  return new CommandFailure(`${name} holds no job: it must be an object with \`id\` and \`tasks\``)
}

/** Asks an agent about a job. A refusal then says where in the file each wrong field is. */
export async function askAbout<T>({ source }: WrittenJob, ask: () => Promise<T>): Promise<T> {
  try {
    return await ask()
  } catch (error) {
    if (!(error instanceof Refusal) || source === undefined) throw error
    const { document, placeOf } = source
    const issues = error.issues.map((issue) => `${placeOf(issue.path)} ${describeIssue(issue)}`)
    if (error.issues.some(({ path }) => path.endsWith('.sha256')))
      issues.push('`starling lock FILE` writes the checksums into the file')
    const message = document === undefined ? error.message : `${document}: ${error.message}`
    throw new CommandFailure(message, [...issues, ...error.advice])
  }
}

async function load(file: string): Promise<string> {
  try {
    return decodeText(await readFile(file))
  } catch (error) {
    throw new CommandFailure(`cannot read ${file}: ${(error as Error).message}`)
  }
}

function parse(name: string, document: YamlDocument, isJsonFile: boolean): WrittenJob['job'] {
  const { text, firstLine } = document
  try {
    const job = isJsonFile ? parseJsonJob(text) : parseYamlJob(text, { firstLine })
    if (typeof job === 'object' && job !== null && !Array.isArray(job)) return { ...job }
  } catch (error) {
    if (error instanceof RequestProblem) throw new CommandFailure(`${name}: ${error.message}`)
    throw error
  }
  throw noJob(name)
}

/** A text that begins with a brace may be YAML too. */
function isJson(content: string): boolean {
  if (!content.trimStart().startsWith('{')) return false
  try {
    JSON.parse(content)
    return true
  } catch {
    return false
  }
}
