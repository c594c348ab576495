/** The parameter that selects jobs, what runs of them, or secrets by their folder. */
import { limits } from '../../protocol/base/limits.ts'
import { check } from '../../protocol/base/schema.ts'
import { jobIdSchema } from '../../protocol/records/job/job-id.ts'
import type { Parameter } from './parameter.ts'

/** `shop` and `shop/` are the same folder. */
export const folder: Parameter<string> = {
  description: 'Only what is in this folder or its subfolders: shop includes shop/cart.',
  json: { type: 'string', minLength: 1, maxLength: limits.jobIdLength },
  hint: 'must be a folder, such as shop or shop/eu',
  read(text) {
    const name = text.endsWith('/') ? text.slice(0, -1) : text
    return check(jobIdSchema, name).ok ? name : undefined
  },
}
