/** Turns a Nomad job, in HCL or in the JSON of its API, into jobs: one for each of its groups. */
import { randomUUID } from 'node:crypto'
import { resolve } from 'node:path'
import { check } from '../../../protocol/base/schema.ts'
import { pinnedTo } from '../../../protocol/input/artifact-forms.ts'
import { normalizeJob } from '../../../protocol/input/job.ts'
import { EncodingError } from '../../../protocol/input/text.ts'
import { scheduleIssues } from '../../../protocol/placement/timetable/timetable.ts'
import { jobSchema } from '../../../protocol/records/job/job.ts'
import { readTextFile, TooLarge } from '../../base/decode-text.ts'
import { type Conversion, UnreadableFile } from '../shared/conversion.ts'
import { Field, notesIn } from '../shared/field.ts'
import { requireValid, toName } from '../shared/values.ts'
import { readFields } from '../shared/yaml-fields.ts'
import { fromApiForm } from './api-form.ts'
import { block, blocks, labelOf, pairsIn } from './blocks.ts'
import { jobOfGroup } from './group.ts'
import { readHcl } from './hcl.ts'

export interface NomadSource {
  readonly file: string
  readonly text: string
  /** Where the paths of `file("…")` begin. */
  readonly directory: string
  /** These win over the defaults of the file's variables. */
  readonly variables?: ReadonlyMap<string, string>
}

/** Throws an UnreadableFile if the text is no job. */
export function convertNomad(source: NomadSource): Conversion {
  const job = source.text.trimStart().startsWith('{') ? fromJson(source) : fromHcl(source)
  if (job === undefined) throw new UnreadableFile(`${source.file} has no job`)
  const groups = groupsOf(job)
  const name = [folderOf(job), toName(labelOf(job))].filter(Boolean).join('/')
  checkWholeJob(job)
  const jobs = groups.map((group) => {
    const id = groups.length === 1 ? name : `${name}-${toName(labelOf(group))}`
    labelOf(group)
    const made = jobOfGroup(job, group, id)
    requireSubmittable(withChecksums(made), group)
    return { job: made, notes: notesIn(group) }
  })
  const ofGroups = new Set(jobs.flatMap(({ notes }) => notes))
  return { jobs, notes: notesIn(job).filter((note) => !ofGroups.has(note)) }
}

/** `starling run` checks more than the schema does. */
function requireSubmittable(job: object, group: Field): void {
  requireValid(job, group)
  const input = { value: job, asTexts: () => job }
  const [read, normalized] = [check(jobSchema, job), normalizeJob(input)]
  const { schedule, parameters } = read.ok ? read.value : {}
  const ofSchedule = schedule ? scheduleIssues(schedule, Date.now(), parameters !== undefined) : []
  const issues = [
    ...(normalized.ok ? [] : normalized.issues),
    ...ofSchedule.map(({ path, message }) => ({ path: `schedule.${path}`, message })),
  ]
  for (const { path, message } of issues)
    group.remark(`This does not translate to a valid job: its ${path} ${message}.`, true)
}

/** A checksum that is missing or `auto` must not hide other faults. */
function withChecksums(job: object): object {
  return JSON.parse(JSON.stringify(job), (name, value) =>
    name === 'artifacts' && Array.isArray(value)
      ? value.map((each) => pinnedTo(each, '0'.repeat(64)))
      : value,
  )
}

function fromJson(source: NomadSource): Field {
  const document = readFields(source)
  return fromApiForm(document.get('Job') ?? document).copy()
}

/** Locals that are made of other locals. Each reading of the file knows one more of such a chain. */
const readings = 5

function fromHcl(source: NomadSource): Field | undefined {
  let known = new Map<string, Field>()
  let usesNames = false
  let hasRandom = false
  const lookUp = (expression: string): Field | undefined => {
    hasRandom ||= expression === 'uuidv4()'
    if (expression === 'uuidv4()') return constantOf(source, 'uuidv4', randomUUID())
    const [, called, argument = ''] = /^(\w+)\((.*)\)$/.exec(expression) ?? []
    if (called !== undefined) {
      if (argument.length > callLengthMax) return undefined
      const text = /^"([^"$\\]*)"$/.exec(argument)?.[1] ?? lookUp(argument.trim())?.value
      return typeof text === 'string' ? resultOf(called, text, source) : undefined
    }
    const [kind, name, ...deeper] = expression.split('.')
    usesNames ||= kind === 'var' || kind === 'local'
    const found = known.get(`${kind}.${name}`)?.copy()
    return deeper.length === 0 ? found : found?.get(deeper[0]!, ...deeper.slice(1))
  }
  let document = readHcl({ ...source, lookUp })
  for (let i = 1; usesNames && i < readings; i++) {
    known = namesIn(document, source)
    document = readHcl({ ...source, lookUp })
  }
  const job = block(document, 'job')
  if (hasRandom)
    job?.remark('uuidv4() is computed once. Use `starling restart` to replace the instances.')
  return job
}

/** This bounds how deeply calls are nested. */
const callLengthMax = 256

/** The functions of HCL that take one string. */
const textFunctions = new Map<string, (text: string) => string>([
  ['base64encode', (text) => Buffer.from(text).toString('base64')],
  ['jsonencode', (text) => JSON.stringify(text)],
  ['trimspace', (text) => text.trim()],
  ['lower', (text) => text.toLowerCase()],
  ['upper', (text) => text.toUpperCase()],
])

function resultOf(name: string, argument: string, source: NomadSource): Field | undefined {
  if (name === 'file') return fileAt(source, argument)
  const result =
    argument.length > includedBytesMax ? undefined : textFunctions.get(name)?.(argument)
  return result === undefined ? undefined : constantOf(source, name, result)
}

function constantOf({ file, directory }: NomadSource, path: string, text: string): Field {
  return new Field({ file, directory, path, line: 1 }, text)
}

function namesIn(document: Field, { variables = new Map() }: NomadSource): Map<string, Field> {
  const defaults = blocks(document, 'variable').map(
    (it) => [labelOf(it), it.get('default')] as const,
  )
  const given = [...variables].map(
    ([name, value]) => [name, new Field(document.origin, value)] as const,
  )
  return new Map([
    ...[...defaults, ...pairsIn(document, 'variables'), ...given].flatMap(([name, value]) =>
      value === undefined ? [] : [[`var.${name}`, value] as const],
    ),
    ...pairsIn(document, 'locals')
      .filter(([, value]) => value.notes.length === 0)
      .map(([name, value]) => [`local.${name}`, value] as const),
  ])
}

/** The text becomes part of a job, which is far smaller. */
const includedBytesMax = 1024 * 1024

function fileAt(source: NomadSource, path: string): Field | undefined {
  try {
    return constantOf(source, path, readTextFile(resolve(source.directory, path), includedBytesMax))
  } catch (error) {
    if (error instanceof TooLarge || error instanceof EncodingError)
      throw new UnreadableFile(`${path} cannot be read: ${error.message}`)
    return undefined
  }
}

/** A task that stands directly in the job is a group of its own. */
function groupsOf(job: Field): Field[] {
  const alone = blocks(job, 'task').map((task) => {
    const entries = { label: task.get('label') ?? task.with(''), task }
    return new Field(task.origin, new Map(Object.entries(entries)))
  })
  return [...blocks(job, 'group'), ...alone]
}

function folderOf(job: Field): string {
  const namespace = job.get('namespace')?.text() ?? 'default'
  return namespace === 'default' ? '' : toName(namespace)
}

function checkWholeJob(job: Field): void {
  if (!/[a-z0-9]/i.test(labelOf(job)))
    job.remark('The job needs a name with ASCII letters or digits. Write its `id`.', true)
  const usual = { datacenters: '*', region: 'global', node_pool: 'default' }
  for (const [name, all] of Object.entries(usual))
    if (
      job
        .get(name)
        ?.texts()
        .some((each) => each !== all)
    )
      job
        .get(name)!
        .warn('The job may run on all nodes. Write a constraint on a label to choose among them.')
  job.get('name')?.accept()
}
