/** Variables: small texts, such as a limit or the name of a mail server, that `env` and `files` of tasks name. */
import { limits } from '../base/limits.ts'
import { dictionary, type Infer, nullable, object, text } from '../base/schema.ts'

/** The body of a variable's record. */
export const variableSchema = object(
  {
    value: text({ max: limits.variableLength }),
    /** The member that took the value from a client. */
    setBy: text({ min: 1, max: limits.memberIdLength }),
  },
  { keepUnknown: true },
)

export type VariableBody = Infer<typeof variableSchema>

/** What a client changes: values by name. null deletes a variable. */
export const variableChangesSchema = dictionary(
  nullable(
    text({
      max: limits.variableLength,
      pattern: /^[^\0]*$/,
      hint: 'must not contain a null byte',
    }),
  ),
  limits.variablesPerChange,
)

export type VariableChanges = Infer<typeof variableChangesSchema>
