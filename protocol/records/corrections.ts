/** The writes that a node has copied with earlier stamps. See replication/corrections.ts. */
import { limits } from '../base/limits.ts'
import { type Infer, list, natural, object, text } from '../base/schema.ts'
import type { Moved } from './moved-times.ts'

const dotSchema = object({ author: text({ min: 1, max: limits.memberIdLength }), counter: natural })

const correctionSchema = object({
  original: dotSchema,
  copy: dotSchema,
  /** The stamp of the copy. */
  stamp: natural,
})

export const correctionsSchema = object(
  { writes: list(correctionSchema, limits.correctionsPerRecord) },
  { keepUnknown: true },
)

export type Correction = Infer<typeof correctionSchema>
type CorrectionsBody = Infer<typeof correctionsSchema>

export function moveCorrectionTimes(body: CorrectionsBody, moved: Moved): CorrectionsBody {
  return { ...body, writes: body.writes.map((each) => ({ ...each, stamp: moved(each.stamp) })) }
}
