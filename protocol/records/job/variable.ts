/** The values of `env`: texts, and names of secrets. */
import { described, object, type Schema } from '../../base/schema.ts'
import { jobIdSchema } from './job-id.ts'

/** A value in `env` that stands for a secret. The task gets the value that the secret has when the task starts. */
export type SecretReference = {
  readonly secret: string
}

export const secretReference: Schema<SecretReference> = object({
  secret: described('The secret name.', jobIdSchema, 'shop/key'),
})

/**
 * A value in `env`, which is either a text that `plain` accepts or a reference to a secret. People may write numbers
 * and booleans, too. input/normalize.ts makes texts of them before anything is checked.
 */
export function textOrSecret(plain: Schema<string>): Schema<string | SecretReference> {
  return {
    json: { anyOf: [plain.json, { type: 'number' }, { type: 'boolean' }, secretReference.json] },
    read(value, path, issues) {
      if (value === null)
        issues.push({
          path,
          message: 'has no value; write "" for an empty string, or leave it out',
        })
      else if (!isMap(value) || Object.keys(value).some((key) => key.startsWith('starling.')))
        return plain.read(value, path, issues)
      else if ('secret' in value) return secretReference.read(value, path, issues)
      else issues.push({ path, message: 'must be a string, or { secret: NAME }' })
      return ''
    },
  }
}

function isMap(value: unknown): value is { [key: string]: unknown } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
