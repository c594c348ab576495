/** What the jobs of a folder may take together, and whether jobs may stop others that have a lower priority. */

import { mebibytes, millicores } from '../base/quantity.ts'
import { boolean, described, type Infer, integer, object, optional } from '../base/schema.ts'

const amount = optional(integer(0, 2 ** 40))

const resources = {
  cpu: described('Millicores.', optional(millicores(0, 2 ** 40))),
  memory: described('MiB.', optional(mebibytes(0, 2 ** 40))),
  disk: described('MiB that tasks request. Volumes do not count.', optional(mebibytes(0, 2 ** 40))),
  gpu: described('GPUs. A share of one counts as that fraction.', amount),
}

function quotaOf(keepUnknown: boolean) {
  return object(
    {
      limit: described(
        'The folder gets no instance that would take it beyond these amounts. What is left out has no limit.',
        optional(object({ ...resources, instances: amount }, { keepUnknown })),
      ),
      share: described(
        'What the folder takes beyond these amounts is borrowed, and is preempted when others need the capacity.',
        optional(object(resources, { keepUnknown })),
      ),
      weight: described(
        'Folders borrow in proportion to their weights. If it is left out, it is 1. A folder with a weight and ' +
          'no share borrows all that it has.',
        optional(integer(1, 1000)),
      ),
      maxPriority: described(
        'A job of the folder that has a higher priority counts as having this one.',
        optional(integer(0, 100)),
      ),
    },
    { keepUnknown },
  )
}

/** People may write only what this version can enforce. */
export const submittedQuotaSchema = quotaOf(false)
export const quotaSchema = quotaOf(true)
export type Quota = Infer<typeof quotaSchema>

/** No folder can have this name. Its quota holds for the outermost folder of each job that is under no other. */
export const defaultQuota = 'default'

export function mayBorrow({ share, weight }: Quota): boolean {
  return share !== undefined || weight !== undefined
}

export const preemptionSchema = object({ isOn: boolean() }, { keepUnknown: true })
