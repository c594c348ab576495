/**
 * The file `format.json` states the format of a data directory. An agent reads it before it touches anything else, and
 * refuses a directory of a later format. Releases before 0.2.0 wrote no such file.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Infer, integer, optional } from '../../../protocol/base/schema.ts'
import { policySchema } from '../../../protocol/records/policy.ts'
import { AgentError } from '../../base/errors.ts'
import { having, many, maybe, readJson, unlimitedText } from '../../base/json/shapes.ts'
import { writeSecret } from '../../base/secret-file.ts'
import { version } from '../../base/version.ts'

/** Raise it when an earlier release would misread a data directory, and add a migration. */
export const dataFormat = 2

/** What the jobs of a format 1 directory need to keep their meaning. See format-1.ts. */
const inheritedSchema = having({ policy: policySchema, tasks: many(unlimitedText) })

/** No later format may change these two fields. */
const headFields = { format: integer(1, 2 ** 31), writtenBy: maybe(unlimitedText) }
const noteSchema = having({ ...headFields, fromFormat1: optional(inheritedSchema) })

export type Inherited = Infer<typeof inheritedSchema>
export type FormatNote = Infer<typeof noteSchema>

const fileIn = (directory: string): string => join(directory, 'format.json')

/** Resolves with undefined if the directory states no format. Rejects if this release must not open it. */
export async function readFormat(directory: string): Promise<FormatNote | undefined> {
  const file = fileIn(directory)
  const text = await readFile(file, 'utf8').catch((error) => {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return undefined
    throw new AgentError('data-unusable', `${file} cannot be read: ${error.message}`, error)
  })
  if (text === undefined) return undefined
  const json = text.replace(/^\uFEFF/, '')
  const head = readJson(json, having(headFields))
  if (head !== undefined && head.format > dataFormat) {
    const writer = head.writtenBy ? `Starling ${head.writtenBy}` : 'the release that wrote it'
    throw new AgentError(
      'format-unknown',
      `the data directory ${directory} has format ${head.format}, and Starling ${version} reads only formats up to ` +
        `${dataFormat}. Nothing was changed. Start ${writer} or a later one`,
    )
  }
  const note = readJson(json, noteSchema)
  if (note !== undefined) return note
  throw new AgentError(
    'format-unknown',
    `${file} is damaged, so the format of the data directory is not known. Nothing was changed. ` +
      `Repair the file. If no release after ${version} has used this directory, you can also remove it; ` +
      'the node then loses the policy that it has inherited from format 1',
  )
}

export async function writeFormat(
  directory: string,
  fromFormat1: Inherited | undefined,
): Promise<void> {
  const note = { format: dataFormat, writtenBy: version, fromFormat1 }
  await writeSecret(fileIn(directory), `${JSON.stringify(note, undefined, 2)}\n`)
}
