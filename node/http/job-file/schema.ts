/**
 * The JSON Schema of a job as a document of its own, from which editors complete job files. It says draft 7, because
 * that is what they know best, and it uses nothing newer.
 */

import type { JsonSchema } from '../../../protocol/base/schema.ts'
import { optionSchema, optionsSchema } from '../../../protocol/input/job-options.ts'
import { jobSchema } from '../../../protocol/records/job/job.ts'
import { definitions, withWrittenForms } from './written-forms.ts'

/** The fields of a job file, each in its stored form. */
export const jobFileFields: JsonSchema = {
  ...jobSchema.json,
  properties: { ...(jobSchema.json.properties as object), options: optionsSchema.json },
}

const written = withWrittenForms(jobSchema.json)
const shortOptions = ['string', 'number', 'boolean', 'null'].map((type) => ({ type }))

export const jobFileSchema: JsonSchema = {
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'A Starling job',
  ...written,
  properties: {
    ...(written.properties as object),
    options: {
      ...optionsSchema.json,
      additionalProperties: { anyOf: [withWrittenForms(optionSchema.json), ...shortOptions] },
    },
  },
  definitions,
}
