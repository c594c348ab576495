/**
 * The id of a job consists of parts joined by `/`, such as `shop/eu/cart`. Everything before the last `/` is the job's
 * folder. Here it is `shop/eu`, which is itself in the folder `shop`. A job whose id has only one part is in no folder.
 *
 * Other names are made from the ids of jobs. They use signs that no part of an id has:
 * - `shop/` is the folder with everything in it, including the folders within it.
 * - `backup@3f2a9c0b17de` is a run of the job `backup` (see placement/job/dispatch.ts), and `backup@20261217T030000Z`
 *   one that its schedule has begun (see placement/job/scheduled-run.ts).
 * - `0.kafka` is slot 0 of `kafka` in DNS. That is why no part may be only digits.
 * - `shop_cart.0.1a2b3c4d` is an allocation of `shop/cart`. It names directories and containers, so it has no `/`.
 */

import type { AllocationId, JobId } from '../../base/id.ts'
import { internedIfShared } from '../../base/interned.ts'
import { limits } from '../../base/limits.ts'
import { check, refine, type Schema, text } from '../../base/schema.ts'

/** What a part of a job's id has to look like. The names of tasks and ports follow the same rule. */
export const namePattern = /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/
export const nameHint =
  'must be lower-case letters, digits, dots and dashes, and start and end with a letter or digit'

/** A name within a job, such as that of a task or a port. */
export const shortName = text({ min: 1, max: 63, pattern: namePattern, hint: nameHint })

/**
 * In the key of a record each `/` of an id takes three characters. The longest key with an id of a job has 4 + 128 + 7
 * × 2 + 7 = 153 characters, of the 256 that a key may have.
 */
const partsMax = 8
/** A folder is a label in DNS, as in `db.shop.service.starling`. A label has at most 63 characters. */
const folderLengthMax = 63

const plainText = text({ min: 1, max: limits.jobIdLength })

/** What the id of a run has behind that of its job. */
const runSuffix = /@[a-z0-9]+$|@[0-9]{8}T[0-9]{6}Z$/

/** The job of which this is a run. Any other job is its own. */
export function jobOfRun(id: JobId): JobId {
  return id.includes('@') ? id.replace(runSuffix, '') : id
}

/** The rule for ids in records. A new job has to follow the rules of `newIdProblem`, too. */
export const jobIdSchema: Schema<JobId> = {
  ...refine(plainText, (id, path, complain) => {
    const wrong = invalidPartOf(id)
    if (wrong !== undefined) complain(path, partProblem(id, wrong))
  }),
  json: {
    ...plainText.json,
    pattern: '^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$',
  },
}

/** Says why nothing can have this id, or returns undefined if something may. */
export function idProblem(
  id: string,
  of: 'job' | 'secret' | 'variable' | 'folder' = 'job',
): string | undefined {
  const checked = check(jobIdSchema, id)
  if (checked.ok) return undefined
  const { message } = checked.issues[0]!
  const wrong = check(plainText, id).ok ? invalidPartOf(id) : undefined
  const namesPart = wrong !== undefined && wrong !== '' && wrong !== id
  const why = namesPart ? message : `it ${message}`
  return `no ${of} can be called ${JSON.stringify(id)}: ${why}`
}

function invalidPartOf(id: string): string | undefined {
  return id
    .replace(runSuffix, '')
    .split('/')
    .find((part) => !namePattern.test(part))
}

function partProblem(id: string, part: string): string {
  return part === '' ? 'must have a name before and after each /' : ofPart(id, part, nameHint)
}

function ofPart(id: string, part: string, rule: string): string {
  return part === id ? rule : `the part ${part} ${rule}`
}

/**
 * Returns why no new job may have this well-formed id, or undefined if it may. Records need not follow these rules,
 * because a job that is older than a rule has to go on.
 */
export function newIdProblem(id: JobId): string | undefined {
  if (id.includes('@'))
    return 'must not have an @: that names a run, which `starling dispatch` starts'
  const parts = id.split('/')
  if (parts.length > partsMax) return `must have at most ${partsMax} parts`
  const digits = parts.find((part) => /^[0-9]+$/.test(part))
  if (digits !== undefined)
    return ofPart(id, digits, 'must not be only digits: a number is an instance index')
  return folderOf(id).split('/').map(folderProblem).find(Boolean)
}

/** A namespace of Kubernetes is a folder. There, `default` stands for no folder at all, and `a--b` for `a/b`. */
function folderProblem(folder: string): string | undefined {
  if (folder === 'default') return 'the folder default must be left out: it stands for no folder'
  if (folder.includes('--')) return `the folder ${folder} must not have -- in its name`
  if (folder.length <= folderLengthMax) return undefined
  return `the folder ${folder} must have at most ${folderLengthMax} characters`
}

/** Returns the folder that the job is in, or an empty text if it is in none. */
export function folderOf(id: JobId): string {
  return id.slice(0, Math.max(0, id.lastIndexOf('/')))
}

/** Returns the folders that the job is within, the outermost first. */
export function foldersOf(id: JobId): string[] {
  const folders: string[] = []
  for (let at = id.indexOf('/'); at >= 0; at = id.indexOf('/', at + 1))
    folders.push(id.slice(0, at))
  return folders
}

/** Whether the job is in the folder or in a folder within it. */
export function isWithin(folder: string, id: JobId): boolean {
  return id.startsWith(`${folder}/`)
}

/** `digits` are eight hexadecimal digits, drawn at random by whoever asks for the allocation. */
export function allocationIdOf(job: JobId, slot: number, digits: string): AllocationId {
  return internedIfShared(`${job.replace(/[/@]/g, '_')}.${slot}.${digits}`)
}

/** The eight digits by which the allocation differs from all others of its slot. */
export function instanceOf(allocation: AllocationId): string {
  return allocation.slice(allocation.lastIndexOf('.') + 1)
}
