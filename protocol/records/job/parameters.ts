/**
 * A batch with parameters does not run by itself. Each `starling dispatch` starts a run of it, which is a job of its
 * own. These are the fields of both. They came later, so none has a default in the schema (see update.ts).
 */
import {
  choice,
  described,
  dictionary,
  type Infer,
  list,
  object,
  optional,
  refine,
  text,
} from '../../base/schema.ts'
import { jobIdSchema } from './job-id.ts'

const namePattern = /^[A-Za-z][A-Za-z0-9_-]*$/
const parameterName = text({
  min: 1,
  max: 63,
  pattern: namePattern,
  hint: 'must be letters, digits, - and _, and begin with a letter',
})
const names = list(parameterName, 64)

export const payloadBytesMax = 16_384
/** In base64 each 3 bytes are 4 characters. */
const payloadLength = 4 * Math.ceil(payloadBytesMax / 3)
const parameterLength = 4096

export const parametersSchema = refine(
  object({
    required: described(
      'The required parameters. Use them as `{starling.parameter.date}` in arguments and `env`.',
      optional(names),
      ['date'],
    ),
    optional: described('The optional parameters.', optional(names), ['verbose']),
    payload: described(
      'Whether a dispatch includes a file of up to 16 KiB. Its path is in `$STARLING_PAYLOAD`. Default: `optional`.',
      optional(
        choice({
          optional: 'a payload is allowed',
          required: 'a payload is required',
          forbidden: 'a payload is rejected',
        }),
      ),
    ),
  }),
  ({ required = [], optional: others = [] }, path, complain) => {
    const variables = new Set([...required, ...others].map(parameterVariable))
    if (variables.size < required.length + others.length)
      complain(path, 'must have different names, ignoring case')
  },
)

export type Parameters = Infer<typeof parametersSchema>

/** Returns the environment variable of a parameter: `max-size` is `STARLING_PARAMETER_MAX_SIZE`. */
export function parameterVariable(name: string): string {
  return `STARLING_PARAMETER_${name.toUpperCase().replaceAll('-', '_')}`
}

/** What a run is given. */
export const givenFields = {
  parameters: optional(dictionary(text({ max: parameterLength }), 128, namePattern)),
  /** In base64, since it may be anything. */
  payload: optional(
    text({
      max: payloadLength,
      pattern: /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/,
      hint: 'must be up to 16 KiB in base64',
    }),
  ),
}

export const givenSchema = object(givenFields)

export const runSchema = object({
  job: described('The dispatched job.', jobIdSchema, 'backup'),
  parameters: described('The parameter values.', givenFields.parameters, {
    date: '2026-12-18',
  }),
  payload: described('The payload, in base64.', givenFields.payload, 'aGVsbG8='),
})
