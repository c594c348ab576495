/** The count that the load of a job asks for, as a steward has found it (placement/autoscale/). */
import { limits } from '../base/limits.ts'
import { dictionary, type Infer, natural, object, text } from '../base/schema.ts'
import { slotCount } from './job/job.ts'

export const scaleSchema = object(
  {
    count: slotCount,
    /** It is for a person, and decides nothing. */
    reason: text({ max: 512 }),
    /** It means nothing for a later job of this name. */
    born: natural,
    /** It names the count that people had written, and means nothing once they have written another. */
    from: text({ max: 32 }),
    /** By author: the counter of the newest version of this record that the steward had seen. */
    seen: dictionary(natural, limits.versionsPerKey),
  },
  { keepUnknown: true },
)

export type ScaleBody = Infer<typeof scaleSchema>
